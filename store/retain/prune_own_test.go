package retain

import (
	"database/sql"
	"strings"
	"testing"
	"time"

	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/prune"
	"comanda/store/shop"
	"comanda/store/views"
)

const day = 24 * time.Hour

var usualDays = prune.Retention{Nightly: true, BodiesDays: 30, TicketsDays: 400}

// application is an outbox without orders, on a clock of its own.
type application struct {
	*testing.T
	*outboxtest.Machine
	db     *DB
	path   string
	client *sql.DB
}

func newApplication(t *testing.T, effects ...outbox.TargetAddress) *application {
	return applicationAt(t, migratedPath(t), effects...)
}

func applicationAt(t *testing.T, path string, effects ...outbox.TargetAddress) *application {
	a := &application{T: t, Machine: outboxtest.NewMachine(), path: path}
	a.db = open(t, a.path, a.Options())
	a.client = layer.Client(t, a.path)
	a.start(effects...)
	return a
}

func (a *application) start(effects ...outbox.TargetAddress) {
	a.update(func(tx *Tx) error { _, err := tx.MakeReal(effects, "test"); return err })
}

func (a *application) update(fn func(*Tx) error) { a.Helper(); outboxtest.Update(a.T, a.db, fn) }

func (a *application) want(n int64, from string) {
	a.Helper()
	outboxtest.WantNumber(a.T, a.db, n, `SELECT count(*) FROM `+from)
}

// sent adds a ticket as the API does, with a frozen letter and an attempt, and leaves it in a state. Its key begins with its effect.
func (a *application) sent(key, status string) (id int64) {
	a.Helper()
	effect, _, _ := strings.Cut(key, ":")
	a.update(func(tx *Tx) error {
		t, _, err := shop.Operator(tx.outboxTx).AddTicket(outbox.NewTicket{AggregateID: "user of " + key, EffectType: effect, Key: key, Payload: `{"to":"ana"}`}, "api")
		if err != nil {
			return err
		}
		id = t.ID
		if _, err := tx.sql.Exec(`UPDATE outbox SET wire_key = 'k', wire_body = $2, wire_head = '{"method":"POST"}' WHERE id = $1`, id, []byte("ana")); err != nil {
			return err
		}
		outcome := "unknown"
		if status == outbox.StatusDone {
			outcome = "done"
		}
		_, err = tx.sql.Exec(`INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, outcome, kind, target) VALUES ($1, 't', 1, 1, $2, 'send', $3)`, id, outcome, effect)
		if err != nil {
			return err
		}
		switch status {
		case outbox.StatusDone:
			_, err = tx.Remember(id, effect, "remote")
		case outbox.StatusDead, outbox.StatusDiscarded:
			_, err = tx.sql.Exec(`UPDATE outbox SET status = $2, processed_at = $3 WHERE id = $1`, id, status, tx.Now())
		case outbox.StatusProcessing:
			_, err = tx.sql.Exec(`UPDATE outbox SET status = $2, claim_token = 't', lease_holder = 'h', lease_ms = 1000 WHERE id = $1`, id, status)
		default:
			_, err = tx.sql.Exec(`UPDATE outbox SET status = $2 WHERE id = $1`, id, status)
		}
		return err
	})
	return id
}

func noSeal(views.Story) ([]byte, string) { return make([]byte, 32), "" }

func (a *application) prune(p Pruning, bodies, attempts, tickets int) {
	a.Helper()
	p.Seal = noSeal
	r, err := a.db.Prune(a.Context(), p)
	noError(a, err)
	if r.Bodies != bodies || r.Attempts != attempts || r.Tickets != tickets {
		a.Errorf("pruned %s, want bodies %d, attempts %d, tickets %d", r, bodies, attempts, tickets)
	}
}

