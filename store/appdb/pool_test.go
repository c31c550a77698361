package appdb

import (
	"database/sql"
	"strings"
	"testing"

	"comanda/store/db"
)

// The console and the metrics of a Go program must not open its file beside its own SQLite library. A closed pool shows who reads.
func TestStatusIsReadThroughTheProgramsPool(t *testing.T) {
	s := newScene(t, createTable)
	pool, err := sql.Open(db.DriverName, s.app)
	noError(t, err)
	s.open(Options{Pool: pool, InApplication: true})
	noError(t, pool.Close())

	status, err := ownStatus(t.Context(), s.db)
	noError(t, err)
	if !strings.Contains(status.Error, "closed") {
		t.Errorf("the file was read beside the pool: %+v", status)
	}
	s.Close()
	status, err = ownStatus(t.Context(), s.db)
	noError(t, err)
	if status.Error != "" {
		t.Errorf("the pool outlives its reader: %s", status.Error)
	}
}
