package db

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

func updateOptimistic(t *testing.T, db *DB, fn func(*Tx) error) {
	t.Helper()
	if err := db.UpdateOptimistic(t.Context(), nil, fn); err != nil {
		t.Fatal(err)
	}
}

const cellsTables = `CREATE TABLE cells (id bigint PRIMARY KEY, n bigint NOT NULL); INSERT INTO cells SELECT i, 0 FROM generate_series(0, 7) AS i;
	CREATE TABLE moves (seq bigint PRIMARY KEY, source bigint, target bigint, saw bigint, told text)`

// move adds one to the value of a cell and writes it into another. It reads its own row back, and tells its number in a text.
func move(source, target int64, announce bool) func(*Tx) error {
	return func(tx *Tx) error {
		if announce {
			tx.Uses(fmt.Sprint(source))
			tx.Uses(fmt.Sprint(target))
		}
		var saw, own int64
		_, _ = tx.Find(`SELECT n FROM cells WHERE id = $1`, []any{source}, &saw)
		seq, _ := tx.Seq()
		_, _ = tx.Exec(`UPDATE cells SET n = $2 WHERE id = $1`, target, saw+1)
		_, _ = tx.Exec(`INSERT INTO moves (seq, source, target, saw) VALUES ($1, $2, $3, $4)`, seq, source, target, saw)
		if found, err := tx.Find(`SELECT seq FROM moves WHERE seq = $1`, []any{seq}, &own); err != nil || !found {
			return errors.Join(err, errors.New("its own row is missing"))
		}
		return tx.Do(`UPDATE moves SET told = $2 WHERE seq = $1`, own, fmt.Sprintf(`"7%d\, %d`, own, own))
	}
}

