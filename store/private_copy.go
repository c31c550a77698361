package store

import (
	"context"
	"time"

	"comanda/store/internal/engine"
)

// WithCopy runs do on a private copy of the file at path, which may be in use or of an older schema. The copy lies in
// dir meanwhile.
func WithCopy(ctx context.Context, path, dir string, do func(*DB) error) error {
	path, err := engine.Resolve(path, true)
	if err != nil {
		return err
	}
	opt := Options{Readers: 1, Synchronous: "OFF", ReadFor: time.Minute, BeforeUpgrade: NoBackup}.WithDefaults()
	s, err := newScratch(dir, roomForCopy(path, dir, opt), opt)
	if err != nil {
		return err
	}
	defer s.remove()
	if err := engine.Copy(ctx, path, s.file, opt.Report); err != nil {
		return err
	}
	db, err := Open(ctx, s.file, opt)
	if err != nil {
		return err
	}
	defer db.Close()
	return do(db)
}
