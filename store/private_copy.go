package store

import (
	"context"
	"time"

	"comanda/store/backup"
	"comanda/store/db"
)

// WithCopy runs do on a private copy of the file at path, which may be in use or of an older schema. The copy lies in
// dir meanwhile. Of opt it uses the clocks and the disk.
func WithCopy(ctx context.Context, path, dir string, opt db.Options, do func(*DB) error) error {
	path, err := db.Resolve(path, true)
	if err != nil {
		return err
	}
	opt.Readers, opt.Synchronous, opt.ReadFor, opt.BeforeUpgrade = 1, "OFF", time.Minute, backup.NoBackup
	opt = opt.WithDefaults()
	s, err := backup.ScratchFor(path, dir, opt)
	if err != nil {
		return err
	}
	defer s.Remove()
	if err := db.Copy(ctx, path, s.File, opt.Report); err != nil {
		return err
	}
	db, err := Open(ctx, s.File, opt)
	if err != nil {
		return err
	}
	defer db.Close()
	return do(db)
}
