package centre

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// A box reports to its centre by one ticket at a time. The order index marks new and changed orders as due, so deciding and
// settling pay nothing. The ticket belongs to no order, so it holds up no receipt, no pruning and no forgetting.
const (
	reportSubject = "(centre)" // in the place of an order's id
	QuietReportMS = 10 * shop.MinuteMS
)

// Forwarding is how far a box has reported.
type Forwarding struct {
	On       bool  `json:"on"`
	Unsent   int64 `json:"unsent"`    // indexed orders that await a report; some may count twice
	UnderWay bool  `json:"under_way"` // the last report has no answer yet
	MadeAt   int64 `json:"last_report_at"`

	last, restored, past int64
	openKey              string
}

// SQLForwarding is the query of Tx.Forwarding.
const SQLForwarding = `SELECT last_report, made_at, open_key, restored, past, past + (SELECT count(*) FROM forward_due),
	EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = open_key AND +status IN ('pending', 'processing')) FROM forwarding WHERE id = 1`

// Forwarding reads the state of a box. It is zero without a centre.
func (tx *Tx) Forwarding() (f Forwarding, err error) {
	f.On, err = tx.sql.Find(SQLForwarding, nil, &f.last, &f.MadeAt, &f.openKey, &f.restored, &f.past, &f.Unsent, &f.UnderWay)
	return f, err
}

// reportDue is also true after a quiet while, so that the centre hears of a box without orders.
func (f Forwarding) reportDue(now int64) bool {
	return f.Unsent > 0 || max(now-f.MadeAt, f.MadeAt-now) >= QuietReportMS
}

// ReportsMade is the number of a box's last report.
func ReportsMade(f Forwarding) int64 { return f.last }

// ForwardStep is the result of Forward.
type ForwardStep struct {
	Forwarding
	QuietIn time.Duration // until a report without orders is due
	Anew    string        // why all orders are reported again, or ""
	Skipped []string      // orders that no centre would take, which only another client can have written
}

// Forward reads the answer to the last report, and puts the next on the rail if one is due. It begins with the whole past
// when the target Centre has become real, and ends when that is local. Several processes may call it.
func (db *DB) Forward(ctx context.Context) (s ForwardStep, err error) {
	var hasCentre, work bool
	read := func(tx *Tx) error {
		target, err := tx.Target(outbox.Centre)
		s = (ForwardStep{})
		if err == nil {
			s.Forwarding, err = tx.Forwarding()
		}
		hasCentre = target.Real()
		s.QuietIn = time.Duration(min(s.MadeAt-tx.Now(), 0)+QuietReportMS) * time.Millisecond
		work = hasCentre != s.On || (s.On && !s.UnderWay && (s.openKey != "" || s.reportDue(tx.Now())))
		return err
	}
	if err := db.View(ctx, read); err != nil || !work {
		return s, err
	}
	if err := db.Damage(); err != nil {
		return s, err
	}
	err = db.Update(ctx, func(tx *Tx) error {
		if err := read(tx); err != nil || !work {
			return err
		}
		if _, err := tx.sql.Seq(); err != nil {
			return err
		}
		if !hasCentre {
			s.On = false
			return tx.sql.ExecAll(sqlEndForwarding)
		}
		return tx.forward(&s)
	})
	return s, err
}

var sqlEndForwarding = []string{`DELETE FROM forwarding`, `DELETE FROM forward_due`}

const sqlKeepForwarding = `INSERT INTO forwarding (id, last_report, made_at, open_key, restored, past) VALUES (1, $1, $2, $3, $4, $5)
	ON CONFLICT (id) DO UPDATE SET last_report = $1, made_at = $2, open_key = $3, restored = $4, past = $5`

func (tx *Tx) forward(s *ForwardStep) (err error) {
	if s.openKey != "" {
		err = tx.readReportAnswer(s)
	}
	whole := !s.On || s.Anew != ""
	if whole && err == nil {
		_, err = tx.sql.Find(shop.SQLLastOrder, nil, &s.past)
	}
	s.On = true
	if err == nil && (whole || s.reportDue(tx.Now())) {
		err = tx.addReport(s)
	}
	if err == nil {
		_, err = tx.sql.Exec(sqlKeepForwarding, s.last, s.MadeAt, s.openKey, s.restored, s.past)
	}
	return err
}

// readReportAnswer tells by the centre's numbers whether either end has lost data. That needs no clock and no epoch, so it
// holds for a backup that is restored twice.
func (tx *Tx) readReportAnswer(s *ForwardStep) error {
	var sent outbox.Outgoing
	t, found, err := outbox.TicketByKey(tx.outboxTx, s.openKey)
	if found {
		sent, err = tx.Outgoing(t.ID, outbox.Centre)
	}
	if err != nil {
		return err
	}
	var a ReportAnswer
	_, _ = fmt.Sscan(sent.Receipt, &a.Outcome, &a.Last) // a ticket that was ended by hand has none
	s.openKey = ""
	switch a.Outcome {
	case reportRecorded:
	case reportAfterGap:
		s.Anew = "the centre lacks earlier reports"
	case reportBehind:
		s.last, s.restored = a.Last, a.Last
		s.Anew = "the centre has reports that this file does not know: it was restored, or a copy of it runs too"
	default:
		s.Anew = "a report has ended without the centre's answer"
	}
	return tx.dropReports(t.ID)
}

// By outbox_order_id.
const sqlEndedReports = `SELECT id FROM outbox WHERE aggregate_id = '` + reportSubject + `' AND +effect_type = '` + outbox.Centre + `'
	AND (+status IN ('dead', 'review', 'discarded') OR +status = 'done' AND id <> $1)`

var sqlDropReport = []string{outbox.SQLUnledger, `DELETE FROM attempts WHERE ticket_id = $1`, `DELETE FROM retired_keys WHERE ticket_id = $1`}

// dropReports deletes the ended reports, but for the last if it is done. Their keys never come again, so need no ledger.
func (tx *Tx) dropReports(last int64) error {
	ended, err := db.Collect(tx.sql, sqlEndedReports, []any{last}, db.ScanID)
	for i := 0; i < len(ended) && err == nil; i++ {
		err = tx.sql.ExecAll(slices.Concat(sqlDropReport, shop.SQLPruneTicket), ended[i])
	}
	return err
}

func (tx *Tx) addReport(s *ForwardStep) (err error) {
	r := BoxReport{Number: s.last + 1, Restored: s.restored}
	if r.Shop, err = tx.Shop(); err != nil {
		return err
	}
	if r.Orders, err = tx.takeUnsent(s); err != nil {
		return err
	}
	r.Unsent = s.Unsent
	payload, err := json.Marshal(r)
	if err != nil {
		return err
	}
	s.last, s.MadeAt, s.UnderWay, s.openKey = r.Number, tx.Now(), true, outbox.Key(outbox.Centre, fmt.Sprint(r.Number), rand.Text())
	_, err = outbox.InsertFirstTickets(tx.outboxTx, []outbox.NewTicket{{AggregateID: reportSubject, EffectType: outbox.Centre, Payload: string(payload), Key: s.openKey}})
	return err
}

const sqlForwardPast = `UPDATE forwarding SET past = (` + shop.SQLLastOrder + `) WHERE id = 1`

// ForwardPast has all orders reported again.
func (tx *Tx) ForwardPast(who string) error {
	n, err := tx.sql.Exec(sqlForwardPast)
	if err != nil {
		return err
	}
	if n == 0 {
		return errors.New("this comanda reports to no centre: give it a table [centre] and start it, as `comanda help centre` says")
	}
	return tx.Log(who, "past forwarded", outbox.Centre, "")
}
