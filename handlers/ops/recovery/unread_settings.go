package recovery

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"comanda/handlers/ops/whole"
	"comanda/handlers/settings/config"
	"comanda/handlers/settings/tomldoc"
	"comanda/store/backup"
)

// UnreadSettings is a settings file that is missing, empty, unreadable or no TOML, in a shop that makes whole backups.
type UnreadSettings struct {
	File   string
	Backup *Found // the newest good one on the shop's stick; nil if there is none, but downloads may exist

	SinceStart bool // the server has started without them, so its own backups lack them too
}

// FindUnreadSettings returns nil if the settings at path can be read, or if no backup is known to have them. It needs no
// database, since only those settings may know where that is.
func FindUnreadSettings(path string) *UnreadSettings {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil
	}
	isReadable, isBlank := examineSettings(path)
	if isReadable {
		return nil
	}
	kept, _ := whole.ReadKept(path) // it may be corrupt too
	wasManaged := kept.Key != ""
	if isBlank && !wasManaged { // a till needs no settings, and may never have had any
		return nil
	}
	backup := backupOfSettings(path, kept.Stick)
	if backup == nil && !wasManaged {
		return nil
	}
	return &UnreadSettings{File: path, Backup: backup}
}

// examineSettings reports whether the file at path has TOML that can be read, and whether it is missing or empty.
func examineSettings(path string) (isReadable, isBlank bool) {
	if _, err := os.Stat(path); err != nil {
		return false, true
	}
	text, _, err := config.ReadText(path)
	if err != nil {
		return false, false
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return false, true
	}
	return isTOML(text), false
}

func isTOML(text []byte) bool {
	_, err := tomldoc.Decode(text)
	return err == nil
}

// backupOfSettings is the newest good whole backup of the shop with the settings at path, or nil. stick may be "".
func backupOfSettings(path, stick string) *Found {
	guards := guardsBeside(path)
	wholes := slices.DeleteFunc(backupsIn(guards.File, stick, whole.StickOf(guards.File)), func(f Found) bool { return !f.Whole() })
	return NewestOf(backup.ShopFile{Shop: guards.Shop}, wholes)
}

// guardsBeside are those of the settings at path. Without any, they only name the database, by the name of the settings.
func guardsBeside(path string) Guards {
	g := Guards{File: strings.TrimSuffix(path, filepath.Ext(path)) + ".db"}
	text, _ := os.ReadFile(path + guardsSuffix)
	_ = json.Unmarshal(text, &g) // it sets nothing if the text is no JSON
	return g
}

// String is the advice for a terminal or a log.
func (u *UnreadSettings) String() string {
	const how = "with the recovery key in the file KEY, `age -d -i KEY BACKUP | tar xO secrets/original.toml` prints them, and the database stays as it is"
	if u.Backup == nil {
		return fmt.Sprintf("each whole backup has the settings of %s, but none was found on the stick: "+how, u.File)
	}
	return fmt.Sprintf("the backup %s has the settings of %s as they were at %s: "+how,
		u.Backup.Path, u.File, u.Backup.MadeAt.UTC().Format(time.RFC3339))
}

// UnreadSettings is FindUnreadSettings for the file with which the server has started. It is nil for a nil desk.
func (d *Desk) UnreadSettings() *UnreadSettings {
	if d == nil {
		return nil
	}
	c := d.settings()
	unread := FindUnreadSettings(settingsFile(c))
	if unread != nil {
		line := c.Line()
		unread.SinceStart = line == nil || line.File == nil || len(bytes.TrimSpace(line.File.Text)) == 0
	}
	return unread
}
