package relay

import (
	"context"
	"errors"
	"testing"
	"time"

	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

func TestSignalDataIsCheckedOutsideTheWriteLock(t *testing.T) {
	db := openFile(t)
	r := newRunner(t, db, nil, addWorkflow(t, db), func(o *Options) {
		o.CheckSignal = func(_, _ string, data []byte) error {
			written := make(chan error, 1)
			go func() { written <- db.Update(context.Background(), func(*outbox.Tx) error { return nil }) }()
			select {
			case <-written:
			case <-time.After(30 * time.Second):
				t.Error("no write goes on during the check")
			}
			if counts(t, db).Processing > 0 {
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
	write(t, db, func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(signal("bad", `"one"`), signal("good", "1"))
		return err
	})
	planOnce(t, r, 0)
	bad, good := ticket(t, db, 1), ticket(t, db, 2)
	if bad.Status != outbox.StatusReview || good.Cause.Code != "signal_kept" {
		t.Errorf("the bad signal is %s, and the good one has the cause %s", bad.Status, good.Cause.Code)
	}
}
