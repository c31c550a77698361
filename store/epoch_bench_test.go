package store

import (
	"fmt"
	"testing"

	"comanda/store/internal/outbox"
)

// BenchmarkBeginEpoch times the transaction that puts 100,000 unfinished tickets in doubt. Run it with -benchtime 1x.
func BenchmarkBeginEpoch(b *testing.B) {
	db, err := Open(b.Context(), newPath(b), Options{})
	if err != nil {
		b.Fatal(err)
	}
	defer db.Close()
	write := func(fn func(*Tx) error) {
		if err := db.Update(b.Context(), fn); err != nil {
			b.Fatal(err)
		}
	}
	write(func(tx *Tx) error {
		_, err := tx.MakeReal([]TargetAddress{{Name: "mail", URL: "https://mail.example"}}, "test")
		return err
	})
	for batch := range 100 {
		var tickets []NewTicket
		for i := range 1000 {
			key := fmt.Sprint("mail:", batch, "-", i)
			tickets = append(tickets, NewTicket{OrderID: key, EffectType: "mail", Payload: "{}", Key: key})
		}
		write(func(tx *Tx) error {
			_, err := tx.InsertTickets(tickets...)
			return err
		})
	}
	var doubted int
	for b.Loop() {
		write(func(tx *Tx) (err error) {
			doubted, err = outbox.BeginEpoch(tx.outboxTx, outbox.ByRestore, 0, "test")
			return err
		})
	}
	b.ReportMetric(float64(doubted), "tickets")
}
