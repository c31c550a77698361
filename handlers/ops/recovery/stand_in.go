package recovery

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"

	"comanda/handlers/ops/whole"
	"comanda/handlers/settings"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// Prepare notes the settings of a start, and looks for a loss. The database must be closed. StandIn tells the result.
func (d *Desk) Prepare(ctx context.Context, c settings.ServeConfig) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.config, d.loss = c, nil
	at, err := backup.SwapAt(c.DB)
	if err != nil {
		return nil // opening it says why
	}
	if d.file == "" {
		d.file = at.File
		for _, place := range d.places() { // a kill leaves an opened backup or a stand-in behind
			backup.RemoveAbandoned(place)
		}
	}
	loss := d.findLoss(ctx)
	if loss == nil && Managed(c) {
		loss = lossOfRoom(ctx, d.file)
	}
	return d.note(ctx, loss)
}

// lossOfRoom is the loss of a file whose disk is full although the ballast was given up. A start may still succeed there,
// and no login after it.
func lossOfRoom(ctx context.Context, database string) *Loss {
	ballast, err := os.Stat(database + ballastSuffix)
	hasBallast := err == nil && ballast.Size() > 0
	if hasBallast || DiskRefuses(database) != DiskFull {
		return nil
	}
	if db.ConditionOf(ctx, database, false) != db.FileSound { // opening says what else is wrong with it
		return nil
	}
	return &Loss{Kind: DiskFull, File: database}
}

// places are the folders in which a stand-in may lie, beginning with that of the database. It needs mu.
func (d *Desk) places() []string {
	if !Managed(d.config) {
		return []string{filepath.Dir(d.file)}
	}
	if runtime.GOOS != "linux" { // on Windows any user could make a folder \dev\shm
		return []string{filepath.Dir(d.file), os.TempDir()}
	}
	return []string{filepath.Dir(d.file), "/dev/shm", os.TempDir()}
}

// findLoss needs mu.
func (d *Desk) findLoss(ctx context.Context) (loss *Loss) {
	c := d.config
	forgetRemovedTill(ctx, c, d.file)
	if Managed(c) {
		loss = findHarm(ctx, c, d.file, d.condition(ctx, d.suspected))
		if loss == nil {
			loss = lossOfOwner(ctx, c, d.file)
		}
	} else if !c.Remote.BeginsAnew() {
		loss = FindLoss(ctx, c.DB, c.Backup.Dir)
	}
	if loss != nil {
		return loss
	}
	st, err := os.Stat(d.file)
	if err != nil {
		return d.lastLoss
	}
	if st.Size() == 0 {
		return d.lastLoss
	}
	return nil
}

// Explain reports whether a start on the database itself has failed for a loss. StandIn then has a file to serve.
func (d *Desk) Explain(ctx context.Context, failure error) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	hadStandIn := d.loss != nil || d.looking
	if d.file == "" || hadStandIn || !Managed(d.config) {
		return false
	}
	if ctx.Err() != nil {
		return false
	}
	if errors.As(failure, new(*settings.UsageError)) {
		return false
	}
	blamesFile := db.IsDamage(failure) || errors.Is(failure, db.ErrDamaged) || errors.Is(failure, db.ErrRefused)
	found := d.condition(ctx, blamesFile)
	loss := findHarm(ctx, d.config, d.file, found)
	d.suspected = d.suspected || loss != nil
	if found == db.FileSound {
		loss = lossOfDisk(d.file, failure)
	}
	if loss == nil {
		return false
	}
	err := d.note(ctx, loss)
	return err == nil
}

// lossOfDisk asks the disk itself, since SQLite's error for a file that it can't open does not tell why.
func lossOfDisk(database string, failure error) *Loss {
	kind := DiskRefuses(database)
	lackedRoom := errors.Is(failure, db.ErrFull) || errors.Is(failure, backup.ErrNoRoom)
	if kind == "" && lackedRoom {
		kind = DiskFull
	}
	if kind == "" {
		return nil
	}
	return &Loss{Kind: kind, File: database}
}

