package relay

import (
	"context"
	"errors"
	"testing"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

func TestSignalDataIsCheckedOutsideTheWriteLock(t *testing.T) {
	db := relaytest.OpenFile(t)
	r := newRunner(t, db, nil, addWorkflow(t, db), func(o *Options) {
		o.CheckSignal = func(_, _ string, data []byte) error {
			written := make(chan error, 1)
			go func() { written <- db.Update(context.Background(), func(*outbox.Tx) error { return nil }) }()
			select {
			case <-written:
			case <-time.After(30 * time.Second):
				t.Error("no write goes on during the check")
			}
			if relaytest.Counts(t, db).Processing > 0 {
				t.Error("a claim was committed, so another process could dispatch a later event first")
			}
			if string(data) != "1" {
				return errors.New("it is not a number")
			}
			return nil
		}
	})
	signal := func(key, data string) outbox.NewTicket {
		payload := `{"run":"flow:1","signal":"paid","data":` + data + `}`
		return outbox.NewTicket{AggregateID: "A", EffectType: form.TicketSignal, Key: key, Payload: payload}
	}
	relaytest.Write(t, db, func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(signal("bad", `"one"`), signal("good", "1"))
		return err
	})
	planOnce(t, r, 0)
	bad, good := relaytest.Ticket(t, db, 1), relaytest.Ticket(t, db, 2)
	if bad.Status != outbox.StatusReview || good.Cause.Code != "signal_kept" {
		t.Errorf("the bad signal is %s, and the good one has the cause %s", bad.Status, good.Cause.Code)
	}
}
