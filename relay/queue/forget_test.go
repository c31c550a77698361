package queue_test

import (
	"bytes"
	"context"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"comanda/relay/queue"
)

func TestForgetErasesTransactionalResults(t *testing.T) {
	type Person struct {
		Customer string `json:"customer_id"`
		Street   string `json:"street"`
	}
	results := map[string]Person{
		"by-payload": {Street: "Secret Street 1"},
		"by-result":  {Customer: "buyer-1", Street: "Secret Street 2"},
		"other":      {Customer: "buyer-2", Street: "Other Street"},
	}
	var calls atomic.Int32
	label := queue.NewTxEffect("label", func(_ context.Context, _ *sql.Tx, t queue.Ticket[Person]) (Person, error) {
		calls.Add(1)
		if t.Key == "rejected" {
			return Person{}, fmt.Errorf("%w: there is no Secret Street 3", queue.ErrPermanent)
		}
		return results[t.Key], nil
	}, nil)
	database := filepath.Join(t.TempDir(), "comanda.db")
	q := start(t, database, label)
	byPayload := queue.Ticket[Person]{Key: "by-payload", Payload: Person{Customer: "buyer-1"}}
	for _, ticket := range []queue.Ticket[Person]{byPayload, {Key: "by-result"}, {Key: "other"}} {
		must(label.Add(t.Context(), q, nil, ticket))
		awaitState(t, q, ticket.Key, "done")
	}
	must(label.Add(t.Context(), q, nil, queue.Ticket[Person]{Key: "rejected", Payload: byPayload.Payload}))
	awaitState(t, q, "rejected", "dead")
	noError(t, q.Discard(t.Context(), "rejected", queue.Act{Reason: "no address"}))
	must(q.SQLite().Exec(`INSERT INTO comanda_tx_results
		VALUES ('pruned', '', 0, 0, '{"customer_id":"buyer-1","street":"Secret Street 4"}', NULL)`))
	noError(t, q.Close())

	wantText(t, command(t, database, "forget", "buyer-1", "--yes"), "comanda_outbox and comanda_tx_results")
	if bytes.Contains(must(os.ReadFile(database)), []byte("Secret Street")) {
		t.Error("the file still has the customer's street")
	}
	wantText(t, rows(t, database, `SELECT idempotency_key, coalesce(result, rejection) FROM comanda_tx_results ORDER BY 1`),
		`[[by-payload null] [by-result null] [other {"customer_id":"buyer-2","street":"Other Street"}] [pruned null] [rejected its reason`)

	file := must(sql.Open("sqlite", database))
	must(file.Exec(`INSERT INTO comanda_tx_results VALUES ('by-address', '', 0, 0, '{"to":"Ana@Shop.example"}', NULL)`))
	noError(t, file.Close())
	command(t, database, "forget", "ana@shop.example", "--yes")
	wantText(t, rows(t, database, `SELECT result FROM comanda_tx_results WHERE idempotency_key = 'by-address'`), `[[null]]`)

	// Only the forgotten row can tell a new queue that the effect has happened.
	forgotten := must(sql.Open("sqlite", database+"?_busy_timeout=60000"))
	t.Cleanup(func() { noError(t, forgotten.Close()) })
	q = open(t, queue.Config{Database: filepath.Join(t.TempDir(), "new.db"), AppDB: forgotten, Tasks: []queue.Task{label}})
	q.Start()
	must(label.Add(t.Context(), q, nil, byPayload))
	awaitState(t, q, byPayload.Key, "done")
	if calls.Load() != 4 {
		t.Errorf("%d calls, want 4", calls.Load())
	}
}
