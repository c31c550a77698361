//go:build integration

package seeded

import (
	"database/sql"
	"testing"

	_ "modernc.org/sqlite"
)

func TestSQLiteDrawsFromTheSeed(t *testing.T) {
	db, err := sql.Open("sqlite", ":memory:")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.Ping(); err != nil { // an open draws too
		t.Fatal(err)
	}
	var drawn [3]string
	for i, seed := range []uint64{1, 1, 2} {
		Reseed(t, seed)
		if err := db.QueryRow(`SELECT hex(randomblob(16))`).Scan(&drawn[i]); err != nil {
			t.Fatal(err)
		}
	}
	if drawn[0] != drawn[1] || drawn[1] == drawn[2] {
		t.Errorf("seeds 1, 1 and 2 drew %q", drawn)
	}
}
