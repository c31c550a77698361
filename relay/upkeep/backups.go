package upkeep

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"comanda/schema/trouble"
	"comanda/store"
	"comanda/store/wake"
)

// Backups makes a server's backups, on a schedule and on request, one at a time.
type Backups struct {
	series store.Series
	every  time.Duration // 0: on request only
	log    *slog.Logger
	now    func() time.Time
	asked  chan struct{}

	mu    sync.Mutex
	state store.BackupState
}

const (
	backupAgain = time.Minute      // the first pause after a failure
	backupStuck = 6 * time.Hour    // a backup that takes longer is a warning
	backupQuiet = 10 * time.Second // between lines of progress
)

// NewBackups keeps backups in dir. Without a dir there is no schedule, and requested backups lie beside the file.
// For PostgreSQL it makes none.
func NewBackups(db *store.DB, dir string, every time.Duration, keep int, log *slog.Logger) *Backups {
	if db.Folder() == "" {
		return &Backups{now: db.Now, asked: make(chan struct{}, 1)}
	}
	if dir == "" {
		dir, every = db.Folder(), 0
	}
	return &Backups{series: store.Series{DB: db, Dir: dir, Keep: cmp.Or(keep, 1)}, every: every, log: log, now: db.Now,
		asked: make(chan struct{}, 1), state: store.BackupState{Dir: dir, Scheduled: every > 0}}
}

// Ask has a backup made now, unless one is being made.
func (b *Backups) Ask() {
	b.change(func(s *store.BackupState) {
		if s.Doing == "" && len(b.asked) == 0 {
			s.Doing, s.Since = "beginning", b.now()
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

// TroubleList has a backup that failed or hangs. It does not block.
func (b *Backups) TroubleList() trouble.List {
	switch s := b.State(); {
	case s.Failure != "":
		return trouble.List{trouble.New(trouble.BackupFailed, "", "Error", s.Failure)}
	case s.Doing != "" && b.now().Sub(s.Since) > backupStuck:
		return trouble.List{trouble.New(trouble.BackupStuck, "", "Dir", s.Dir)}
	}
	return nil
}

// Troubles returns the cause and the sentence of each trouble.
//
// Deprecated: use TroubleList.
func (b *Backups) Troubles() (causes, details []string) {
	all := b.TroubleList()
	return all.Causes(), all.Sentences()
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

// loop reads the schedule from the directory, so it holds across restarts, and a fresh stick gets a backup at the next
// safety look.
func (b *Backups) loop(ctx context.Context) {
	failures := 0
	b.series.DB.Jobs().Run(ctx, wake.Job{Bell: b.asked, Do: func(ctx context.Context, why wake.Cause) wake.Next {
		last, _ := b.series.Latest(ctx) // Add reports a file that can't be read
		b.found(last)
		age := b.now().Sub(last.MadeAt).Abs()
		due := b.every > 0 && b.series.DB.Grounded() == "" && (failures > 0 || age >= b.every)
		if why.Has(wake.Rung) || due {
			failures++
			if b.make(ctx, !due && b.every > 0) {
				failures, age = 0, 0
			}
		}
		switch {
		case b.every == 0:
			return wake.Asleep()
		case failures > 0:
			return wake.Pause(min(b.every, backupAgain<<min(failures-1, 6)))
		case age >= b.every: // the process is grounded
			return wake.Asleep()
		}
		return wake.In(b.every - age)
	}})
}

// found notes the newest backup.
func (b *Backups) found(last store.Manifest) {
	elsewhere := !store.SameDisk(b.series.DB.Path(), last.File)
	b.change(func(s *store.BackupState) { s.Last, s.Elsewhere = last, elsewhere })
}

// make reports whether there is a new backup.
func (b *Backups) make(ctx context.Context, extra bool) bool {
	began, told, since := time.Now(), time.Now(), b.now()
	progress := func(doing string) {
		b.change(func(s *store.BackupState) { s.Doing, s.Since = doing, since })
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
	b.change(func(s *store.BackupState) {
		s.Doing, s.Failure = "", ""
		if err != nil && ctx.Err() == nil {
			s.Failure = err.Error() // the watchdog logs it
		}
	})
	if err == nil {
		b.log.Info("backup made", "file", m.File, "bytes", m.Bytes, "orders", m.Orders, "took", time.Since(began))
	}
	return m.File != ""
}
