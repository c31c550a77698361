package outbox

import (
	"context"
	"slices"
)

// markSlots is how many marks a lock file has room for.
const markSlots = 200

// Mark notes a positive number below 10¹⁸ until end is called, without a sync. If the process dies in between, the next
// holder has the number among its LeftMarks. A mark that can't be written is left out. With sync, end also waits until no
// power cut can bring the mark back.
func (h *Holder) Mark(n int64) (end func(sync bool)) {
	if h.server != nil {
		ended, _ := h.server.NoteBegun(h.ID, -n)
		return func(bool) { ended() } // PostgreSQL empties that table after a power cut
	}
	ended, err := h.noteInSlot(&h.freeMarks, -n)
	if err != nil {
		return func(bool) {}
	}
	return func(sync bool) {
		ended()
		if sync {
			_ = h.file.Sync() // as if the mark's work had been interrupted
		}
	}
}

// LeftMarks are the marks that dead holders had left when this one was made. On a server a living holder's may be among
// them, since a death shows there only after some seconds.
func (h *Holder) LeftMarks() []int64 { return slices.Clone(h.left) }

// leftMarks must be called before the lock files are swept. Marks are written as negative numbers, unlike tickets.
func (d *DB) leftMarks(ctx context.Context) (marks []int64) {
	if d.OnServer() {
		return d.server().TakeMarks(ctx)
	}
	names := LockFiles(d)
	for _, name := range names {
		notes := slices.DeleteFunc(notesIn(name), func(n int64) bool { return n > 0 })
		if len(notes) == 0 || HolderLives(d, d.holderOf(name)) {
			continue
		}
		for _, n := range notes {
			marks = append(marks, -n)
		}
	}
	return marks
}
