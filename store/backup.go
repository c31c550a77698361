package store

import (
	"context"

	"comanda/store/internal/backup"
	"comanda/store/internal/shop"
)

// The types of package backup. They are documented there.
type (
	BackupState    = backup.BackupState
	GapRefund      = backup.GapRefund
	GapRefunds     = backup.GapRefunds
	Manifest       = backup.Manifest
	Restoration    = backup.Restoration
	RestoreRequest = backup.RestoreRequest
	Sum            = backup.Sum
	Verified       = backup.Verified
)

// ManifestSuffix is [backup.ManifestSuffix].
const ManifestSuffix = backup.ManifestSuffix

// ErrFindings is [backup.ErrFindings].
var ErrFindings = backup.ErrFindings

// Backup copies the file at from, which may be in use and of an older schema, to the new file to. See [backup.Backup].
func Backup(ctx context.Context, from, to string, opt Options) (Manifest, error) {
	return backup.Backup(ctx, from, to, opt)
}

// NoBackup is the Options.BeforeUpgrade for a file that is a copy itself.
func NoBackup(ctx context.Context, path string, from, to int, opt Options) error {
	return backup.NoBackup(ctx, path, from, to, opt)
}

// Restore checks and upgrades a private copy of r.From, begins an epoch in it, and only then puts it at r.To. A file that
// was there is kept under another name. ErrRefused means that nothing was touched.
func Restore(ctx context.Context, r RestoreRequest, opt Options) (done Restoration, err error) {
	return backup.Restore(ctx, r, opt, backup.Above{Open: openForRestore, ReadClosed: shop.ReadClosed})
}

func openForRestore(ctx context.Context, path string, opt Options) (*backup.DB, error) {
	db, err := Open(ctx, path, opt)
	if err != nil {
		return nil, err
	}
	return db.backupDB, nil
}

// Series is [backup.Series] for a DB of this package: the numbered backups of one shop's file in a directory.
type Series struct {
	DB   *DB
	Dir  string
	Keep int
}

func (s Series) below() backup.Series {
	return backup.Series{DB: s.DB.backupDB, Dir: s.Dir, Keep: s.Keep}
}

// Latest returns the newest backup; its File is "" if there is none.
func (s Series) Latest(ctx context.Context) (Manifest, error) { return s.below().Latest(ctx) }

// Add makes a backup, and then removes the oldest beyond Keep.
func (s Series) Add(ctx context.Context, progress func(string)) (Manifest, error) {
	return s.below().Add(ctx, progress)
}
