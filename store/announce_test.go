package store

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// An idle process polls once a second, so every act that may make a ticket due must notify it.
func TestActsNotifyOtherProcesses(t *testing.T) {
	pgtest.Long(t)
	url := pgtest.URL(t)
	asCommand := func(act func(*outbox.Tx) error) {
		t.Helper()
		db, err := Open(t.Context(), url, db.Options{Readers: 1, Synchronous: "OFF"})
		noError(t, err)
		noError(t, db.Update(t.Context(), act))
		noError(t, db.Close())
	}
	asCommand(func(*outbox.Tx) error { return nil })
	listener, err := pgx.Connect(t.Context(), url)
	noError(t, err)
	defer listener.Close(context.Background())
	_, err = listener.Exec(t.Context(), `DO $$ BEGIN EXECUTE 'LISTEN comanda_' || 'outbox'::regclass::oid; END $$`)
	noError(t, err)

	var ticket outbox.Ticket
	onTicket := func(do string) func(*outbox.Tx) error {
		return func(tx *outbox.Tx) error {
			_, err := shop.Operator(tx).Act(ticket.ID, operator.TicketAction{Do: do, Who: "ana", Reason: "a test"})
			return err
		}
	}
	for _, c := range []struct {
		name, before string
		act          func(*outbox.Tx) error
	}{
		{name: "a new ticket", act: func(tx *outbox.Tx) (err error) {
			ticket, _, err = shop.Operator(tx).AddTicket(outbox.NewTicket{AggregateID: "A", EffectType: "mail", Payload: "{}", Key: "mail:A"}, "ana")
			return err
		}},
		{name: "a retry", before: `UPDATE outbox SET status = 'dead', processed_at = now_ms()`, act: onTicket(outbox.ActRetry)},
		{name: "a discard", before: `UPDATE outbox SET status = 'dead', processed_at = now_ms()`, act: onTicket(outbox.ActDiscard)},
		{name: "a resumed relay", before: `UPDATE relay_state SET paused = 1`, act: func(tx *outbox.Tx) error { return tx.Pause(false, "ana") }},
		{name: "a paused target", before: `INSERT INTO targets (name) VALUES ('mail')`, act: func(tx *outbox.Tx) error { return tx.PauseTarget("mail", "ana", "a test") }},
		{name: "a resumed target", act: func(tx *outbox.Tx) error { return tx.ResumeTarget("mail", "ana") }},
		{name: "an order", act: func(tx *outbox.Tx) error { return decideOnce(tx, "1") }},
	} {
		_, err := listener.Exec(t.Context(), c.before)
		noError(t, err)
		asCommand(c.act)
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		_, err = listener.WaitForNotification(ctx)
		cancel()
		if err != nil {
			t.Fatalf("%s notifies nobody: %v", c.name, err)
		}
	}
}
