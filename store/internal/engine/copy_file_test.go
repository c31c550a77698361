package engine

import (
	"os"
	"testing"
	"time"

	"comanda/store/internal/filetest"
)

func TestOrdersDoNotWaitForACopy(t *testing.T) {
	db := openNew(t)
	update(t, db, touch)
	if err := os.Truncate(db.path+"-wal", walFull); err != nil {
		t.Fatal(err)
	}
	k, stale := walKeeper{db: db}, time.Now().Add(-copyingStale)
	err := Copy(t.Context(), db.path, filetest.NewPath(t), func(string) {
		if k.due() {
			t.Error("the writer tries to empty the -wal during a copy")
		}
		if err := os.Chtimes(db.path+copyingNote, stale, stale); err != nil || !k.due() && db.WALBytes() == walFull {
			t.Error("a copy that hangs lets the -wal grow", err)
		}
	})
	if err != nil || exists(db.path+copyingNote) {
		t.Error("the note stays", err)
	}
}