// The optimistic transactions of three processes, with keys or without, take effect one after the other, in the order of
// their sequence numbers.
func TestOptimisticTxsAreSerial(t *testing.T) {
	url := serverURL(t)
	dbs := []*DB{open(t, url, Options{}), open(t, url, Options{}), open(t, url, Options{})}
	askServer(t, url, cellsTables)
	var all sync.WaitGroup
	for caller := range 12 {
		random := rand.New(rand.NewPCG(1, uint64(caller)))
		all.Go(func() {
			for range 20 {
				if err := dbs[caller%3].UpdateOptimistic(t.Context(), nil, move(random.Int64N(8), random.Int64N(8), random.IntN(2) == 0)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	moves, err := dbs[0].Query(t.Context(), `SELECT seq, source, target, saw, told FROM moves ORDER BY seq`)
	if err != nil || len(moves.Rows) != 240 {
		t.Fatalf("%d moves: %v", len(moves.Rows), err)
	}
	var cells [8]int64
	for i, m := range moves.Rows {
		seq, source, target, saw := m[0].(int64), m[1].(int64), m[2].(int64), m[3].(int64)
		if seq != int64(i+1) || saw != cells[source] || m[4] != fmt.Sprintf(`"7%d\, %d`, seq, seq) {
			t.Fatalf("move %d is %v, and the cells were %v", i+1, m, cells)
		}
		cells[target] = saw + 1
	}
	if c := dbs[0].OptimisticCounts(); c.Committed == 0 || c.Refused == 0 {
		t.Errorf("the transactions never met: %+v", c)
	}
}

// Whenever the process sends anything, the lock is free.
func TestOptimisticTxHoldsNoLockAcrossARoundTrip(t *testing.T) {
	url := serverURL(t)
	p := pgtest.Proxy(t, url)
	db := open(t, p.URL(), Options{Heartbeat: time.Hour})
	askServer(t, url, cellsTables)
	updateOptimistic(t, db, move(0, 1, true))
	var sent, held atomic.Int64
	p.CutWhen(func(toServer bool, data []byte) bool {
		if toServer && !isAnnouncement(data) && sent.Add(1) > 0 {
			if free, _ := pglab.Ask(t.Context(), url, `SELECT count(*) FROM (SELECT 1 FROM writer FOR UPDATE SKIP LOCKED) AS free`); free != "1" {
				held.Add(1)
			}
		}
		return false
	})
	updateOptimistic(t, db, move(1, 2, true))
	if sent.Load() != 3 || held.Load() != 0 {
		t.Errorf("an optimistic transaction made %d round trips, %d of them under the lock", sent.Load(), held.Load())
	}
	update(t, db, move(2, 3, true))
	if held.Load() == 0 {
		t.Error("the lock of an ordinary write was not seen")
	}
}

// The server and the client must spell a row alike, or the server would refuse the transaction.
func TestOptimisticTxChecksAnyValue(t *testing.T) {
	url := serverURL(t)
	db := open(t, url, Options{})
	for _, text := range []string{"", " ", "plain", `a "b" \c`, "(1,2)", "line\nbreak\t", "año 日本", "NULL", "$1", "%s"} {
		var got string
		updateOptimistic(t, db, func(tx *Tx) error {
			_, err := tx.Find(`SELECT CAST($1 AS TEXT), $2, NULL, $1 = '', 1.50, 0.1::float8 FROM writer`, []any{text, []byte(text)},
				&got, new([]byte), new(any), new(bool), new(string), new(float64))
			return err
		})
		if c := db.OptimisticCounts(); got != text || c.Refused+c.Locked > 0 {
			t.Fatalf("%q came back as %q: %+v", text, got, c)
		}
	}
}

// A setting that has been the same for long is no longer rehearsed, and its change still counts at once.
func TestOptimisticTxTrustsNoOldAnswer(t *testing.T) {
	url := serverURL(t)
	db := open(t, url, Options{})
	askServer(t, url, cellsTables)
	var n int64
	read := func(tx *Tx) error { _, err := tx.Find(`SELECT n FROM cells WHERE id = 0`, nil, &n); return err }
	for _, c := range []struct {
		name string
		run  func(context.Context, func(*Tx) error) error
	}{{"a write", func(ctx context.Context, fn func(*Tx) error) error { return db.UpdateOptimistic(ctx, nil, fn) }}, {"a read", db.ViewOptimistic}} {
		for range 100 {
			_ = c.run(t.Context(), read)
		}
		want := askServer(t, url, `UPDATE cells SET n = n + 1 WHERE id = 0 RETURNING n`)
		if err := c.run(t.Context(), read); err != nil || strconv.FormatInt(n, 10) != want {
			t.Errorf("%s saw %d, want %s: %v", c.name, n, want, err)
		}
	}
	if c := db.OptimisticCounts(); c.Refused != 1 || c.Locked != 0 {
		t.Errorf("%+v", c)
	}
}

func TestOptimisticTxCountsRowsTruly(t *testing.T) {
	url := serverURL(t)
	db := openWithNotes(t, url, Options{})
	for want := range int64(4) {
		var n int64
		updateOptimistic(t, db, func(tx *Tx) (err error) { n, err = tx.Exec(`UPDATE notes SET n = 2`); return err })
		updateOptimistic(t, db, addNote)
		if n != want {
			t.Errorf("%d rows were said to be changed, want %d", n, want)
		}
	}
}

// Only a change adds a row to commits, by which other processes wake.
func TestOptimisticTxWithoutAChange(t *testing.T) {
	url := serverURL(t)
	db := openWithNotes(t, url, Options{})
	const sqlCommits = `SELECT count(*) FROM commits`
	before := number(t, db, sqlCommits)
	touch := func(tx *Tx) error { return tx.Do(`UPDATE notes SET n = 2`) }
	updateOptimistic(t, db, touch)
	wantNumber(t, db, before, sqlCommits)
	updateOptimistic(t, db, addNote)
	updateOptimistic(t, db, touch)
	wantNumber(t, db, before+2, sqlCommits)
}

func TestOptimisticTxWithoutAnswer(t *testing.T) {
	url := serverURL(t)
	p := pgtest.Proxy(t, url)
	db := openWithNotes(t, p.URL(), Options{})
	loseAnswer := func() {
		updateOptimistic(t, db, func(*Tx) error { return nil })
		p.CutWhen(func(toServer bool, data []byte) bool { return !toServer && bytes.Contains(data, []byte("COMMIT")) })
	}
	loseAnswer()
	updateOptimistic(t, db, addNote)
	wantNumber(t, db, 1, sqlNotes)

	loseAnswer()
	err := db.UpdateOptimistic(t.Context(), nil, func(tx *Tx) error {
		return tx.Later(`INSERT INTO notes VALUES (1) RETURNING n`, nil, func(func(...any) error) error { return nil })
	})
	wantSentence(t, err, ErrUnknownOutcome, "was lost")
	wantNumber(t, db, 2, sqlNotes)
}

// A change of the schema, or damage that another process has noted, stops the next optimistic transaction.
func TestOptimisticTxMeetsAnotherStanding(t *testing.T) {
	url := serverURL(t)
	db := openWithNotes(t, url, Options{Heartbeat: time.Hour})
	updateOptimistic(t, db, addNote)
	askServer(t, url, `UPDATE server_state SET damage = 'torn'`)
	wantSentence(t, db.AcceptOptimistic(t.Context(), nil, addNote), ErrDamaged, "torn")
	askServer(t, url, `UPDATE writer SET oldest = 1000, version = 1000`)
	for range 2 {
		wantSentence(t, db.UpdateOptimistic(t.Context(), nil, addNote), ErrOtherSchema, "1000")
	}
	if n := askServer(t, url, sqlNotes); n != "1" {
		t.Errorf("%s notes", n)
	}
}

// An optimistic view connects, keeps to one snapshot and heeds the schema's version, as any view does.
func TestOptimisticViewIsAView(t *testing.T) {
	url := serverURL(t)
	p := pgtest.Proxy(t, url)
	db := open(t, p.URL(), Options{Readers: 1})
	askServer(t, url, cellsTables+`; UPDATE cells SET n = 1`)
	var first, second int64
	read := func(tx *Tx) error {
		found, err := tx.Find(`SELECT n FROM cells WHERE id = 0`, nil, &first)
		if found {
			askServer(t, url, `UPDATE cells SET n = n + 1`)
			_, err = tx.Find(`SELECT n FROM cells WHERE id = $1`, []any{1}, &second)
		}
		return err
	}
	for _, before := range []func(){func() {}, func() { number(t, db, `SELECT 1`) }, p.Cut} {
		before()
		if err := db.ViewOptimistic(t.Context(), read); err != nil || first != second {
			t.Errorf("it saw %d and %d: %v", first, second, err)
		}
	}
	askServer(t, url, `UPDATE writer SET oldest = 1000, version = 1000`)
	wantSentence(t, db.ViewOptimistic(t.Context(), read), ErrOtherSchema, "1000")
}

// By its guesses alone, this loop would never end.
func TestOptimisticTxThatLoops(t *testing.T) {
	db := openWithNotes(t, serverURL(t), Options{})
	updateOptimistic(t, db, addNote)
	updateOptimistic(t, db, func(tx *Tx) error {
		for i := range 100_000 {
			if n, err := tx.Exec(`DELETE FROM notes WHERE n >= $1`, i); err != nil || n == 0 {
				return err
			}
		}
		t.Error("nothing has ended the loop")
		return nil
	})
	wantNumber(t, db, 0, sqlNotes)
}

// An optimistic transaction waits for a locked table once, and then as long as any write.
func TestOptimisticTxsMeetALockedTable(t *testing.T) {
	url := serverURL(t)
	p := pgtest.Proxy(t, url)
	db := openWithNotes(t, p.URL(), Options{BusyTimeout: time.Second, Heartbeat: time.Hour})
	holdOpen(t, url, `LOCK TABLE notes`)
	const lockNotAvailable = "55P03"
	var waits atomic.Int64
	p.CutWhen(func(toServer bool, data []byte) bool {
		if !toServer && bytes.Contains(data, []byte(lockNotAvailable)) {
			waits.Add(1)
		}
		return false
	})
	err := db.UpdateOptimistic(t.Context(), nil, addNote)
	if !errors.Is(err, ErrBusy) {
		t.Errorf("got %v, want ErrBusy", err)
	}
	if n := waits.Load(); n != 3 { // an ordinary write waits briefly for a row, and then longer for a table
		t.Errorf("%d waits for the lock timed out, want 3", n)
	}
}

// The server has the first half of a batch, and with it the lock. No timeout of its own ends that session.
func TestHalfSentOptimisticTxLosesTheLock(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	url := pgtest.Server(t).URL()
	p := pgtest.Proxy(t, url)
	stalled, other := openWithNotes(t, p.URL(), Options{}), open(t, url, Options{})
	updateOptimistic(t, other, addNote)
	p.SwallowWhen(func(toServer bool, data []byte) bool { return toServer && bytes.Contains(data, []byte("the end")) })
	done := make(chan error, 1)
	go func() {
		done <- stalled.UpdateOptimistic(t.Context(), nil, func(tx *Tx) error {
			return tx.Do(`INSERT INTO notes VALUES (length($1))`, strings.Repeat(".", 100_000)+"the end, the end")
		})
	}()
	testrun.Await(t, "the lock to be taken", func() bool {
		return askServer(t, url, `SELECT count(*) FROM pg_stat_activity WHERE backend_xid IS NOT NULL AND state = 'active' AND wait_event = 'ClientRead'
			AND query_start < now() - interval '50ms'`) == "1"
	})
	if err := other.UpdateOptimistic(t.Context(), nil, addNote); err != nil {
		t.Errorf("the other process: %v", err)
	}
	p.Cut()
	if err, n := <-done, askServer(t, url, sqlNotes); err != nil || n != "3" {
		t.Errorf("%s notes, want 3: %v", n, err)
	}
}
