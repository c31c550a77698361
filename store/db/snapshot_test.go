package db

import (
	"os"
	"testing"
	"time"

	"comanda/schema"
	"comanda/store/lab/filetest"
)

func TestOrdersDoNotWaitForACopy(t *testing.T) {
	db := openNew(t)
	update(t, db, touch)
	// The first frame, repeated at the place where the length is judged, makes the -wal look long.
	const frame = frameHeader + schema.PageSize
	wal, err := os.ReadFile(db.path + "-wal")
	if err != nil {
		t.Fatal(err)
	}
	long := make([]byte, walLong+frame)
	copy(long, wal)
	copy(long[walHeader+(walLong-walHeader-frameHeader)/frame*frame:], wal[walHeader:walHeader+frame])
	if err := os.WriteFile(db.path+"-wal", long, 0o600); err != nil {
		t.Fatal(err)
	}
	k, stale := walKeeper{db: db}, time.Now().Add(-copyingStale)
	err = Copy(t.Context(), db.path, filetest.NewPath(t), func(string) {
		if k.due() {
			t.Error("the writer tries to empty the -wal during a copy")
		}
		if err := os.Chtimes(db.path+copyingNote, stale, stale); err != nil || (!k.due() && db.WALBytes() >= walLong) {
			t.Error("a copy that hangs lets the -wal grow", err)
		}
	})
	if err != nil || exists(db.path+copyingNote) {
		t.Error("the note stays", err)
	}
}