func TestOwnTicketsGoByTheirEnd(t *testing.T) {
	a := newApplication(t)
	usual := Pruning{Retention: usualDays}
	for _, status := range []string{"pending", "processing", "review", "dead", "done", "discarded"} {
		a.sent("mail:"+status, status)
	}
	late := a.sent("mail:late", "pending")
	happened := a.sent("mail:happened after all", "discarded")
	a.update(func(tx *Tx) error { _, err := tx.Remember(happened, "mail", "remote"); return err })
	a.update(func(tx *Tx) error {
		return tx.LogAct(outbox.OperatorAction{Who: "olga", Code: outbox.LogDiscarded, Subject: "ticket 6", Detail: "ana has left"})
	})

	a.Pass(29 * day)
	a.update(func(tx *Tx) error { _, err := tx.Remember(late, "mail", "remote"); return err })
	a.prune(usual, 0, 0, 0)
	a.Pass(2 * day)
	a.prune(Pruning{Retention: usualDays, DryRun: true}, 2, 2, 0)
	a.prune(usual, 2, 2, 0)
	a.prune(usual, 0, 0, 0)
	a.want(8, `outbox WHERE payload <> ''`)
	a.want(6, `outbox WHERE wire_body IS NOT NULL`)

	a.Pass(370 * day)
	a.prune(usual, 1, 1, 2)
	a.want(0, `outbox WHERE idempotency_key IN ('mail:done', 'mail:discarded')`)
	a.want(5, `attempts`)
	a.want(6, `operator_log WHERE action = 'ticket added'`)
	a.want(1, `operator_log WHERE who = 'olga' AND detail = '(forgotten)'`)
	a.want(1, `ledger WHERE effect_key = 'mail:done'`)
	a.want(0, `ledger WHERE effect_key = 'mail:discarded'`)
	a.want(2, `ticket_counts WHERE status IN ('done', 'discarded') AND n = 1`)
	_, err := a.client.Exec(`DELETE FROM operator_log WHERE subject = 'ticket 1'`)
	outboxtest.WantError(t, err, "append-only")
	_, err = a.client.Exec(`DELETE FROM operator_log WHERE who = 'olga'`)
	outboxtest.WantError(t, err, "append-only")
}

func TestKeepOfAnEffect(t *testing.T) {
	a := newApplication(t, outbox.TargetAddress{Name: "short", Keep: 2 * day}, outbox.TargetAddress{Name: "long", Keep: 500 * day},
		outbox.TargetAddress{Name: "asked", Keep: 2 * day, LookedUp: true}, outbox.TargetAddress{Name: "once", Keep: time.Hour})
	for _, key := range []string{"short:1", "long:1", "asked:1", "asked:2", "once:1"} {
		a.sent(key, "done")
	}
	a.start(outbox.TargetAddress{Name: "once"})
	a.update(func(tx *Tx) error { return prune.In(tx.outboxTx).SetRetention(prune.Retention{}, "test") })
	night := func() {
		_, err := a.db.PruneNightly(t.Context(), noSeal)
		noError(t, err)
	}
	a.Pass(day)
	night()
	a.want(5, `attempts`)
	a.Pass(day + time.Minute)
	night()
	a.want(3, `attempts`)
	a.want(3, `outbox WHERE idempotency_key IN ('long:1', 'asked:2', 'once:1')`)

	a.prune(Pruning{}, 2, 2, 1)
	a.want(2, `outbox WHERE idempotency_key IN ('long:1', 'asked:2')`)

	a.Pass(600 * day) // it may be a clock that has jumped
	a.prune(Pruning{Retention: usualDays}, 0, 0, 0)
	a.prune(Pruning{Retention: usualDays, TrustClock: true}, 0, 0, 1)
}

