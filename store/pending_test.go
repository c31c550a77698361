package store

import (
	"testing"
	"time"

	"comanda/store/internal/doctor"
	"comanda/store/internal/outbox"
)

func TestPendingAtTargetIsNoBacklog(t *testing.T) {
	m := newMachine()
	db := open(t, migratedPath(t), m.Options())
	put(t, db, TicketIssueRefund, 1)
	sendRefund(t, db, "k", Accepted)
	wantAct(t, db, TicketAct{Do: ActDiscard}, "at_target")
	for _, c := range doctor.CheckTickets(t.Context(), db.doctorDB) {
		if c.Level != LevelOK || (c.Answer == "1") != (c.SQL == outbox.SQLAtTarget) {
			t.Errorf("%+v", c)
		}
	}
	for _, oldest := range []int64{0, 60_000} {
		m.Pass(time.Minute)
		if s, err := db.Stats(t.Context()); err != nil || s.AtTarget != 1 || s.OldestPendingMS != oldest {
			t.Errorf("%+v, %v; want an age of %d", s, err, oldest)
		}
		d, err := db.Metrics(t.Context())
		if err != nil || d.OldestPending[TicketIssueRefund] != oldest || d.Depths[1] != (Depth{EffectType: TicketIssueRefund, Status: PendingAtTarget, N: 1}) {
			t.Errorf("%+v, %v; want an age of %d", d, err, oldest)
		}
		put(t, db, TicketIssueRefund, 1)
	}
}
