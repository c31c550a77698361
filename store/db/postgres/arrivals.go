package postgres

import (
	"context"
	"time"
)

// Another client's ticket arrives without a sequence number, and no claim takes it so. The poll for other commits has the
// schema's function admit_tickets number it. That takes the write lock and commits within one round trip.
// It sends a ticket that fails by its own fault to review, so an error that it returns is no single ticket's.

const (
	hasArrivals = `EXISTS (SELECT 1 FROM arrivals WHERE seq = 0) AND has_table_privilege('arrivals', 'UPDATE')`
	sqlAdmit    = `SELECT admit_tickets()`

	// SQLFirstUnadmitted has the columns of SQLHeld, for the first arrival if that is not new and a process runs that
	// should have admitted it.
	SQLFirstUnadmitted = `SELECT 'ticket ' || ticket_id, place FROM (SELECT ticket_id, place FROM arrivals WHERE seq = 0 ORDER BY place LIMIT 1) AS first
	WHERE NOT EXISTS (SELECT 1 FROM outbox WHERE id = ticket_id AND created_at > now_ms() - 10000)
	AND EXISTS (SELECT 1 FROM heartbeats WHERE beat_at > now_ms() - 5000)`
)

// Admission is what one poll has admitted.
type Admission struct {
	Tickets int64
	Took    time.Duration
}

// admittedAtOnce is the limit in the schema's function number_arrivals.
const admittedAtOnce = 500

// Full reports whether more tickets are likely to wait.
func (a Admission) Full() bool { return a.Tickets >= admittedAtOnce }

// admit admits the first arrivals. After an error the next poll tries again.
func (w *Writer) admit(ctx context.Context) {
	began := time.Now()
	all, err := w.Send(ctx, Statement{Text: sqlAdmit}, Statement{Text: sqlNewest})
	switch fault := FaultOf(err); {
	case err == nil:
		w.newest, w.admitFails = all[1].number(0), false
		w.Admitted = Admission{all[0].number(0), time.Since(began)}
		if w.Admitted.Tickets > 0 { // the bell may have been silent
			w.announceWork()
		}
	case fault != Busy && fault != Lost && !w.admitFails:
		w.admitFails = true
		w.server.config.Log.Error("tickets that other programs have inserted can't be taken up, and wait: run `comanda doctor`", "error", err)
	}
}
