package store

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"comanda/store/outbox"
)

// perTicket reports what one ticket of n an iteration costs.
func perTicket(b *testing.B, n int) {
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*n), "ns/ticket")
	b.ReportMetric(0, "ns/op")
}

// The cost of a claim of 100, with few and with many done tickets.
func BenchmarkClaim100(b *testing.B) {
	for _, done := range []int{0, 100_000} {
		b.Run(fmt.Sprintf("done=%d", done), func(b *testing.B) {
			db := openNew(b)
			if done > 0 {
				fillDone(b, db, done)
			}
			put(b, db, outbox.TicketIssueRefund, 1000)
			for b.Loop() {
				c := claim(b, db, outbox.ClaimRequest{})
				if len(c.Tickets) != 100 {
					b.Fatalf("claimed %d", len(c.Tickets))
				}
				b.StopTimer()
				update(b, db, func(tx *outbox.Tx) error { _, err := tx.Release(c.Token, idsOf(c.Tickets)); return err })
				b.StartTimer()
			}
			perTicket(b, 100)
		})
	}
}

// The cost of settling 100 local effects in one transaction.
func BenchmarkSettle100(b *testing.B) {
	db := openNew(b)
	for b.Loop() {
		b.StopTimer()
		put(b, db, outbox.TicketIssueRefund, 100)
		c := claim(b, db, outbox.ClaimRequest{})
		b.StartTimer()
		for _, end := range settleAll(b, db, c, c.Tickets...) {
			if end != outbox.Done {
				b.Fatal(end)
			}
		}
	}
	perTicket(b, 100)
}

// The cost of an accepted event when 64 arrive at a time: look-ups, credit, event, order and ticket.
func BenchmarkAccept(b *testing.B) {
	const group = 64
	db := openNew(b)
	before, n := db.Commits(), 0
	for b.Loop() {
		var wg sync.WaitGroup
		for i := range group {
			wg.Go(func() {
				id := fmt.Sprintf("%d-%d", n, i)
				if err := db.Update(context.Background(), func(tx *outbox.Tx) error { return accept(tx, id) }); err != nil {
					b.Error(err)
				}
			})
		}
		wg.Wait()
		n++
	}
	perTicket(b, group)
	b.ReportMetric(float64(db.Commits()-before)/float64(n), "commits/group")
}