const repeat = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, not_before) VALUES ('user', 'mail', '{}', $1, $2)`

func TestPrunedKeyAddsNoTicket(t *testing.T) {
	a := newApplication(t, outbox.TargetAddress{Name: "mail", Ordered: true})
	a.sent("mail:done", "done")
	last := a.sent("mail:discarded", "discarded")
	a.prune(Pruning{}, 2, 2, 2)
	for _, status := range []string{"done", "discarded"} {
		key := "mail:" + status
		for _, text := range []string{repeat, repeat + ` ON CONFLICT (idempotency_key) DO NOTHING`} {
			for _, notBefore := range []int64{0, a.Wall.Add(day).UnixMilli()} {
				_, err := a.client.Exec(text, key, notBefore)
				noError(t, err)
			}
		}
		a.update(func(tx *Tx) error {
			n := outbox.NewTicket{AggregateID: "user", EffectType: "mail", Key: key, Payload: "{}", NotBefore: a.Wall.Add(day)}
			had, added, err := shop.Operator(tx.outboxTx).AddTicket(n, "api")
			if added || had.Status != status {
				t.Errorf("%s: added %v, status %q", key, added, had.Status)
			}
			if err != nil {
				return err
			}
			_, err = tx.InsertTickets(n)
			return err
		})
	}
	a.want(0, `outbox`)
	a.want(0, `lines`)
	if id := a.sent("mail:new", "pending"); id <= last {
		t.Errorf("the id %d is used again", id)
	}
}

// A file has one writer, whose snapshot is never old, so this needs a server.
func TestRepeatFromAnOldSnapshot(t *testing.T) {
	pgtest.Long(t)
	a := applicationAt(t, pgtest.URL(t), outbox.TargetAddress{Name: "mail", Ordered: true})
	old, err := a.client.BeginTx(t.Context(), nil)
	noError(t, err)
	defer func() { _ = old.Rollback() }()
	for _, text := range []string{`SET TRANSACTION ISOLATION LEVEL REPEATABLE READ`, `SELECT count(*) FROM outbox`} {
		_, err = old.Exec(text)
		noError(t, err)
	}
	a.sent("mail:discarded", "discarded")
	a.prune(Pruning{}, 1, 1, 1)
	for _, key := range []string{"mail:discarded", "mail:new"} {
		_, err = old.Exec(repeat, key, 0)
		noError(t, err)
	}
	noError(t, old.Commit())
	_, err = a.client.Exec(`SELECT admit_tickets()`)
	noError(t, err)
	a.want(1, `outbox`)
	a.want(1, `outbox WHERE idempotency_key = 'mail:new' AND seq <> 0 AND due_at = 0`)
}

// A rule's ticket that was withdrawn is made again under the next key, and one that was done is not.
func TestRuleKnowsItsPrunedTickets(t *testing.T) {
	for status, want := range map[string]int64{"discarded": 1, "done": 0} {
		a := newApplication(t)
		a.update(func(tx *Tx) error {
			_, err := tx.shop.SetRules([]shop.Rule{{On: "refund.done", Ticket: "mail"}}, "test")
			return err
		})
		id := a.sent("mail:done:refund:O", status)
		_, err := a.client.Exec(`UPDATE outbox SET cause = $2 WHERE id = $1`, id, string(outbox.CauseWithdrawn))
		noError(t, err)
		a.prune(Pruning{}, 1, 1, 1)
		a.update(func(tx *Tx) error {
			refund, _, err := shop.Operator(tx.outboxTx).AddTicket(outbox.NewTicket{AggregateID: "O", EffectType: outbox.TicketIssueRefund, Key: "refund:O", Payload: `{"amount":1,"currency":"MXN"}`}, "api")
			if err != nil {
				return err
			}
			_, err = tx.Remember(refund.ID, outbox.LedgerRefund, "remote")
			return err
		})
		a.want(want, `outbox WHERE effect_type = 'mail'`)
	}
}

func TestOwnTicketsOfSeveralSlices(t *testing.T) {
	a := newApplication(t)
	const n = 1000 + 100 + 1 // a slice, a set and a ticket
	fill(t, a.client, "mail", 0, n, a.Wall.UnixMilli())
	a.prune(Pruning{}, n, n, n)
	a.want(0, `outbox`)
	a.want(n, `pruned_keys`)
}

func TestSuccessBeforeASendInDoubtStays(t *testing.T) {
	a := newApplication(t, outbox.TargetAddress{Name: "asked", Keep: 2 * day, LookedUp: true})
	a.sent("asked:first", "done")
	a.sent("asked:before", "done")
	a.sent("asked:in doubt", "pending")
	a.sent("asked:after", "done")
	a.sent("asked:last", "done")
	a.Pass(3 * day)
	a.prune(Pruning{Retention: usualDays}, 2, 2, 2)
	a.want(3, `outbox WHERE idempotency_key IN ('asked:before', 'asked:in doubt', 'asked:last')`)
}
