package store

import (
	"database/sql"
	"fmt"
	"slices"
	"testing"

	"comanda/schema"
	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/shop"
)

func addDelivery(t *testing.T, client *sql.DB, id int64, source, state string) {
	t.Helper()
	_, err := client.Exec(`INSERT INTO deliveries (id, source, digest, came_by, received_at) VALUES ($1, $2, $3, 'webhook', 1)`,
		id, source, fmt.Appendf(nil, "%032d", id))
	noError(t, err)
	if state == shop.DeliveryWaiting {
		return
	}
	_, err = client.Exec(`UPDATE deliveries SET state = $2, settled_at = 1 WHERE id = $1`, id, state)
	noError(t, err)
}

func wantDeliveryCounts(t *testing.T, db *DB, want string) {
	t.Helper()
	if got := fmt.Sprint(view(t, db, func(tx *outbox.Tx) ([]shop.DeliveryCount, error) { return shop.In(tx).DeliveryCounts() })); got != want {
		t.Errorf("the counts are %s, want %s", got, want)
	}
}

// The counts begin with the deliveries of an older database, and follow every change of state.
func TestDeliveryCountsFollowTheRows(t *testing.T) {
	testrun.Slow(t, "migrates an empty database")
	path := outboxtest.EmptyPath(t)
	all := steps(t)
	mustMigrate(t, path, all[:slices.IndexFunc(all, func(s schema.Step) bool { return s.Version == 62 })])
	client := raw(t, path)
	addDelivery(t, client, 1, "a", "aside")
	addDelivery(t, client, 2, "a", "aside")
	addDelivery(t, client, 3, "a", "waiting")
	noError(t, client.Close())

	db := open(t, path, db.Options{})
	client = raw(t, path)
	addDelivery(t, client, 4, "b", "waiting")
	addDelivery(t, client, 5, "c", "skipped")
	wantDeliveryCounts(t, db, "[{a aside 2 2} {a waiting 1 3} {b waiting 1 4} {c skipped 1 5}]")
	mustExec(t, client, `UPDATE deliveries SET state = 'waiting', settled_at = NULL WHERE id = 2`)
	mustExec(t, client, `UPDATE deliveries SET state = 'decided', settled_at = 1 WHERE id = 4`)
	mustExec(t, client, `DELETE FROM deliveries WHERE id = 5`)
	wantDeliveryCounts(t, db, "[{a aside 1 1} {a waiting 2 3} {b decided 1 4}]")
}

// A list of one source, or of one state, has the newest deliveries of all its parts.
func TestDeliveriesOfASourceOrAState(t *testing.T) {
	t.Parallel()
	db := openNew(t)
	client := raw(t, db.Path())
	for id := range int64(12) {
		addDelivery(t, client, id+1, []string{"a", "b"}[id%2], []string{"waiting", "decided", "closed"}[id%3])
	}
	for filter, want := range map[[2]string][]int64{{"a", ""}: {9, 7, 5}, {"", "waiting"}: {10, 7, 4}, {"b", "closed"}: {6}, {"c", ""}: nil} {
		var got []int64
		for _, d := range view(t, db, func(tx *outbox.Tx) ([]shop.Delivery, error) {
			return shop.In(tx).Deliveries(filter[0], filter[1], 11, 3)
		}) {
			got = append(got, d.ID)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q lists %v, want %v", filter, got, want)
		}
	}
}
