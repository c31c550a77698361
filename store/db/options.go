package db

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"runtime"
	"time"

	"comanda/schema"
	"comanda/store/platform"
)

// Options are the settings of an open file. The zero value is usable.
type Options struct {
	// Readers is the number of read connections; 0 means one for each CPU, from 4 to 8.
	Readers int
	// BusyTimeout is how long a write waits for another process; 0 means 5 s.
	BusyTimeout time.Duration
	// ReadFor is how long one read may last; 0 means 5 s. A read of a start gets at least a minute: see Starting.
	ReadFor time.Duration
	// GroupMax is the most members that share one commit; 0 means 128.
	GroupMax int
	// Synchronous is FULL unless a proof wants to show what NORMAL loses.
	Synchronous string
	// Now is the wall clock; nil means time.Now.
	Now func() time.Time
	// Boot is the clock that measures the age of a send; nil means the machine's own.
	Boot BootClock
	// Synchronised reports whether the wall clock is kept right, as platform.ClockSynchronised does; nil means never.
	Synchronised func() (bool, error)
	// Space says how full the disk of a directory is; nil asks the disk.
	Space func(dir string) (Space, error)
	// MustExist refuses to make a new file or to migrate an older one. It is for commands that inspect a file.
	MustExist bool
	// NoMigrate refuses to migrate an older schema. It still creates a new database.
	NoMigrate bool
	// RemakeEmpty drops and creates the tables on PostgreSQL if they were loaded without any row. A start must not, since their
	// rows may be on the way.
	RemakeEmpty bool
	// Steps lists the schema's steps; nil means this program's. Tests play an older or a newer program with it.
	Steps func() ([]schema.Step, error)
	// VFS names a SQLite VFS, such as that of package crashdisk; empty means the default.
	VFS string
	// OpenWAL opens the -wal for its rewrite at a start, which bypasses the VFS; nil opens the real file.
	OpenWAL func(name string) (WALFile, error)
	// WatchWAL reports each write of any process to the -wal at path, until ctx ends; nil is inotify. Several writes may
	// give one signal. A nil channel says that the file can't be watched, and it is then polled. With a
	// WatchWAL no other file is watched by inotify either, and no session waits for a server's notifications.
	WatchWAL func(ctx context.Context, path string) <-chan struct{}
	// Idle stretches each look that is only a safety net to at least this long; 0 stretches none. Work that has a due
	// time or a wake-up is not delayed.
	Idle time.Duration

	// Heartbeat is the pause between a process's signs of life on a server; 0 means 1 s.
	Heartbeat time.Duration
	// Log is told of a server's overruled settings, outages and lost commits; nil discards.
	Log *slog.Logger
	// AfterFailover begins the first write to a server that may lack commits. Package store sets it.
	AfterFailover func(*Tx) error

	// Committed, if set, is called by the writer after each commit that wrote or failed, with the number of members, the
	// duration of COMMIT including its fsync, and its error. It must be quick.
	Committed func(members int, took time.Duration, err error)

	// Progress, if set, is told of each piece of work at a start that may take long on a large file.
	Progress func(doing string)

	// BeforeUpgrade runs under the write lock before a file goes from one schema version to another. Its error stops
	// the upgrade. For nil, package store makes a backup.
	BeforeUpgrade func(ctx context.Context, path string, from, to int, opt Options) error

	// Ballast reserves disk space so that accepted orders can finish on a full disk (Room, Accept).
	Ballast bool

	Allocate func(*os.File, int64) error // reserves room for the ballast; nil asks the filesystem

	sharedClock bool // see AgeClock
}

// WithDefaults fills in the zero fields.
func (o Options) WithDefaults() Options {
	if o.Readers == 0 {
		o.Readers = min(max(4, runtime.NumCPU()), 8)
	}
	if o.BusyTimeout == 0 {
		o.BusyTimeout = 5 * time.Second
	}
	if o.ReadFor == 0 {
		o.ReadFor = readFor
	}
	if o.Heartbeat == 0 {
		o.Heartbeat = time.Second
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.GroupMax == 0 {
		o.GroupMax = 128
	}
	if o.Synchronous == "" {
		o.Synchronous = "FULL"
		if !withFullSync {
			o.Synchronous = "NORMAL"
		}
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Synchronised == nil {
		o.Synchronised = func() (bool, error) { return false, nil }
	}
	if o.Steps == nil {
		o.Steps = schema.Steps
	}
	if o.Space == nil {
		o.Space = SpaceUnder
	}
	if o.Allocate == nil {
		o.Allocate = platform.Allocate
	}
	if o.OpenWAL == nil {
		o.OpenWAL = openWAL
	}
	if o.Boot == nil {
		o.Boot = platform.BootClock
	}
	return o
}

func (o Options) otherVFS() string {
	if o.VFS == "" {
		return ""
	}
	return "&vfs=" + o.VFS
}

// upgradeWait is how long a start waits for another process that may be upgrading a large file.
const upgradeWait = 30 * time.Minute

// Report tells Progress, if it is set.
func (o Options) Report(doing string) {
	if o.Progress != nil {
		o.Progress(doing)
	}
}

// whileBusy repeats fn while another process holds the file. Without Progress the wait would be silent, so fn runs once.
func (o Options) whileBusy(ctx context.Context, fn func() error) error {
	for began := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		err := fn()
		if !errors.Is(translate(err), ErrBusy) || o.Progress == nil || ctx.Err() != nil || time.Since(began) > upgradeWait {
			return err
		}
		o.Report("waiting for another process that holds the file")
	}
}
