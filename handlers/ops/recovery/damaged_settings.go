package recovery

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"comanda/handlers/ops/drives"
	"comanda/handlers/ops/whole"
	"comanda/handlers/settings"
	"comanda/handlers/settings/cmdline"
	"comanda/handlers/settings/config"
	"comanda/store/backup"
	"comanda/store/db"
)

// Why PutBack has changed nothing, beside the errors of whole.OriginalSettings.
var (
	ErrNotOwner      = errors.New("this is not the newest recovery key")
	ErrUnfitSettings = errors.New("the backup's settings would not start this server")
	ErrNotWritten    = errors.New("the settings could not be written")
)

// DamagedSettings are managed settings that a disk or a power cut has corrupted. All that is known of their shop lies beside them.
type DamagedSettings struct {
	File     string
	Listener Listener // of the last start

	db   string
	kept whole.Kept
}

// FindDamagedSettings returns nil unless a server has run with managed settings at path, and those are now gone, empty or
// garbled. A mistake in a file that a person has edited is no damage, since that person expects the start to fail.
func FindDamagedSettings(path string) *DamagedSettings {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil
	}
	guards := guardsBeside(path)
	if guards.Listener == nil {
		return nil
	}
	kept, _ := whole.ReadKept(path) // if that is corrupt too, nothing proves ownership
	s := &DamagedSettings{File: path, Listener: *guards.Listener, db: guards.File, kept: kept}
	if !s.IsStillDamaged() {
		return nil
	}
	return s
}

// IsStillDamaged reads the file again.
func (s *DamagedSettings) IsStillDamaged() bool {
	text, _, err := config.ReadText(s.File)
	if err != nil {
		return isBeyondEditing(s.File)
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return s.HasKey() // without a backup to wait for, the shop starts as it can
	}
	return !config.Managed(text) && !isTOML(text)
}

// isBeyondEditing tells a damaged file from one that an editor has saved in another encoding, or for another user.
func isBeyondEditing(path string) bool {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		return false
	}
	if err != nil {
		return true
	}
	defer f.Close()
	raw, err := io.ReadAll(io.LimitReader(f, config.MostBytes))
	if err != nil {
		return true
	}
	return !config.Managed(raw) || bytes.IndexByte(raw, 0) >= 0
}

// HasKey reports whether the shop has a recovery key. Without one no backup has its settings.
func (s *DamagedSettings) HasKey() bool { return s.kept.Key != "" }

// IsOwnersKey reports whether a text holds the key that is kept beside the settings, as Desk.IsOwnersKey does.
func (s *DamagedSettings) IsOwnersKey(text string) bool { return whole.HoldsKey(text, s.kept.Key) }

// FindBackup mounts the shop's stick if need be, and returns its newest good backup, or nil.
func (s *DamagedSettings) FindBackup(ctx context.Context) *Found {
	_ = drives.Client{}.Mount(ctx, s.kept.Stick) // then none is found
	return backupOfSettings(s.File, s.kept.Stick)
}

// PutBack replaces the damaged file by the settings in a whole backup, and keeps it under another name. It touches neither
// the database nor a secret. line is that of the start, and madeAt is the backup's time. Calls must not overlap.
func (s *DamagedSettings) PutBack(ctx context.Context, line settings.CommandLine, backup io.Reader, key string) (madeAt time.Time, err error) {
	if !s.IsOwnersKey(key) {
		return madeAt, ErrNotOwner
	}
	text, madeAt, err := whole.OriginalSettings(ctx, backup, key)
	if err != nil {
		return madeAt, err
	}
	if err := s.checkFit(line, text); err != nil {
		return madeAt, fmt.Errorf("%w: %v", ErrUnfitSettings, err)
	}
	if !s.IsStillDamaged() {
		return madeAt, ErrBack
	}
	if err := whole.ReplaceSettings(ctx, s.File, text, db.Options{}); err != nil {
		return madeAt, fmt.Errorf("%w: %v", ErrNotWritten, err)
	}
	return madeAt, nil
}

// checkFit refuses settings after which the process would end, and leave the owner without any page. It also refuses those
// of another box, which would open another database.
func (s *DamagedSettings) checkFit(line settings.CommandLine, text []byte) error {
	c, file, err := line.Read(&config.File{Path: s.File, Text: text})
	if err != nil {
		return err
	}
	for _, secret := range file.Named {
		if _, err := os.Stat(secret); err != nil {
			return err
		}
	}
	at, err := backup.SwapAt(c.DB)
	if err != nil {
		return err
	}
	if !cmdline.SamePath(at.File, s.db) {
		return fmt.Errorf("they name the database %s, and this server's is %s", at.File, s.db)
	}
	return nil
}
