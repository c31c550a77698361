package store

import (
	"context"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/repair"
)

// Repaired is a checked new file in a scratch folder, with the rows that could be read from a damaged one. It replaces
// nothing before Install. Call Remove last, also after Install.
type Repaired struct {
	repair.Report
	copy *repair.Copy
}

// Repair reads the file r.File and its -wal, changes neither, and builds a new file of their rows beside them. No process may
// have the file open, not even this one. It needs as much free space as the file takes, and returns ErrNoRoom without it.
//
// ErrRefused means that there is nothing to repair from: the file is missing, is in use, has no table of comanda's that can be
// read, or is a newer comanda's. Of opt it uses the clocks, Space and Progress.
func Repair(ctx context.Context, r repair.Request, opt db.Options) (*Repaired, error) {
	built, err := repair.Build(ctx, r, opt, openForRestore)
	if err != nil {
		return nil, err
	}
	return &Repaired{Report: built.Report, copy: built}, nil
}

// Summary describes the new file, before Install.
func (r *Repaired) Summary(ctx context.Context) (backup.Summary, error) {
	return backup.SummaryAt(ctx, r.copy.Path())
}

// TradeAfter counts the trade that the new file shows and a backup lacks, before Install.
func (r *Repaired) TradeAfter(ctx context.Context, after backup.Point) (backup.Trade, error) {
	return backup.TradeAfter(ctx, r.copy.Path(), after)
}

// Install puts the new file in the damaged one's place, keeps that one under another name, and sets Replaced and Held.
// After an error or a kill the damaged file is in its place. It returns ErrRefused if that is in use, or has changed since
// Repair. Call it once.
//
// With hold, a file that is not Whole does nothing until it is adopted, like a restored one. A Whole file gets no hold, since
// an adoption would put its tickets in doubt.
//
// first, unless it is nil, changes the new file before it is put in place, for example by LetIn of package login.
func (r *Repaired) Install(ctx context.Context, hold bool, first func(*outbox.Tx) error) error {
	err := r.copy.Install(ctx, hold, first)
	r.Report = r.copy.Report
	return err
}

// Undo takes Install back. The new file must be closed, and have taken no order. Without an Install it does nothing.
func (r *Repaired) Undo() error { return r.copy.Undo() }

// Remove deletes the scratch folder, with the new file unless that is installed.
func (r *Repaired) Remove() { r.copy.Remove() }
