package whole

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/store/backup"
)

// A box that has the backup's own shop has that shop's settings of today: with the secrets that were changed since, and
// without the senders that were cut off. They stay as a whole. Single secrets are never mixed in, since a new token must
// not go to an old address.

// isOfThisBox reports whether the box's settings are those of the backup's shop. If the database at db is gone with its whole
// disk, the recovery key beside the settings still tells.
func (c *Copy) isOfThisBox(ctx context.Context, db, settingsFile string) bool {
	if backup.SameShop(ctx, db, c.Database()) {
		return true
	}
	kept, _ := ReadKept(settingsFile)   // one that can't be read tells nothing
	r, _ := recordAt(ctx, c.Database()) // the restore refuses such a backup
	return kept.isOf(r)
}

// hasLaterSettings reports whether the box of the same shop has working settings of its own. db is its database. They stay
// even if the backup has the same: its copy lacks their comments, and names copies of the secret files, which nobody would renew.
// No clock decides this, since a box's may be wrong.
func (c *Copy) hasLaterSettings(line settings.CommandLine, db string) bool {
	_, file, refused := line.ReadOffline()
	if refused != nil {
		return false
	}
	if file == nil || !speaksOfAShop(file) {
		return false
	}
	line.File = file
	box := &Copy{files: map[string][]byte{}}
	if err := box.collect(line); err != nil {
		return false
	}
	if len(box.Unread) > 0 {
		return false
	}
	return !c.isNewerThanRestored(file, db)
}

// speaksOfAShop is false for a file that was made anew after the shop's was lost.
func speaksOfAShop(file *config.File) bool {
	for name := range file.Settings {
		if !slices.Contains(ofTheBox, name) {
			return true
		}
	}
	return file.Offsite.URL != "" || len(file.Sources)+len(file.Targets)+len(file.Rules)+len(file.Workflows)+len(file.Periodic) > 0
}

// isNewerThanRestored reports whether the box's settings are those of an older backup, untouched since its restore. An
// installation dates each file by its backup.
func (c *Copy) isNewerThanRestored(file *config.File, db string) bool {
	for n := 1; exists(restoredName(db, n)); n++ {
		folder := restoredName(db, n)
		if !sameText(folder+".toml", file.Path) {
			continue
		}
		secrets := slices.DeleteFunc(slices.Clone(file.Named), func(path string) bool { return filepath.Dir(realPath(path)) != folder })
		return !slices.ContainsFunc(append(secrets, file.Path), c.isOlderThan)
	}
	return false
}

func (c *Copy) isOlderThan(path string) bool {
	st, err := os.Stat(path)
	return err == nil && st.ModTime().After(c.MadeAt)
}
