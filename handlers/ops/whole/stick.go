package whole

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"comanda/handlers/ops/drives"
	"comanda/schema/translate"
	"comanda/store/backup"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// The faults of a stick. Its newest backup stays as it is.
var (
	ErrStickGone   = translate.Errorf("the stick is not there: plug it in")
	ErrStickFull   = translate.Errorf("the stick is full: delete something from it, or take a larger one")
	ErrStickLocked = translate.Errorf("comanda may not write to the stick: check that it is not write-protected and that comanda's user may write there, or take another")
	ErrNoFolder    = errors.New("there is no such folder: give its whole path, such as /media/stick")
	// ErrFlawed says that a backup was written, and lacks something.
	ErrFlawed = errors.New("the backup was written, but it is not whole")
)

// stickFolder is made only when a stick is chosen. If it is missing later the stick is, and a new one would lie on the
// shop's own disk unnoticed.
const stickFolder = drives.Folder

// Choose writes a backup into a folder of its own under dir, and if that works, goes on writing there.
func (k *Keeper) Choose(ctx context.Context, dir, who string) error {
	if !k.writing.TryLock() {
		return ErrBusy
	}
	defer k.schedule.Ring()
	defer k.writing.Unlock()
	s, err := k.standing(ctx)
	if err != nil {
		return err
	}
	defer k.unmountUnchosen(ctx, s.Stick.Detail, dir)
	if err := k.mount(ctx, dir); err != nil {
		return err
	}
	dir, err = makeStickFolder(dir)
	if err != nil {
		return err
	}
	kind := scheduled
	if s.Stick.Detail == dir {
		kind = asked
	}
	path, err := k.write(ctx, s, dir, kind)
	if path == "" {
		return err
	}
	k.noteFailure(ctx, err)
	_ = k.log(ctx, placed(choseStick(who, dir), k.file, dir), k.lineOf(who, kind, path)) // the backup is there all the same
	_ = k.keepBeside(ctx)                                                                // or the next start does
	return err
}

func makeStickFolder(dir string) (string, error) {
	st, err := os.Stat(dir)
	if errors.Is(err, fs.ErrPermission) {
		return "", ErrStickLocked
	}
	if err != nil {
		return "", ErrNoFolder
	}
	if !st.IsDir() || !filepath.IsAbs(dir) {
		return "", ErrNoFolder
	}
	dir = filepath.Clean(dir)
	if filepath.Base(dir) != stickFolder {
		dir = filepath.Join(dir, stickFolder)
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", stickFault(dir, err)
	}
	return dir, nil
}

// WriteNow adds a backup to the stick. It takes the place of no scheduled one.
func (k *Keeper) WriteNow(ctx context.Context, who string) error {
	if !k.writing.TryLock() {
		return ErrBusy
	}
	defer k.schedule.Ring() // it looks for a stick that is missing
	defer k.writing.Unlock()
	s, err := k.standing(ctx)
	if err != nil {
		return err
	}
	if s.Stick.Detail == "" {
		return ErrNoFolder
	}
	path, err := k.writeToChosen(ctx, s, asked)
	if path != "" {
		_ = k.log(ctx, k.lineOf(who, asked, path)) // the backup is there all the same
	}
	return err
}

// GiveUp ends the scheduled backups. Those on the stick stay.
func (k *Keeper) GiveUp(ctx context.Context, who string) error {
	before, _ := k.record(ctx) // without it the stick stays mounted
	defer k.unmountUnchosen(ctx, before.Stick.Detail)
	err := k.log(ctx, choseStick(who, ""))
	k.noteFailure(ctx, nil)
	return errors.Join(err, k.keepBeside(ctx))
}

// lineOf is the line of the operator log for a backup on the stick.
func (k *Keeper) lineOf(who, kind, path string) outbox.OperatorAction {
	subject := ofDaily
	if kind == asked {
		subject = ofExtra
	}
	return placed(wrote(who, subject, path), k.file, filepath.Dir(path))
}

// reach mounts the chosen stick if need be, and returns why it can't be written to, as far as that shows without a write.
func (k *Keeper) reach(ctx context.Context, r Record) error {
	dir := r.Stick.Detail
	if err := k.mount(ctx, dir); err != nil {
		return err
	}
	if _, err := os.Stat(dir); err != nil {
		return stickFault(dir, err)
	}
	if !r.StickIsHere() && platform.SameDisk(k.file, dir) {
		return fmt.Errorf("%w (%s is on the box's own disk now)", ErrStickGone, dir)
	}
	return nil
}

// writeToChosen is write to the shop's own stick, and notes how it has ended.
func (k *Keeper) writeToChosen(ctx context.Context, s standing, kind string) (path string, err error) {
	err = k.reach(ctx, s.Record)
	if err == nil {
		path, err = k.write(ctx, s, s.Stick.Detail, kind)
	}
	k.noteFailure(ctx, err)
	return path, err
}

// write adds a backup to the series in dir, and thins that out. path is "" if nothing was written.
func (k *Keeper) write(ctx context.Context, s standing, dir, kind string) (path string, err error) {
	k.since.Store(k.db.Now().UnixMilli())
	defer k.since.Store(0)
	began, wasAsked := time.Now(), kind == asked
	c, err := k.takeCompressed(ctx, s.Record)
	if err != nil {
		return "", err
	}
	defer c.Close()
	var flaws error
	if len(c.Flaws()) > 0 {
		kind, flaws = flawed, fmt.Errorf("%w: %s", ErrFlawed, strings.Join(c.Flaws(), "; "))
	}
	zone := cmp.Or(c.Zone(), time.Local)
	series, err := readSeries(dir, s.Series, k.keep, zone)
	if err != nil {
		return "", stickFault(dir, err)
	}
	var previous string
	if s.noted {
		previous = filepath.Base(s.note.File)
	}
	next := series.plan(c.Facts, kind, previous, zone)
	backup.RemoveAbandoned(dir)
	if err := series.remove(series.roomFor(next, backup.RoomLacking(dir, c.StoredBytes(), k.disk))); err != nil {
		return "", stickFault(dir, err)
	}
	path = filepath.Join(dir, next.name)
	if err := c.Save(ctx, path, s.Key.Detail, k.disk); err != nil {
		return "", stickFault(dir, err)
	}
	c.Close()
	k.changeNote(ctx, func(note *stickNote) {
		*note = stickNote{File: path, Here: platform.SameDisk(k.file, dir), Key: s.Key.Detail, MadeAt: c.MadeAt, Bytes: c.StoredBytes(),
			Pace: note.Pace.after(c.MadeAt, time.Since(began), c.StoredBytes(), wasAsked), Series: s.Series, Epoch: s.epoch, Mark: c.Mark(), Fault: failureOf(flaws),
			Stop: note.Stop}
	})
	k.hasWritten.Store(true)
	return path, errors.Join(flaws, series.remove(series.surplusAfter(next)))
}

func stickFault(dir string, err error) error {
	switch {
	case errors.Is(err, backup.ErrNoRoom), platform.IsErrno(err, syscall.ENOSPC), platform.IsErrno(err, syscall.EDQUOT):
		return fmt.Errorf("%w (%v)", ErrStickFull, err)
	case errors.Is(err, fs.ErrPermission), platform.IsErrno(err, syscall.EROFS):
		return fmt.Errorf("%w (%v)", ErrStickLocked, err)
	case !exists(dir), platform.IsErrno(err, syscall.EIO), platform.IsErrno(err, syscall.ENODEV):
		return fmt.Errorf("%w (%v)", ErrStickGone, err)
	}
	return err
}
