package recovery

import (
	"context"
	"os"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Reading every page of a large file takes minutes, in which no page is served. So the desk remembers that a file is broken
// for as long as that file stays as it is.

// examined is a closed file that was found broken.
type examined struct {
	file, wal os.FileInfo // nil for one that is missing or empty
	condition db.Condition
}

func examinedAs(path string, condition db.Condition) *examined {
	return &examined{file: statUnlessEmpty(path), wal: statUnlessEmpty(path + "-wal"), condition: condition}
}

// statUnlessEmpty takes an empty file for none, since a mere reader leaves an empty -wal behind.
func statUnlessEmpty(path string) os.FileInfo {
	st, err := os.Stat(path)
	if err != nil {
		return nil
	}
	if st.Size() == 0 {
		return nil
	}
	return st
}

// stillHolds reports whether the file at path is the one that was examined. It is false for nil.
func (e *examined) stillHolds(path string) bool {
	if e == nil || e.file == nil {
		return false
	}
	return isUnchanged(e.file, statUnlessEmpty(path)) && isUnchanged(e.wal, statUnlessEmpty(path+"-wal"))
}

func isUnchanged(before, now os.FileInfo) bool {
	if before == nil || now == nil {
		return before == now
	}
	return os.SameFile(before, now) && before.Size() == now.Size() && before.ModTime().Equal(now.ModTime())
}

// condition is db.ConditionOf for the desk's database. It needs mu.
func (d *Desk) condition(ctx context.Context, everyPage bool) db.Condition {
	if d.foundBroken { // by the server that has just closed it, whose check is the more thorough one
		d.foundBroken = false
		d.broken = examinedAs(d.file, db.FileSpoilt)
	}
	if d.broken.stillHolds(d.file) {
		return d.broken.condition
	}
	d.broken = nil
	found := db.ConditionOf(ctx, d.file, everyPage)
	if found == db.FileSpoilt || found == db.FileCut {
		d.broken = examinedAs(d.file, found)
	}
	return found
}

// NeedsStandIn reports whether a running server must start anew for the damage of its file, and prepares that start. A file
// that only lacks changes is served on: its books and users are real, and its owner can accept the loss there.
func (d *Desk) NeedsStandIn(damage outbox.DamageKind) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch damage {
	case outbox.BrokenPages:
		d.foundBroken = true
		d.suspected = true
		return true
	case outbox.UnexaminedDamage: // the start examines it; if that fails, another would fail too
		isFirstTime := !d.suspected
		d.suspected = true
		return isFirstTime
	}
	return false
}
