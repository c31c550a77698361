package store

import (
	"errors"
	"strconv"
	"sync"
	"testing"

	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// inOneGroup has n orders share a commit, and returns their errors.
func inOneGroup(t *testing.T, db *DB, n int, id func(int) string, decide func(tx *outbox.Tx, id string) error) []error {
	var all sync.WaitGroup
	errs := make([]error, n)
	db.BetweenWrites(func() {
		for i := range n {
			all.Go(func() {
				errs[i] = db.AcceptOptimistic(t.Context(), []string{id(i)}, func(tx *outbox.Tx) error { return decide(tx, id(i)) })
			})
		}
		testrun.Await(t, "the queue", func() bool { return db.Queued() == n })
	})
	all.Wait()
	return errs
}

func decideOnce(tx *outbox.Tx, id string) error {
	if known, err := shop.In(tx).Known("E"+id, id); known || err != nil {
		return err
	}
	_, err := shop.In(tx).Record(shop.Decision{
		Event:   shop.Event{EventID: "E" + id, OrderID: id, Body: shop.Text("{}"), Digest: []byte{}, Outcome: "decided"},
		Order:   &shop.Order{OrderID: id, EventID: "E" + id, Amount: "1.00", Currency: "MXN", Decision: "refund"},
		Tickets: []outbox.NewTicket{{AggregateID: id, EffectType: outbox.TicketIssueRefund, Payload: "{}", Key: outbox.Key(outbox.LedgerRefund, id)}},
	})
	return err
}

func TestOrdersInStep(t *testing.T) {
	database, _ := openOnServer(t)
	t.Run("copies wait for the next commit", func(t *testing.T) {
		commits := database.Commits()
		noError(t, errors.Join(inOneGroup(t, database, 40, func(i int) string { return strconv.Itoa(i % 20) }, decideOnce)...))
		if c := database.OptimisticCounts(); database.Commits() != commits+1 || c != (db.OptimisticCounts{Committed: 40}) {
			t.Errorf("%d commits, %+v", database.Commits()-commits, c)
		}
		wantNumber(t, database, 60, `SELECT count(*) FROM (SELECT seq FROM events UNION SELECT seq FROM orders UNION SELECT seq FROM outbox) AS taken`)
		wantNumber(t, database, 0, `SELECT count(*) FROM orders AS a, orders AS b WHERE a.rowid < b.rowid AND a.seq > b.seq`)
	})
	t.Run("no update is lost, even without a key", func(t *testing.T) {
		noError(t, errors.Join(inOneGroup(t, database, 10, strconv.Itoa, func(tx *outbox.Tx, _ string) error {
			var n int64
			_, _ = findIn(tx, `SELECT touched FROM relay_state WHERE id = $1`, []any{1}, &n)
			_, err := execIn(tx, `UPDATE relay_state SET touched = $1`, n+1)
			return err
		})...))
		wantNumber(t, database, 10, `SELECT touched FROM relay_state`)
	})
	t.Run("a failing order fails alone", func(t *testing.T) {
		ids := []string{"a", "", "b", "panic", "c"}
		for i, err := range inOneGroup(t, database, len(ids), func(i int) string { return ids[i] }, func(tx *outbox.Tx, id string) error {
			if err := decideOnce(tx, id); id != "panic" {
				return err
			}
			panic(id)
		}) {
			if (err != nil) != (i%2 == 1) {
				t.Errorf("%q: %v", ids[i], err)
			}
		}
		wantNumber(t, database, 23, `SELECT count(*) FROM outbox`)
	})
}

// Each order gets its own count of new rows, also when one of them meets a key or loses its row to a trigger.
func TestInsertsInStep(t *testing.T) {
	db, url := openOnServer(t)
	filetest.Exec(t, raw(t, url), `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('o', 'test', '', 'taken3')`)
	filetest.Exec(t, raw(t, url), `CREATE FUNCTION drop_it() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
		CREATE TRIGGER drop_it BEFORE INSERT ON outbox FOR EACH ROW WHEN (NEW.idempotency_key = 'dropped3') EXECUTE FUNCTION drop_it()`)
	for _, name := range []string{"new", "taken", "dropped"} {
		added := map[string]int{}
		noError(t, errors.Join(inOneGroup(t, db, 20, func(i int) string { return name + strconv.Itoa(i) }, func(tx *outbox.Tx, id string) (err error) {
			added[id], err = outbox.InsertFirstTickets(tx, []outbox.NewTicket{{AggregateID: id, EffectType: "test", Payload: name, Key: id}, {AggregateID: id, EffectType: "test", Payload: name, Key: id + "+"}})
			return err
		})...))
		for id, n := range added {
			if want := map[bool]int{true: 1, false: 2}[id == "taken3" || id == "dropped3"]; n != want {
				t.Errorf("%s counts %d tickets, want %d", id, n, want)
			}
		}
	}
	wantNumber(t, db, 118, `SELECT count(*) FROM outbox WHERE rtrim(idempotency_key, '+') = aggregate_id`)
	wantNumber(t, db, 2, `SELECT count(DISTINCT xmin::text || ' ' || cmin::text) FROM outbox WHERE payload = 'new'`) // statements
}

// An order that shares its batch with a relay's look at the empty rail does not have that batch refused.
func TestPassIsNotOvertaken(t *testing.T) {
	database, _ := openOnServer(t)
	pass := func(tx *outbox.Tx) error { _, err := tx.PassIfEmpty("relay"); return err }
	update(t, database, pass) // the first one notes the clock
	noError(t, errors.Join(inOneGroup(t, database, 20, strconv.Itoa, func(tx *outbox.Tx, id string) error {
		if id[len(id)-1]%2 == 0 {
			return decideOnce(tx, id)
		}
		return pass(tx)
	})...))
	if c := database.OptimisticCounts(); c != (db.OptimisticCounts{Committed: 20}) {
		t.Errorf("%+v", c)
	}
}
