package store

import (
	"fmt"
	"testing"

	"comanda/store/db"
	"comanda/store/outbox"
)

// BenchmarkBeginEpoch times the transaction that puts 100,000 unfinished tickets in doubt. Run it with -benchtime 1x.
func BenchmarkBeginEpoch(b *testing.B) {
	db, err := Open(b.Context(), newPath(b), db.Options{})
	if err != nil {
		b.Fatal(err)
	}
	defer db.Close()
	write := func(fn func(*outbox.Tx) error) {
		if err := db.Update(b.Context(), fn); err != nil {
			b.Fatal(err)
		}
	}
	write(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "mail", URL: "https://mail.example"}}, "test")
		return err
	})
	for batch := range 100 {
		var tickets []outbox.NewTicket
		for i := range 1000 {
			key := fmt.Sprint("mail:", batch, "-", i)
			tickets = append(tickets, outbox.NewTicket{AggregateID: key, EffectType: "mail", Payload: "{}", Key: key})
		}
		write(func(tx *outbox.Tx) error {
			_, err := tx.InsertTickets(tickets...)
			return err
		})
	}
	var doubted int
	for b.Loop() {
		write(func(tx *outbox.Tx) (err error) {
			doubted, err = outbox.BeginEpoch(tx, outbox.ByRestore, 0, "test")
			return err
		})
	}
	b.ReportMetric(float64(doubted), "tickets")
}
