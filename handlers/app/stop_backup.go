package app

import (
	"context"
	"errors"
	"sync"
	"time"

	"comanda/handlers/ops/whole"
	"comanda/store"
)

// An orderly stop saves the changes that no backup has yet. That comes after the process has recorded its clean stop, and
// before the database is closed. So the backup has the last commit, and a kill in the middle of it leaves the stop a clean one.

// makeLastBackups serves the stick and the bucket side by side. Each decides by itself whether it lacks a change
// (whole.Keeper.ChangedSince), and logs its outcome. One that hangs may outlast ctx.
func (a *Appliance) makeLastBackups(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { a.saveToStick(ctx) })
	running.Go(func() { a.server.uploader.Finish(ctx) })
	running.Wait()
}

// orderlyStop is the end of an appliance that no other follows in its process.
type orderlyStop struct {
	began time.Time
	cause error
}

const (
	// This fits into the 90 s that systemd.Service.Stopping asks for beside the wait for sends.
	longestLastBackup  = 70 * time.Second
	shortestLastBackup = 2 * time.Second        // when the sends have used up the time
	windowsPatience    = 4 * time.Second        // see windowClosed
	cleanUpWithin      = 300 * time.Millisecond // for a cancelled backup to remove its partial file
)

// lastBackupDeadline is the end of the time that the stop is known to have.
func (a *Appliance) lastBackupDeadline() time.Time {
	if errors.As(a.stop.cause, new(windowClosed)) {
		return a.stop.began.Add(windowsPatience)
	}
	atTerminal := a.env.process != nil && a.env.process.logsShown // nothing kills it there, and a second Ctrl-C ends it
	if a.env.service() != nil || atTerminal {
		return time.Now().Add(longestLastBackup)
	}
	// A container can't learn its grace period. The manual ties that to --stop-wait, and Docker's default is 10 s.
	left := time.Until(a.stop.began.Add(a.stopWait() + time.Second))
	return time.Now().Add(min(max(left, shortestLastBackup), longestLastBackup))
}

// backUpAtStop is a step of Close. No outcome of a backup is an error of the stop.
func (a *Appliance) backUpAtStop() error {
	if a.stop == nil || !a.keepsWholeBackups() {
		return nil
	}
	ctx, cancel := context.WithDeadline(context.Background(), a.lastBackupDeadline())
	defer cancel()
	ended := make(chan struct{})
	go func() {
		a.makeLastBackups(ctx)
		close(ended)
	}()
	deadline, _ := ctx.Deadline()
	select {
	case <-ended:
	case <-time.After(time.Until(deadline) + cleanUpWithin):
		a.log.Warn("a backup hangs, and the stop does not wait for it; the next start backs up what is unsaved")
	}
	return nil
}

// backUpBetweenStarts is backUpAtStop for a signal that has ended a restart, when no appliance is left. It opens the
// database as a command does, and records no start. A file that a step has just replaced or changed waits for the next start.
func (h *host) backUpBetweenStarts(process context.Context, began time.Time) {
	last := h.last
	servedSoundFile := len(last.standIn) == 0 && !last.leavesFile.Load() && last.keepsWholeBackups()
	if !servedSoundFile || h.hasChangedFile {
		return
	}
	h.env.service().Stopping(0)
	ctx := context.WithoutCancel(process)
	c, err := h.config.Start.Line.Again(ctx) // the change that was to start belongs into the backup
	if err != nil {
		c = h.config
	}
	a := newServer(c, h.env, h)
	a.log = last.log
	a.stop = &orderlyStop{began: began, cause: context.Cause(process)}
	a.network = a.env.network()
	defer a.network.Close()

	disk := a.env.Disk
	disk.MustExist = true
	a.db, err = store.Open(ctx, last.db.Path(), disk)
	if err != nil {
		a.log.Warn("no backup was made before the stop; the next start backs up what is unsaved", "error", err)
		return
	}
	defer a.db.Close()
	a.buildBackups()
	_ = a.backUpAtStop() // it logs its outcome
}

// keepsWholeBackups is false for a stand-in, unless that stands for a whole file on a disk that takes no write.
func (a *Appliance) keepsWholeBackups() bool {
	if a.server == nil || a.server.keeper == nil {
		return false
	}
	return a.loss.OfDisk() || (!a.db.Held() && !a.db.IsGrounded())
}

func (a *Appliance) saveToStick(ctx context.Context) {
	slow := time.AfterFunc(time.Second, func() { a.log.Info("backing up before the stop; a second signal ends that at once") })
	defer slow.Stop()
	switch stop := a.server.keeper.SaveAtStop(ctx); stop.Outcome {
	case whole.StopSaved:
		a.log.Info("backed up before the stop", "file", stop.Detail)
	case whole.StopFailed:
		a.log.Warn("no backup was made before the stop; the next start backs up what is unsaved", "error", stop.Detail)
	case whole.StopUnfinished:
		a.log.Warn("the stop left too little time for a backup; the next start backs up what is unsaved")
	}
}

// logLastStop logs, at the first start of a process, the outcome of the previous stop's backup.
func (a *Appliance) logLastStop() {
	if !a.keepsWholeBackups() {
		return
	}
	if h := a.server.host; h != nil && h.last != nil {
		return
	}
	switch stop := a.server.keeper.LastStop(); stop.Outcome {
	case whole.StopSaved:
		a.log.Info("the last stop made a backup", "at", stop.At, "file", stop.Detail)
	case whole.StopFailed:
		a.log.Warn("the last stop could not make its backup", "at", stop.At, "error", stop.Detail)
	case whole.StopUnfinished:
		a.log.Warn("the last stop ended before its backup did", "at", stop.At)
	}
}
