package repair

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
	"comanda/store/repair/salvage"
)

// Opener opens and upgrades a file with all layers of a shop.
type Opener func(ctx context.Context, path string, opt db.Options) (*backup.DB, error)

// Copy is a repaired file in its scratch folder. Package store documents its methods.
type Copy struct {
	Report Report

	scratch      backup.Scratch
	opt          db.Options
	open         Opener
	damaged      fileState // when it was read
	acknowledged int64     // see outbox.Acknowledged
	installed    *backup.Swap
}

// fileState changes with every write to a file or its -wal.
type fileState struct{ size, walSize, written, walWritten int64 }

func stateOf(path string) (s fileState) {
	file, err := os.Stat(path)
	if err == nil {
		s.size = file.Size()
		s.written = file.ModTime().UnixNano()
	}
	wal, err := os.Stat(path + "-wal")
	if err != nil {
		return s
	}
	if wal.Size() > 0 { // a reader leaves an empty one
		s.walSize = wal.Size()
		s.walWritten = wal.ModTime().UnixNano()
	}
	return s
}

// Build is store.Repair.
func Build(ctx context.Context, r Request, opt db.Options, open Opener) (*Copy, error) {
	opt = opt.WithDefaults()
	opt.BeforeUpgrade = backup.NoBackup
	opt.Ballast = false
	opt.MustExist = false
	opt.Readers = 1

	var err error
	r.File, err = db.Resolve(r.File, false)
	if err != nil {
		return nil, err
	}
	c := &Copy{opt: opt, open: open, damaged: stateOf(r.File), acknowledged: outbox.Acknowledged(r.File)}
	if c.damaged.size == 0 {
		return nil, db.Refuse("%s is missing or empty, so there is nothing to repair: check --db, or restore a backup; nothing was touched", r.File)
	}
	if err := backup.CheckVacant(ctx, r.File); err != nil {
		return nil, err
	}
	if db.IsOlderThanWAL(ctx, r.File) {
		return nil, db.Refuse("%s does not belong to the -wal beside it, and a repair would mix the two: put back the file that was there, "+
			"or restore a backup; nothing was touched", r.File)
	}
	c.scratch, err = backup.NewScratch(filepath.Dir(r.File), c.damaged.size+c.damaged.walSize, opt)
	if takesNoWrite(err) {
		return nil, explain(r.File, err)
	}
	if err != nil {
		return nil, err
	}
	if err := c.build(ctx, r); err != nil {
		c.Remove()
		return nil, explain(r.File, err)
	}
	return c, nil
}

func takesNoWrite(err error) bool {
	return errors.Is(err, os.ErrPermission) || platform.IsErrno(err, syscall.EROFS)
}

func explain(path string, err error) error {
	switch {
	case errors.Is(err, db.ErrRefused):
		return err
	case takesNoWrite(err):
		return db.Refuse("a repair builds its new file in %s, which can't be written to: run it as the user who owns that folder, "+
			"or copy the folder to a disk that takes writes and repair it there; nothing was touched", filepath.Dir(path))
	case db.RanOutOfRoom(err):
		return fmt.Errorf("%w in %s for the repaired file: free some space; nothing was touched", backup.ErrNoRoom, filepath.Dir(path))
	}
	return fmt.Errorf("%s was not repaired, and is as it was: %w", path, err)
}

func (c *Copy) build(ctx context.Context, r Request) error {
	found, err := salvage.Copy(ctx, salvage.Request{From: r.File, To: c.scratch.File, Acknowledged: c.acknowledged, MadeAt: r.MadeAt}, c.opt)
	if err != nil {
		return err
	}
	err = c.edit(ctx, func(db *backup.DB) (err error) {
		c.Report, err = finish(ctx, db, r, found)
		return err
	})
	if err != nil {
		return err
	}
	c.opt.Report("checking the repaired file")
	findings, err := backup.FindingsIn(ctx, c.scratch.File)
	c.Report.Findings = append([]string{}, findings...)
	return err
}

// edit opens the repaired file for one change.
func (c *Copy) edit(ctx context.Context, change func(*backup.DB) error) error {
	db, err := c.open(ctx, c.scratch.File, c.opt)
	if err != nil {
		return err
	}
	if err := errors.Join(change(db), db.Close()); err != nil {
		return err
	}
	if stateOf(c.scratch.File).walSize > 0 { // closing reports no failed checkpoint
		return errors.New("the repaired file could not be written whole: free some space, or check the disk")
	}
	return nil
}

func update(ctx context.Context, db *backup.DB, fn func(*outbox.Tx) error) error {
	return backup.OutboxOf(db).Update(ctx, fn)
}

// Install is store.Repaired.Install.
func (c *Copy) Install(ctx context.Context, hold bool, first func(*outbox.Tx) error) error {
	file := c.Report.File
	if c.installed != nil {
		return db.Refuse("%s is repaired already", file)
	}
	hold = hold && !c.Report.Whole
	if hold || first != nil {
		err := c.edit(ctx, func(db *backup.DB) error {
			return update(ctx, db, func(tx *outbox.Tx) error { return prepare(tx, hold, first) })
		})
		if err != nil {
			return explain(file, err)
		}
		c.Report.Held = c.Report.Held || hold
	}
	swap, err := backup.SwapAt(file)
	if err != nil {
		return err
	}
	if stateOf(file) != c.damaged {
		return db.Refuse("%s has changed since its rows were read: repair it again; nothing was touched", file)
	}
	c.keepEvidenceOfLoss()
	err = swap.Put(ctx, c.scratch.File)
	if db.RanOutOfRoom(err) {
		return explain(file, err)
	}
	if err != nil {
		return err
	}
	c.installed = &swap
	c.Report.Replaced = swap.Kept
	return nil
}

// keepEvidenceOfLoss writes the last acknowledged commit into the damaged file's watermark. A swap removes the lock files of dead
// processes. If it is then rolled back, the next repair would take the file for whole.
func (c *Copy) keepEvidenceOfLoss() {
	if c.Report.NewestLost && c.acknowledged > 0 {
		platform.SetWatermark(c.Report.File, c.acknowledged)
	}
}

func prepare(tx *outbox.Tx, hold bool, first func(*outbox.Tx) error) error {
	if hold {
		if err := tx.Hold(); err != nil {
			return err
		}
	}
	if first == nil {
		return nil
	}
	return first(tx)
}

// Path is where the repaired file lies until Install.
func (c *Copy) Path() string { return c.scratch.File }

// Undo is store.Repaired.Undo.
func (c *Copy) Undo() error {
	if c.installed == nil {
		return nil
	}
	if err := c.installed.Undo(); err != nil {
		return err
	}
	c.installed = nil
	c.keepEvidenceOfLoss() // the swap has removed the watermark's sidecar
	return nil
}

// Remove is store.Repaired.Remove.
func (c *Copy) Remove() { c.scratch.Remove() }
