package store

import (
	"database/sql"
	"testing"

	"comanda/store/db"
	"comanda/store/outbox"
)

// lessonRelay is a relay's open transaction on a server. Its first error stays in err.
type lessonRelay struct {
	*sql.Tx
	err error
}

// rows runs a statement and counts its rows.
func (r *lessonRelay) rows(text string, args ...any) (n int) {
	if r.err != nil {
		return 0
	}
	var rows *sql.Rows
	for rows, r.err = r.Query(text, args...); r.err == nil && rows.Next(); {
		n++
	}
	return n
}

func (r *lessonRelay) claim(lock string) (id int64) {
	r.rows(lock)
	if r.err == nil {
		r.err = r.QueryRow(`SELECT id FROM outbox WHERE status = 'pending' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED`).Scan(&id)
	}
	r.rows(sqlText("outbox.sqlSetClaimed"), db.IDList([]int64{id}), "token", "holder", 1000, 1, 1)
	return id
}

// One line of an order is rejected while another goes out, whose stock must then go back. SKIP LOCKED gives each relay a
// line of its own, but only with one writer does a relay see the other's work.
func TestSkipLockedBesideOneWriter(t *testing.T) {
	for _, way := range []struct {
		name, lock string
		releases   int
	}{{"SKIP LOCKED alone", `SELECT 1`, 0}, {"one writer", `SELECT 1 FROM writer WHERE id = 1 FOR UPDATE`, 1}} {
		database, url := openOnServer(t)
		update(t, database, func(tx *outbox.Tx) error { return recordShop(tx, "O") })
		client, err := db.Client(url)
		noError(t, err)
		defer client.Close()
		var first, second lessonRelay
		for _, r := range []*lessonRelay{&first, &second} {
			r.Tx, err = client.BeginTx(t.Context(), nil)
			noError(t, err)
		}

		rejected := first.claim(way.lock)
		first.rows(sqlText("outbox.sqlMarkDead"), rejected, "token", 1, 1, "out of stock", string(outbox.CauseOther), "")
		first.rows(sqlText("shop.sqlStartCompensating"), "O")
		releases := first.rows(sqlText("shop.sqlDoneLines"), "O")

		var out int64
		found := make(chan int, 1)
		go func() {
			out = second.claim(way.lock)
			second.rows(sqlText("outbox.sqlDone"), db.IDList([]int64{out}), "token", 1, 1)
			found <- second.rows(sqlText("shop.sqlCompensatingLines"), db.IDList([]int64{out}))
		}()
		for waiting := 0; len(found)+waiting == 0 && first.err == nil; {
			waiting = first.rows(`SELECT 1 FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))`)
		}
		noError(t, first.err)
		noError(t, first.Commit())
		releases += <-found
		noError(t, second.err)
		noError(t, second.Commit())

		t.Logf("%-17s  line %d rejected, line %d out, lines given back: %d", way.name, rejected, out, releases)
		if rejected == out || releases != way.releases {
			t.Errorf("%s: want two different lines, and %d given back", way.name, way.releases)
		}
	}
}
