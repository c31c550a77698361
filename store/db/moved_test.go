package db

import (
	"errors"
	"os"
	"testing"

	"modernc.org/sqlite"

	"comanda/store/lab/testrun"
)

// A file that is removed during COMMIT gives ErrUnknownOutcome.
func TestFileTakenAwayWhileCommitting(t *testing.T) {
	testrun.OnlyOn(t, "unix", "to remove a file that SQLite has open")
	for _, tail := range []string{"", "-wal", "-shm"} {
		db := openNew(t)
		hooked := db.writer.sql.Raw(func(c any) error {
			c.(sqlite.HookRegisterer).RegisterCommitHook(func() int32 { _ = os.Remove(db.Path() + tail); return 0 })
			return nil
		})
		if hooked != nil {
			t.Fatal(hooked)
		}
		if err := db.Update(t.Context(), touch); !errors.Is(err, ErrUnknownOutcome) || !errors.Is(err, ErrMoved) {
			t.Errorf("%q removed in the commit: %v", tail, err)
		}
	}
}
