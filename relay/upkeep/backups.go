package upkeep

import (
	"cmp"
	"context"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"comanda/store"
)

// Backups makes a server's backups, on a schedule and on request, one at a time.
type Backups struct {
	series store.Series
	every  time.Duration // 0: on request only
	log    *slog.Logger
	asked  chan struct{}

	mu    sync.Mutex
	state store.BackupState
}

const (
	backupPoll  = time.Minute      // between looks at the directory, and the first pause after a failure
	backupStuck = 6 * time.Hour    // a backup that takes longer is a warning
	backupQuiet = 10 * time.Second // between lines of progress
)

// NewBackups keeps backups in dir. Without a dir there is no schedule, and requested backups lie beside the file.
// For PostgreSQL it makes none.
func NewBackups(db *store.DB, dir string, every time.Duration, keep int, log *slog.Logger) *Backups {
	if db.OnServer() {
		return &Backups{asked: make(chan struct{}, 1)}
	}
	if dir == "" {
		dir, every = filepath.Dir(db.Path()), 0
	}
	return &Backups{series: store.Series{DB: db, Dir: dir, Keep: cmp.Or(keep, 1)}, every: every, log: log,
		asked: make(chan struct{}, 1), state: store.BackupState{Dir: dir, Scheduled: every > 0}}
}

// Ask has a backup made now, unless one is being made.
func (b *Backups) Ask() {
	b.change(func(s *store.BackupState) {
		if s.Doing == "" && len(b.asked) == 0 {
			s.Doing, s.Since = "beginning", time.Now()
			b.asked <- struct{}{}
		}
	})
}

// State does not block, whatever the backups' disk does.
func (b *Backups) State() (now store.BackupState) {
	b.change(func(s *store.BackupState) { now = *s })
	return now
}

func (b *Backups) change(fn func(*store.BackupState)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	fn(&b.state)
}

// Troubles is for Watchdog.WarnOf.
func (b *Backups) Troubles() (causes, details []string) {
	switch s := b.State(); {
	case s.Failure != "":
		return []string{"backup failed"}, []string{"the last backup failed: " + s.Failure}
	case s.Doing != "" && time.Since(s.Since) > backupStuck:
		return []string{"backup failed"}, []string{"a backup has not ended for hours: check the disk of " + s.Dir}
	}
	return nil, nil
}

// Run works until ctx ends. It does not wait for a disk that hangs: an unfinished backup harms nothing.
func (b *Backups) Run(ctx context.Context) {
	if b.series.DB == nil {
		return
	}
	done := make(chan struct{})
	go func() { defer close(done); b.loop(ctx) }()
	<-ctx.Done()
	select {
	case <-done:
	case <-time.After(2 * time.Second):
	}
}

// loop reads the schedule from the directory, so it holds across restarts and a fresh stick gets a backup at once.
func (b *Backups) loop(ctx context.Context) {
	for asked, failures := false, 0; ctx.Err() == nil; {
		last, _ := b.series.Latest(ctx) // Add reports a file that can't be read
		b.change(func(s *store.BackupState) { s.Last = last })
		due := b.every > 0 && b.series.DB.Grounded() == "" && (failures > 0 || time.Since(last.MadeAt).Abs() >= b.every)
		if asked || due {
			if failures++; b.make(ctx) {
				failures = 0
			}
		}
		var again <-chan time.Time
		if b.every > 0 {
			again = time.After(min(b.every, b.series.DB.Idle(backupPoll<<min(max(failures-1, 0), 6))))
		}
		select {
		case _, asked = <-b.asked:
		case <-again:
			asked = false
		case <-ctx.Done():
		}
	}
}

// make reports whether there is a new backup.
func (b *Backups) make(ctx context.Context) bool {
	began, told := time.Now(), time.Now()
	progress := func(doing string) {
		b.change(func(s *store.BackupState) { s.Doing, s.Since = doing, began })
		if time.Since(told) > backupQuiet {
			told = time.Now()
			b.log.Info("backup", "doing", doing)
		}
	}
	progress("beginning")
	m, err := b.series.Add(ctx, progress)
	b.change(func(s *store.BackupState) {
		if s.Doing, s.Failure = "", ""; err != nil && ctx.Err() == nil {
			s.Failure = err.Error() // the watchdog logs it
		}
		if m.File != "" {
			s.Last = m
		}
	})
	if err == nil {
		b.log.Info("backup made", "file", m.File, "bytes", m.Bytes, "orders", m.Orders, "took", time.Since(began))
	}
	return m.File != ""
}
