package db

import (
	"fmt"
	"path/filepath"

	"comanda/schema/health"
	"comanda/store/platform"
)

// Space is how full a filesystem is. Free and Total are bytes; Free counts those available without privileges. Used
// and UsedFiles are per cent, rounded up; UsedFiles is 0 where the number of files has no limit.
type Space struct {
	Free, Total     uint64
	Used, UsedFiles int
	Filesystem      string // "ext4", "tmpfs", "FAT"
}

// SpaceUnder returns the use and the type of the filesystem of dir.
func SpaceUnder(dir string) (Space, error) {
	u, err := platform.UsageOf(dir)
	if err != nil {
		return Space{}, err
	}
	return Space{Free: u.Free, Total: u.Total, Used: percent(u.Used, u.Free), UsedFiles: percent(u.UsedFiles, u.FreeFiles), Filesystem: u.Filesystem}, nil
}

// Volatile reports whether the disk forgets everything when the power is cut.
func (s Space) Volatile() bool { return s.Filesystem == "tmpfs" }

// How full a disk may be, in per cent.
const (
	// NearlyFull causes a warning.
	NearlyFull = 95
	// TooFull stops optional writes: refused bodies, the passes of relays, the planner's statistics. Orders, tickets and
	// their results are written as long as they fit.
	TooFull = 98
)

// percent is how much of a whole is used, in per cent.
func percent(used, free uint64) int {
	if used+free == 0 {
		return 0
	}
	return int((used*100 + used + free - 1) / (used + free))
}

// MeasureSpace returns how full the disk is and updates Tight. It blocks while the disk does not answer.
func (db *DB) MeasureSpace() (Space, error) {
	s, err := db.opt.Space(filepath.Dir(db.path))
	if err != nil {
		return s, fmt.Errorf("ask how full the disk is: %w", err)
	}
	db.tight.Store(s.Used >= TooFull)
	return s, nil
}

// Tight reports whether MeasureSpace last found the disk TooFull.
func (db *DB) Tight() bool { return db.tight.Load() }

// Problems has the warning for a nearly full disk.
func (s Space) Problems() health.List {
	switch {
	case s.Used >= TooFull:
		return health.List{health.New(health.DiskTooFull, "", "Percent", s.Used)}
	case s.Used >= NearlyFull:
		return health.List{health.New(health.DiskNearlyFull, "", "Percent", s.Used)}
	case s.UsedFiles >= NearlyFull:
		return health.List{health.New(health.TooManyFiles, "", "Percent", s.UsedFiles)}
	}
	return nil
}

// Words is the sentence of Problems, or "".
func (s Space) Words() string { return s.Problems().String() }

// FolderTroubles has the warning for a file in a folder that a cloud service syncs. It does not touch the disk.
func (db *DB) FolderTroubles() health.List {
	service := platform.SyncedBy(filepath.Dir(db.path))
	if service == "" || db.OnServer() {
		return nil
	}
	return health.List{health.New(health.SyncedFolder, "", "Service", service)}
}
