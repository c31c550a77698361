package outbox_test

import (
	"testing"
	"time"

	"comanda/store/outbox"
)

// A refund that has waited is still no local ticket, whichever way it became due.
func TestDelayedTicketStaysInItsScope(t *testing.T) {
	db := openNew(t)
	markRefund(t, db)
	put(t, db, outbox.TicketIssueRefund, 2)
	put(t, db, outbox.TicketInventorySync, 1)
	mustExec(t, raw(t, db.Path()), `UPDATE outbox SET due_at = CASE id WHEN 1 THEN 1 ELSE 9e15 END WHERE id < 3`)
	wantIDs(t, "simulated", claim(t, db, outbox.ClaimRequest{TargetOf: targetOf}).Tickets, 3)
}

func TestOutlookNamesTheSoonestOfItsScope(t *testing.T) {
	m := newMachine()
	db := open(t, migratedPath(t), m.Options())
	markRefund(t, db)
	for _, kind := range []string{outbox.TicketIssueRefund, "b", "a", "c"} {
		put(t, db, kind, 1)
	}
	mustExec(t, raw(t, db.Path()), `UPDATE outbox SET due_at = $1 + 1000 * id`, m.Wall.UnixMilli())
	update(t, db, func(tx *outbox.Tx) error {
		o, err := tx.Outlook(outbox.LocalEffects(), targetOf)
		if o.Due || o.NextIn != 2*time.Second {
			t.Errorf("%+v, want the next in 2 s", o)
		}
		return err
	})
}

// Rows of a ticket and its target, and the fact that Past must read from them.
func TestPastOfRows(t *testing.T) {
	row := func(kind, outcome string) string {
		return `INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, seq, detail, kind, outcome) VALUES (1, 't', 1, 1, 5, 'why', '` + kind + `', '` + outcome + `');`
	}
	const admitted = `UPDATE targets SET admitted_seq = 9;`
	alone, together := func(p outbox.Past) bool { return p.RefusedAlone }, func(p outbox.Past) bool { return !p.RefusedAlone }
	_, db, c, _ := sending(t)
	client := raw(t, db.Path())
	for _, one := range []struct {
		name, rows string
		holds      func(outbox.Past) bool
	}{
		{"a success that failed later", row("send", "done") + `UPDATE attempts SET closed_seq = 6`, func(p outbox.Past) bool { return !p.InLedger }},
		{"another address was proven", `UPDATE targets SET proven_url = 'https://old.example'`, func(p outbox.Past) bool { return !p.Proven }},
		{"a look-up stores no answer", row("lookup", "unclear"), func(p outbox.Past) bool { return !p.MayBeStored }},
		{"a doubt outlasts a later send", row("send", "unclear") + row("send", "unknown"), func(p outbox.Past) bool { return p.Doubtful == "why" }},
		{"refused, and another taken", row("send", "denied") + row("claim", "interrupted") + admitted, alone},
		{"refused, and none taken", row("send", "denied"), together},
		{"not refused", row("send", "not sent") + admitted, together},
		{"paused again", row("send", "denied") + admitted + `UPDATE targets SET paused = 'answer', paused_at = 1`, alone},
	} {
		mustExec(t, client, `DELETE FROM attempts; UPDATE targets SET admitted_seq = 0;`+one.rows)
		update(t, db, func(tx *outbox.Tx) error {
			p, err := tx.Past(c.Tickets[0], outbox.LedgerRefund, gate)
			if !one.holds(p) {
				t.Errorf("%s: %+v", one.name, p)
			}
			return err
		})
	}
}

// The wait for a pending effect counts from the first answer. If each look-up began it anew, no person would be asked.
func TestAcceptedKeepsItsFirstTime(t *testing.T) {
	m, db, _, b := sending(t)
	begin(t, db, b)
	first := m.Wall.UnixMilli()
	for range 2 {
		update(t, db, func(tx *outbox.Tx) error { return tx.Accepted(b.Ticket) })
		m.Pass(time.Hour)
	}
	wantNumber(t, db, first, `SELECT accepted_at FROM outbox`)
}

// A gateway is halted with its family.
func TestHaltOfAGateway(t *testing.T) {
	operator, up := "operator", outbox.RealAt(gate)
	for _, c := range []struct {
		family, gateway outbox.Target
		want            outbox.Halt
	}{{up, up, outbox.NotHalted}, {outbox.Target{}, up, outbox.HaltNotReal}, {up, outbox.Target{Address: gate}, outbox.HaltNotReal}, {outbox.Target{Mode: "real", Paused: &operator}, up, outbox.HaltPaused}} {
		if got, _ := outbox.HaltOf(outbox.RealTarget("refund.a", gate), map[string]outbox.Target{"refund": c.family, "refund.a": c.gateway}, 1); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
