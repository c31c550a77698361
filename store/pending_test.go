package store

import (
	"testing"
	"time"

	"comanda/store/doctor"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/views"
)

func TestPendingAtTargetIsNoBacklog(t *testing.T) {
	m := newMachine()
	db := open(t, migratedPath(t), m.Options())
	put(t, db, outbox.TicketIssueRefund, 1)
	sendRefund(t, db, "k", outbox.Accepted)
	wantAct(t, db, operator.TicketAction{Do: outbox.ActDiscard}, "at_target")
	for _, c := range doctor.CheckTickets(t.Context(), db.Doctor) {
		if c.Level != doctor.LevelOK || (c.Answer == "1") != (c.SQL == outbox.SQLAtTarget) {
			t.Errorf("%+v", c)
		}
	}
	for _, oldest := range []int64{0, 60_000} {
		m.Pass(time.Minute)
		if s, err := db.Views.Stats(t.Context()); err != nil || s.AtTarget != 1 || s.OldestPendingMS != oldest {
			t.Errorf("%+v, %v; want an age of %d", s, err, oldest)
		}
		d, err := db.Views.Metrics(t.Context())
		if err != nil || d.OldestPending[outbox.TicketIssueRefund] != oldest || d.Depths[1] != (views.Depth{EffectType: outbox.TicketIssueRefund, Status: outbox.PendingAtTarget, N: 1}) {
			t.Errorf("%+v, %v; want an age of %d", d, err, oldest)
		}
		put(t, db, outbox.TicketIssueRefund, 1)
	}
}