// note makes a loss, or nil, the desk's, and sees that it has a stand-in. One for the same kind of loss stays, with its
// sessions and its count of wrong tries. It needs mu.
func (d *Desk) note(ctx context.Context, loss *Loss) error {
	d.loss = loss
	if loss == nil {
		return nil
	}
	if !loss.OfDisk() {
		d.lastLoss = loss
	}
	if d.looking || (d.standIn != nil && d.standsFor == loss.Kind) {
		return nil
	}
	d.dropStandIn()
	s, err := d.newStandIn(ctx, loss)
	if err != nil {
		return errors.Join(loss, err)
	}
	d.standIn, d.standsFor = &s, loss.Kind
	return nil
}

// newStandIn makes a held, empty database: beside the lost one, or elsewhere if that disk takes no write. For a whole file
// it has that file's users, so that they log in as always. If they can't be read, the code or the recovery key lets in.
func (d *Desk) newStandIn(ctx context.Context, loss *Loss) (s backup.Scratch, err error) {
	places := d.places()
	var users []login.Account
	if loss.OfDisk() {
		places = places[1:]
		users, _ = login.AccountsAt(ctx, d.file)
	}
	var failures []error
	for _, place := range places {
		s, err = newFile(ctx, place, d.Disk, func(tx *outbox.Tx) error { return errors.Join(tx.Hold(), login.In(tx).ReplaceUsers(users)) })
		if err == nil {
			return s, nil
		}
		failures = append(failures, err)
	}
	return s, errors.Join(failures...)
}

// StandIn returns the held file that a start must serve in the database's place, or "", and the settings for it.
func (d *Desk) StandIn() (file string, held settings.ServeConfig) {
	d.mu.Lock()
	defer d.mu.Unlock()
	c := d.config
	if d.loss == nil && !d.looking {
		return "", c
	}
	held = c.ForStandIn(d.loss != nil)
	if d.looking && d.chosen != nil && d.chosen.Zone != nil {
		held.Zone = d.chosen.Zone // or its days would end at another hour
	}
	if d.loss == nil {
		return d.standIn.File, held
	}
	held.RequireLogin = lostFileNeedsLogin(c, readGuards(c, d.file))
	held.LoginOptional = !held.RequireLogin
	if Managed(c) && !d.looking {
		held.Remote.AlertURL, held.Remote.AlertPlain, held.Remote.AlertInsecureHTTP = c.Remote.AlertURL, c.Remote.AlertPlain, c.Remote.AlertInsecureHTTP
	}
	held.Backup.Keep = c.Backup.Keep
	besideDatabase := filepath.Dir(filepath.Dir(d.standIn.File)) == filepath.Dir(d.file)
	if !besideDatabase { // the file of the one-time code can't lie there either
		held.DB = d.standIn.File
	}
	return d.standIn.File, held
}

// Started follows a start that has succeeded, with the damage that it has found. If it serves the database itself, the desk
// removes the stand-in and the other leftovers of a loss.
func (d *Desk) Started(damage outbox.DamageKind) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.loss != nil || d.looking {
		return
	}
	d.dropStandIn()
	d.dropRepair() // none is being built, since the step before this start had the claim
	if damage != outbox.UnexaminedDamage {
		d.suspected = false
	}
	if d.lastLoss == nil {
		return
	}
	if d.config.Setup().File == "" { // only the loss had a code
		_ = platform.Remove(settings.CodeFile(d.config.DB))
	}
	d.lastLoss = nil
	d.ownersKey = ""
}

// TakesKey reports whether a recovery key can stand in for the one-time code. A nil desk takes none.
func (d *Desk) TakesKey() bool { return d.keptKey() != "" }

// keptKey is the public half that is kept with the settings, while the database is lost; otherwise "". It never comes from
// a backup: anybody can make one that opens with a key of their own.
func (d *Desk) keptKey() string {
	if loss, _ := d.State(); loss == nil {
		return ""
	}
	c := d.settings()
	if !hasManagedFile(c) {
		return ""
	}
	kept, _ := whole.ReadKept(c.Line().File.Path) // without it the code is left
	return kept.Key
}

// IsOwnersKey reports whether a text holds the shop's own recovery key. The desk then opens backups with it until the loss
// has ended, so that the owner types it only once.
func (d *Desk) IsOwnersKey(text string) bool {
	if !whole.HoldsKey(text, d.keptKey()) {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.ownersKey = text
	return true
}

// OwnersKey is the text that IsOwnersKey has accepted, or "".
func (d *Desk) OwnersKey() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.ownersKey
}
