package app

import (
	"context"
	"errors"
	"time"

	"comanda/handlers/console"
	"comanda/handlers/ops/recovery"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/wake"
)

// A server with managed settings changes to the stand-in when its file becomes unusable, and back when a disk takes writes
// again. Either is only a restart: the start decides what is served.

// isHostedFile reports whether this is a server on the shop's own file, for which its host could serve a stand-in.
func (a *Appliance) isHostedFile() bool {
	s := a.server
	return s != nil && s.host != nil && restores(s.config) && len(a.standIn) == 0
}

// watchFile restarts the server once its file is found damaged, or its disk takes no write and so no login. On a disk that
// fills up, the server goes on for as long as the ballast's room lasts.
func (a *Appliance) watchFile(ctx context.Context) {
	if !recovery.MayBeManaged(a.server.config) {
		return
	}
	h := a.server.host
	a.db.Jobs().Run(ctx, wake.Job{Own: time.Second, AtClockChecks: true, Do: func(context.Context, wake.Cause) wake.Next {
		isSound := a.db.Damage() == nil && a.db.LastCommit() == nil
		if isSound || !recovery.Managed(a.server.config) {
			return wake.Asleep()
		}
		if !h.desk.NeedsStandIn(outbox.DamageOf(a.db.DB)) && !a.diskTakesNoWrite() {
			return wake.Asleep()
		}
		a.leavesFile.Store(true)
		h.restart(console.Restart{Ended: func(error) {}})
		return wake.End()
	}})
}

// restoreGuards comes before the relay runs, since a file that has lost its newest changes may have lost a pause.
func (a *Appliance) restoreGuards(ctx context.Context) {
	if !a.isHostedFile() || outbox.DamageOf(a.db.DB) != outbox.MissingChanges {
		return
	}
	if err := recovery.RestoreGuards(ctx, a.db, a.server.config); err != nil {
		a.log.Error("the database's rules could not be taken over from their copy beside the settings", "error", err)
	}
}

func (a *Appliance) diskTakesNoWrite() bool {
	last := a.db.LastCommit()
	diskRefused := db.IsDiskFault(last) || errors.Is(last, db.ErrFull)
	return diskRefused && recovery.DiskRefuses(a.db.Path()) != ""
}

// closeForRestart is Close. A file that can't be used may not close cleanly either, which must not end the process.
func (a *Appliance) closeForRestart() error {
	err := a.Close()
	if err == nil {
		return nil
	}
	stillOpen := errors.Is(err, db.ErrMoved)
	if stillOpen || !a.leavesFile.Load() {
		return err
	}
	a.log.Warn("the database was not closed cleanly", "error", err)
	return nil
}

// The pause between two tries of a disk. It grows where a start needs more room than the try, as for an upgrade.
const (
	firstDiskPause   = 2 * time.Second
	longestDiskPause = time.Minute
)

// awaitDisk restarts a stand-in once the disk of the whole file takes writes, and no backup reads that file.
func (a *Appliance) awaitDisk(ctx context.Context) {
	h := a.server.host
	h.diskPause = min(max(firstDiskPause, 2*h.diskPause), longestDiskPause)
	for wake.Sleep(ctx, h.diskPause) == nil {
		if !a.server.keeper.Busy() && recovery.DiskRefuses(a.loss.File) == "" {
			h.restart(console.Restart{Ended: func(error) {}})
			return
		}
	}
}
