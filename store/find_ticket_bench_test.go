package store

import (
	"fmt"
	"testing"

	"comanda/store/outbox"
)

const insertDeadMails = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d)
	INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, processed_at, seq)
	SELECT 'user-' || (i / 10), 'mail', '{}', 'mail:' || i, 'dead', 1, i FROM n`

// BenchmarkFindTicket finds tickets among 1,000,000, and the newest 20,000 for an act on all that match. With -short
// there are 30,000, which only shows that it runs.
func BenchmarkFindTicket(b *testing.B) {
	db, tickets := openNew(b), 1_000_000
	if testing.Short() {
		tickets = 30_000
	}
	if _, err := raw(b, db.Path()).ExecContext(b.Context(), fmt.Sprintf(insertDeadMails, tickets)); err != nil {
		b.Fatal(err)
	}
	measure := func(name string, want int, find func(tx *outbox.Tx, i int) (int, error)) {
		b.Run(name, func(b *testing.B) {
			i := 0
			for b.Loop() {
				i = (i + 7919) % (tickets/10 - 1)
				if got := view(b, db, func(tx *outbox.Tx) (int, error) { return find(tx, i+1) }); got != want {
					b.Fatalf("%d tickets, want %d", got, want)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/1000/float64(b.N), "ms")
			b.ReportMetric(0, "ns/op")
		})
	}
	measure("key", 1, func(tx *outbox.Tx, i int) (int, error) {
		found, err := tx.Tickets(outbox.TicketFilter{Key: fmt.Sprint("mail:", 10*i), Limit: 51, Brief: true})
		return len(found), err
	})
	measure("aggregate", 10, func(tx *outbox.Tx, i int) (int, error) {
		found, err := tx.Tickets(outbox.TicketFilter{AggregateID: fmt.Sprint("user-", i), Limit: 51, Brief: true})
		return len(found), err
	})
	measure("matches", 20_000, func(tx *outbox.Tx, _ int) (int, error) {
		found, err := tx.TicketTraces(outbox.TicketFilter{Status: outbox.StatusDead, EffectType: "mail", Limit: 20_000})
		return len(found), err
	})
}
