package store

import (
	"context"
	"io"
	"time"

	"comanda/schema"
	"comanda/store/internal/backup"
	"comanda/store/internal/engine"
	"comanda/store/internal/restore"
)

// The types of the packages backup and restore. They are documented there.
type (
	BackupRotation = backup.Rotation
	BackupSchedule = backup.Schedule
	BackupState    = backup.BackupState
	Compared       = backup.Compared
	GapRefund      = backup.GapRefund
	GapRefunds     = backup.GapRefunds
	Glance         = backup.Glance
	InterimAct     = restore.InterimAct
	InterimLine    = restore.InterimLine
	Lineage        = backup.Lineage
	ShopFile       = backup.ShopFile
	Manifest       = backup.Manifest
	Restoration    = backup.Restoration
	RestoredAccess = backup.Access
	RestoreRequest = backup.RestoreRequest
	Scratch        = backup.Scratch
	Snapshot       = backup.Snapshot
	Swap           = backup.Swap
	Sum            = backup.Sum
	Verified       = backup.Verified
	Visitor        = backup.Visitor
)

// ManifestSuffix is [backup.ManifestSuffix].
const ManifestSuffix = backup.ManifestSuffix

// ErrFindings is [backup.ErrFindings].
var ErrFindings = backup.ErrFindings

// ErrNoRoom is [backup.ErrNoRoom].
var ErrNoRoom = backup.ErrNoRoom

// NewBackupSchedule is [backup.NewSchedule].
func NewBackupSchedule(db *DB, every time.Duration) *BackupSchedule {
	return backup.NewSchedule(db.backupDB, every)
}

// NewScratch is [backup.NewScratch].
func NewScratch(parent string, need int64, opt Options) (Scratch, error) {
	return backup.NewScratch(parent, need, opt)
}

// OpenSnapshot is [backup.OpenSnapshot].
func OpenSnapshot(ctx context.Context, path string, opt Options) (*Snapshot, error) {
	return backup.OpenSnapshot(ctx, path, opt)
}

// RoomLacking is [backup.RoomLacking].
func RoomLacking(dir string, size int64, opt Options) int64 {
	return backup.RoomLacking(dir, size, opt)
}

// WriteFile is [backup.WriteFile].
func WriteFile(ctx context.Context, path string, size int64, opt Options, write func(io.Writer) error) error {
	return backup.WriteFile(ctx, path, size, opt, write)
}

// ErrNotOurs is [backup.ErrNotOurs].
var ErrNotOurs = backup.ErrNotOurs

// InUseError is [engine.InUseError].
type InUseError = engine.InUseError

// GlanceAt is [backup.GlanceAt].
func GlanceAt(ctx context.Context, path string) (Glance, error) { return backup.GlanceAt(ctx, path) }

// SameShop is [backup.SameShop].
func SameShop(ctx context.Context, path, copy string) bool { return backup.SameShop(ctx, path, copy) }

// LineageAt is [backup.LineageAt].
func LineageAt(ctx context.Context, path string) Lineage { return backup.LineageAt(ctx, path) }

// ReadInterim is [restore.ReadInterim].
func ReadInterim(ctx context.Context, path string, file ShopFile, skip, limit int) ([]InterimAct, error) {
	return restore.ReadInterim(ctx, path, file, skip, limit)
}

// RestoreProgress is [restore.Progress].
type RestoreProgress = restore.Progress

// RemoveAbandoned is [backup.RemoveAbandoned].
func RemoveAbandoned(parent string) { backup.RemoveAbandoned(parent) }

// ShopOfBallast is [engine.ShopOfBallast].
func ShopOfBallast(path string) (shop string, marked bool) { return engine.ShopOfBallast(path) }

// SwapAt is [backup.SwapAt].
func SwapAt(path string) (Swap, error) { return backup.SwapAt(path) }

// KnowsSchema reports whether this program can open a file of a schema.
func KnowsSchema(version int) bool {
	steps, err := schema.Steps()
	return err == nil && version <= len(steps)
}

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
	return backup.Restore(ctx, r, opt, aboveBackup())
}

// CompareBackup returns the differences that Restore would find at this moment, and changes nothing. r.To may be in use.
func CompareBackup(ctx context.Context, r RestoreRequest, opt Options) (Compared, error) {
	return backup.Compare(ctx, r, opt, aboveBackup())
}

func aboveBackup() backup.Above {
	return backup.Above{Open: openForRestore, ReadClosed: restore.ReadClosed, ReadClosedAndSent: restore.ReadClosedAndSent,
		KeepLineage: restore.KeepLineage, KeepAccess: restore.KeepAccess, KeepDifferences: restore.KeepDifferences}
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
	DB    *DB
	Dir   string
	Keep  int
	Extra bool
}

func (s Series) below() backup.Series {
	return backup.Series{DB: s.DB.backupDB, Dir: s.Dir, Keep: s.Keep, Extra: s.Extra}
}

// Latest returns the newest backup; its File is "" if there is none.
func (s Series) Latest(ctx context.Context) (Manifest, error) { return s.below().Latest(ctx) }

// Add makes a backup, and then removes the oldest beyond Keep.
func (s Series) Add(ctx context.Context, progress func(string)) (Manifest, error) {
	return s.below().Add(ctx, progress)
}
