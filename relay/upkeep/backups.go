package upkeep

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"comanda/schema/health"
	"comanda/schema/translate"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/platform"
	"comanda/store/wake"
)

// Backups makes a server's backups, on a schedule and on request, one at a time.
type Backups struct {
	series   backup.Series
	schedule *backup.Schedule
	every    time.Duration // 0: only on request
	log      *slog.Logger
	now      func() time.Time
	failures int // in a row; only the schedule's turn reads and writes it

	mu    sync.Mutex
	state backup.BackupState
}

const (
	backupAgain = time.Minute      // the first pause after a failure
	backupQuiet = 10 * time.Second // between lines of progress
)

// NewBackups keeps backups in dir. Without a dir there is no schedule, and requested backups lie beside the file.
// For PostgreSQL it makes none.
func NewBackups(db *store.DB, dir string, every time.Duration, keep int, log *slog.Logger) *Backups {
	if db.Folder() == "" {
		return &Backups{now: db.Now, schedule: backup.NewSchedule(db.Backups, 0)}
	}
	if dir == "" {
		dir, every = db.Folder(), 0
	}
	return &Backups{series: backup.Series{DB: db.Backups, Dir: dir, Keep: cmp.Or(keep, 1)}, log: log, now: db.Now,
		every: every, schedule: backup.NewSchedule(db.Backups, every), state: backup.BackupState{Dir: dir, Scheduled: every > 0}}
}

// Ask has a backup made now, unless one is being made.
func (b *Backups) Ask() {
	b.change(func(s *backup.BackupState) {
		if s.Doing != "" {
			return
		}
		if b.schedule.Ring() {
			s.Doing, s.Since = "beginning", b.now()
		}
	})
}

// State does not block, whatever the backups' disk does.
func (b *Backups) State() (now backup.BackupState) {
	b.change(func(s *backup.BackupState) { now = *s })
	return now
}

func (b *Backups) change(fn func(*backup.BackupState)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	fn(&b.state)
}

// Problems has a backup that failed or hangs. It does not block.
func (b *Backups) Problems() health.List {
	switch s := b.State(); {
	case s.Failure != "":
		return health.List{health.New(health.BackupFailed, "", "Error", s.Failure)}
	case s.Doing != "" && b.schedule.Stuck(s.Since):
		return health.List{health.New(health.BackupStuck, "", "Dir", s.Dir)}
	}
	return nil
}

// Run works until ctx ends. It does not wait for a disk that hangs: an unfinished backup harms nothing.
func (b *Backups) Run(ctx context.Context) {
	if b.series.DB == nil {
		return
	}
	b.schedule.Run(ctx, b.turn)
}

// turn reads the time of the last backup from the directory, so a fresh stick gets one at the next safety look.
func (b *Backups) turn(ctx context.Context, cause wake.Cause) wake.Next {
	if cause.Has(wake.Start) {
		backup.RemoveAbandoned(b.series.Dir) // a kill leaves half a copy
	}
	last, _ := b.series.Latest(ctx) // Add reports a file that can't be read
	b.found(last)
	scheduled := b.every > 0
	due, next := b.schedule.Due(last.MadeAt, b.failures > 0)
	if due || cause.Has(wake.Rung) {
		extra := scheduled && !due
		if b.make(ctx, extra) {
			b.failures = 0
			next = wake.In(b.every)
		} else {
			b.failures++
		}
	}
	switch {
	case !scheduled:
		return wake.Asleep()
	case b.failures > 0:
		return wake.Pause(min(b.every, backupAgain<<min(b.failures-1, 6)))
	}
	return next
}

// found notes the newest backup.
func (b *Backups) found(last backup.Manifest) {
	elsewhere := !platform.SameDisk(b.series.DB.Path(), last.File)
	b.change(func(s *backup.BackupState) { s.Last, s.Elsewhere = last, elsewhere })
}

// make reports whether there is a new backup.
func (b *Backups) make(ctx context.Context, extra bool) bool {
	began, told, since := time.Now(), time.Now(), b.now()
	progress := func(doing string) {
		b.change(func(s *backup.BackupState) { s.Doing, s.Since = doing, since })
		if time.Since(told) > backupQuiet {
			told = time.Now()
			b.log.Info("backup", "doing", doing)
		}
	}
	progress("beginning")
	b.series.Extra = extra
	m, err := b.series.Add(ctx, progress)
	if m.File != "" {
		b.found(m)
	}
	b.change(func(s *backup.BackupState) {
		s.Doing, s.Failure = "", ""
		if hasFailed(ctx, err) {
			s.Failure = translate.Text(err) // the watchdog logs it
		}
	})
	if err == nil {
		b.log.Info("backup made", "file", m.File, "bytes", m.Bytes, "orders", m.Orders, "took", time.Since(began))
	}
	return m.File != ""
}
