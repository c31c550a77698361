package store

import (
	"context"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/restore"
	"comanda/store/retain"
)

// Restore checks and upgrades a private copy of r.From, begins an epoch in it, and only then puts it at r.To. A file that
// was there is kept under another name. ErrRefused means that nothing was touched.
func Restore(ctx context.Context, r backup.RestoreRequest, opt db.Options) (done backup.Restoration, err error) {
	return backup.Restore(ctx, r, opt, aboveBackup())
}

// CompareBackup returns the differences that Restore would find at this moment, and changes nothing. r.To may be in use.
func CompareBackup(ctx context.Context, r backup.RestoreRequest, opt db.Options) (backup.Compared, error) {
	return backup.Compare(ctx, r, opt, aboveBackup())
}

func aboveBackup() backup.Above {
	return backup.Above{Open: openForRestore, ReadClosed: restore.ReadClosed, ReadClosedAndSent: restore.ReadClosedAndSent,
		KeepLineage: restore.KeepLineage, KeepAccess: restore.KeepAccess, KeepErasures: retain.KeepErasures, KeepDifferences: restore.KeepDifferences}
}

func openForRestore(ctx context.Context, path string, opt db.Options) (*backup.DB, error) {
	db, err := Open(ctx, path, opt)
	if err != nil {
		return nil, err
	}
	return db.Backups, nil
}
