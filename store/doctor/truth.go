package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The truth: a measure, and queries that must never find a row.
const (
	sqlMeasureDrained = `SELECT count(*) FROM outbox WHERE status <> 'done';`

	sqlNoEffectTwice      = `SELECT effect_key, count(*) FROM external_effects_log GROUP BY effect_key HAVING count(*) > 1;`
	sqlNoDoneWithoutEntry = `SELECT o.id FROM outbox o LEFT JOIN ledger l ON l.effect_key = o.idempotency_key
WHERE o.status='done' AND l.effect_key IS NULL;`
	sqlNoEntryWithoutAct = `SELECT l.effect_key FROM ledger l LEFT JOIN external_effects_log e USING (effect_key)
WHERE l.how='local' AND e.effect_key IS NULL;`
	// The counts that the outbox's triggers keep, beside the true ones. Tickets are summed in the order of an index,
	// since any other GROUP BY sorts them all in memory.
	sqlNoCountWrong = `SELECT effect_type, status, sum(n) FROM (SELECT effect_type, status, n FROM ` + outbox.TicketCounts + `
UNION ALL SELECT effect_type, 'done', -count(*) FILTER (WHERE status = 'done') FROM outbox /*SQLite*/ INDEXED BY outbox_effect_type /*PostgreSQL*/ WHERE effect_type <> '' GROUP BY effect_type
UNION ALL SELECT effect_type, status, -count(*) FROM outbox /*SQLite*/ INDEXED BY outbox_aside /*PostgreSQL*/
  WHERE status <> 'pending' AND status <> 'processing' AND status <> 'done' GROUP BY status, effect_type) AS counts
GROUP BY effect_type, status HAVING sum(n) <> 0;`

	// Not NOT IN, which PostgreSQL answers in quadratic time once the ids outgrow its memory.
	sqlEventUndecided = `SELECT event_id, order_id FROM events AS e WHERE NOT EXISTS (SELECT 1 FROM orders WHERE order_id = e.order_id);`
	sqlOrderInPart    = `SELECT order_id FROM orders AS o WHERE NOT EXISTS (SELECT 1 FROM events WHERE event_id = o.event_id) OR ` + backup.LacksTickets + `;`
)

// SQLNoOrderBothWays finds the orders that got both the goods and the money.
// An order may have both only where every line that went out is taken back: a compensation. Only these two exclude each other; an effect
// that was added may stand beside either. The pluses keep SQLite from building an index of the whole ledger.
var SQLNoOrderBothWays = strings.ReplaceAll(`SELECT DISTINCT order_id FROM ledger refund WHERE effect_type = 'refund' AND EXISTS (
  SELECT 1 FROM ledger line WHERE +effect_type = 'inventory'
  AND +`+shop.EffectOfOrder+`
  AND NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = 'release:'
    || CASE WHEN line.effect_key LIKE 'inventory:%' THEN substr(line.effect_key, 11) ELSE line.effect_key END)
  AND NOT EXISTS (SELECT 1 FROM ledger back WHERE back.effect_key = 'release:'
    || CASE WHEN line.effect_key LIKE 'inventory:%' THEN substr(line.effect_key, 11) ELSE line.effect_key END)
  AND NOT EXISTS (SELECT 1 FROM part_refunds p JOIN orders o ON o.order_id = p.order_id WHERE p.order_id = line.order_id AND o.compensating = 1
    AND (EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = `+partsRelease+`)
      OR EXISTS (SELECT 1 FROM ledger back WHERE back.effect_key = `+partsRelease+`))));`, "$1", "refund.order_id")

// The key under which part p puts a line back.
const partsRelease = `'release:' || substr(line.effect_key, 11) || ':' || replace(replace(p.refund_id, '%', '%25'), ':', '%3A')`

// Entries that do not continue the balance before them, balances that are not that of their last entry, and orders that are
// on an account without being accepted, that drew less than 0 or more than their amount, or whose share is beyond that amount
// either way. A paid order keeps no more of a share than the customer's returns and payments without an order can have
// covered. Amounts of one currency have the same decimals, so their digits are minor units.
const sqlNoBalanceWrong = `SELECT e.customer_id, e.currency FROM credit_entries AS e
LEFT JOIN credit_balances AS b ON b.customer_id = e.customer_id AND b.currency = e.currency
WHERE CAST(replace(e.balance, '.', '') AS BIGINT) - CAST(replace(e.amount, '.', '') AS BIGINT) <> coalesce((SELECT CAST(replace(p.balance, '.', '') AS BIGINT)
  FROM credit_entries AS p WHERE p.customer_id = e.customer_id AND p.currency = e.currency AND p.seq < e.seq ORDER BY p.seq DESC LIMIT 1), 0)
OR b.balance IS NULL AND ltrim(e.balance, '0.') <> ''
  AND NOT EXISTS (SELECT 1 FROM credit_entries AS n WHERE n.customer_id = e.customer_id AND n.currency = e.currency AND n.seq > e.seq)
UNION ALL SELECT b.customer_id, b.currency FROM credit_balances AS b WHERE b.balance <> coalesce((SELECT e.balance
  FROM credit_entries AS e WHERE e.customer_id = b.customer_id AND e.currency = b.currency ORDER BY e.seq DESC LIMIT 1), '')
UNION ALL SELECT s.customer_id, s.order_id FROM (SELECT max(customer_id) AS customer_id, max(currency) AS currency, order_id, sum(` + shop.EntryUnits + `) AS share,
    sum(CASE WHEN kind IN ('order', 'return') THEN ` + shop.EntryUnits + ` ELSE 0 END) AS drawn FROM credit_entries WHERE order_id <> '' GROUP BY order_id) AS s
  LEFT JOIN orders AS o ON o.order_id = s.order_id AND o.decision = 'inventory'
WHERE o.order_id IS NULL OR s.drawn NOT BETWEEN 0 AND CAST(replace(o.amount, '.', '') AS BIGINT) OR abs(s.share) > CAST(replace(o.amount, '.', '') AS BIGINT)
  OR o.unpaid = 0 AND s.share > coalesce((SELECT -sum(` + shop.EntryUnits + `) FROM credit_entries
    WHERE customer_id = s.customer_id AND currency = s.currency AND (kind = 'return' OR kind = 'payment' AND +order_id = '')), 0) AND s.share > 0;`

// Invariants are the queries that must never find a row, whatever happened to a file.
func Invariants() (texts []string) {
	for _, i := range invariants {
		texts = append(texts, i.text)
	}
	return texts
}

// invariant is a query that must find no row, with its name in the doctor's report and the meaning of a row.
type invariant struct{ code, name, text, broken string }

// invariants are shared by the doctor, the proofs, the drill and the console.
var invariants = []invariant{
	{"effect_twice", "no effect twice", sqlNoEffectTwice, "these keys went out more than once: open the page of each ticket, which lists its sends"},
	{"done_in_ledger", "what is done is in the ledger", sqlNoDoneWithoutEntry, "these tickets say done and the ledger does not know it: another client changed them"},
	{"local_went_out", "what is in the ledger as local went out", sqlNoEntryWithoutAct, "the ledger has these effects and the world does not: another client changed a table"},
	{"both_ways", "an order is refunded or delivered, never both", SQLNoOrderBothWays, "these orders were refunded and delivered: take one of the two back by hand"},
	{"counts", "the counts are those of the tickets", sqlNoCountWrong, "these counts are off by so much: another client changed ticket_counts, or dropped a trigger"},
	{"balances", "a balance is the sum of its orders and payments", sqlNoBalanceWrong, "another client changed these accounts: compare `comanda credit history` with a backup"},
	{"event_decided", "an event has its decision", sqlEventUndecided, "these events were answered and their decisions are gone"},
	{"decision_whole", "a decision has its event and its tickets", sqlOrderInPart, "these orders were decided; what they came from or led to is gone"},
}

func (d *DB) askInvariant(ctx context.Context, i invariant) Check {
	return d.ask(ctx, i.code, "invariant: "+i.name, i.text, noRow(i.broken))
}

// Asked is an invariant that was asked for, and how long that took.
type Asked struct {
	Check
	Took time.Duration
}

// AskInvariants asks the invariants, which may take minutes on a big file: as long as it takes, one after the other,
// and of several callers one at a time. It returns ctx's error when that ends first.
func (d *DB) AskInvariants(ctx context.Context) ([]Asked, error) {
	select {
	case d.asking <- struct{}{}:
		defer func() { <-d.asking }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	all := make([]Asked, 0, len(invariants))
	for _, i := range invariants {
		began := time.Now()
		check := d.askInvariant(ctx, i)
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		all = append(all, Asked{check, time.Since(began)})
	}
	return all, d.CheckPath() // the answers don't count if the file was moved meanwhile
}

// CheckTruth checks the invariants.
func CheckTruth(ctx context.Context, database *DB) []Check {
	all := []Check{database.ask(ctx, "not_done", "measure: tickets that are not done", sqlMeasureDrained, func(a db.Answer, c *Check) { c.Answer = firstValue(a) })}
	for _, i := range invariants {
		all = append(all, database.askInvariant(ctx, i))
	}
	all = append(all, database.checkDroppedRefunds(ctx)...)
	return append(all, database.CheckBook(ctx)...)
}

// CheckTickets reports the tickets that need a person, or are pending at their target.
func CheckTickets(ctx context.Context, database *DB) []Check {
	some := func(level Level, detail string) func(db.Answer, *Check) {
		return func(a db.Answer, c *Check) {
			if c.Answer = firstValue(a); c.Answer != "0" {
				c.Level, c.Detail = level, detail
			}
		}
	}
	waiting, adviceOnWaiting := database.judgeWaiting(ctx)
	return []Check{
		database.ask(ctx, "waiting", "tickets waiting", `SELECT count(*) FROM outbox WHERE status IN ('pending', 'processing') AND accepted_at IS NULL
AND NOT ((due_at = not_before OR cause = 'outside_window') AND not_before > /*SQLite*/ unixepoch() * 1000 /*PostgreSQL now_ms()*/)`,
			some(waiting, adviceOnWaiting)),
		database.ask(ctx, "at_target", "tickets pending at their target", outbox.SQLAtTarget,
			some(LevelOK, "accepted there and not finished: a lookup settles them, or `comanda tickets resolve`")),
		database.ask(ctx, "dead", "tickets dead", `SELECT count(*) FROM outbox WHERE status = 'dead'`,
			some(LevelWarning, "they need attention: `comanda tickets list --status dead`")),
		database.ask(ctx, "in_review", "tickets in review", `SELECT count(*) FROM outbox WHERE status = 'review'`,
			some(LevelWarning, "they need attention: `comanda tickets list --status review`")),
		database.ask(ctx, "refused_bodies", "bodies refused", shop.SQLRefusedCount,
			some(LevelWarning, "their orders may be missing: see the console's page Needs attention, or `comanda sql 'SELECT received_at, order_id, problem, detail, body FROM refused_bodies'`")),
		database.ask(ctx, "differing_events", "events that differ from their order's decision", shop.SQLDifferingCount,
			some(LevelWarning, "they need attention, and are settled in the console: `comanda sql \"SELECT event_id, order_id, differs FROM events WHERE "+shop.IsDiffering+"\"`")),
		database.ask(ctx, "happened_anyway", "effects that happened though their ticket had ended otherwise", `SELECT count(*) FROM outbox JOIN ledger ON effect_key = idempotency_key WHERE outbox.status IN ('dead', 'discarded')`,
			some(LevelWarning, "they need attention (a dead one: `comanda tickets resolve ID --happened`): `comanda sql \"SELECT id, idempotency_key FROM outbox JOIN ledger ON effect_key = idempotency_key WHERE outbox.status IN ('dead', 'discarded')\"`")),
		database.ask(ctx, "unknown_sends", "sends with an unknown outcome", `SELECT count(DISTINCT ticket_id) FROM attempts JOIN outbox ON outbox.id = ticket_id WHERE `+outbox.IsUnknown+` AND outbox.status <> 'done' AND accepted_at IS NULL
AND NOT (outcome IS NULL AND outbox.status = 'processing') AND outbox.status <> 'discarded'`,
			some(LevelWarning, "the relay clears them up, or leaves them in review")),
		database.ask(ctx, "targets_stopped", "targets out of reach or paused", `SELECT count(*) FROM targets WHERE offline_since IS NOT NULL OR paused IS NOT NULL`,
			some(LevelWarning, "their tickets wait: `comanda targets list` says since when and why")),
		database.ask(ctx, "relays_paused", "relays paused", `SELECT paused FROM relay_state WHERE id = 1`,
			some(LevelWarning, "no relay carries anything out before an operator resumes them")),
	}
}

const sqlOverdue = `SELECT 1 FROM outbox WHERE status = 'pending' AND accepted_at IS NULL AND created_at < $1 AND (due_at < $1 OR failures > 0) LIMIT 1`

// judgeWaiting says what waiting tickets mean. They are fine if a relay lives, and none has been due or failing for more
// than a minute.
func (d *DB) judgeWaiting(ctx context.Context) (level Level, advice string) {
	var relays []outbox.Relay
	var overdue bool
	err := d.View(ctx, func(tx *Tx) (err error) {
		if relays, err = tx.Relays(); err == nil {
			overdue, err = tx.sql.Find(sqlOverdue, []any{tx.Now() - time.Minute.Milliseconds()}, new(int64))
		}
		return err
	})
	if err != nil {
		return LevelWarning, "it can't be read whether a relay runs: " + err.Error()
	}
	running := slices.ContainsFunc(relays, func(r outbox.Relay) bool { return outbox.HolderLives(d.outboxDB, r.Holder) })
	switch {
	case !running:
		return LevelWarning, "`comanda serve` or `comanda relay` carries them out"
	case overdue:
		return LevelWarning, "a relay is running, and some have waited for over a minute: `comanda tickets list --status pending` and `comanda targets list` say why"
	}
	return LevelOK, "a relay is running, and carries them out"
}

// checkLeases tells of each claim whether its holder lives. It asks for the holder's lock the way a
// relay does, but shares it with other askers and gives it back at once: a living holder does not
// notice, and a relay that asks in the same moment asks again at its next pass.
func checkLeases(ctx context.Context, db *DB) []Check {
	var all []Check
	err := db.View(ctx, func(tx *Tx) error {
		leases, err := outbox.Leases(tx.outboxTx)
		if err != nil {
			return err
		}
		relays, err := tx.Relays()
		pids := map[string]int{}
		for _, r := range relays {
			pids[r.Holder] = r.PID
		}
		for _, l := range leases {
			all = append(all, db.checkLease(l, pids[l.Holder]))
		}
		return err
	})
	switch {
	case err != nil:
		return append(all, Check{Code: "leases", Name: "leases", SQL: outbox.SQLLeases, Level: LevelWrong, Answer: "can't be read: " + err.Error()})
	case len(all) == 0:
		return []Check{{Code: "leases", Name: "leases", SQL: outbox.SQLLeases, Level: LevelOK, Answer: "no ticket is claimed"}}
	}
	return all
}

func (d *DB) checkLease(l outbox.Lease, pid int) Check {
	c := Check{Code: "lease", Of: l.Token, Name: "lease " + l.Token, SQL: outbox.SQLLeases, Level: LevelOK}
	alive, err := outbox.HasLock(d.outboxDB, l.Holder)
	switch {
	case err != nil && d.OnServer():
		c.Level, c.Answer = LevelWrong, "its holder's heartbeat can't be read: "+err.Error()
	case err != nil:
		c.Level, c.Answer = LevelWrong, fmt.Sprintf("a lease that can't be freed: the lock file of its holder %s can't be read: %v", l.Holder, err)
		c.Detail = "make " + outbox.LockPath(d.outboxDB, l.Holder) + " readable and writable for comanda, or remove it if no comanda runs"
	case !alive:
		c.Level, c.Answer, c.Detail = LevelWarning, "its holder "+l.Holder+" is dead", "the next pass of a relay frees it"
	default:
		c.Answer = "its holder " + l.Holder + " is alive"
		if pid != 0 {
			c.Answer += fmt.Sprintf(" (process %d)", pid)
		}
	}
	return c
}

const sqlImpossibleTickets = `SELECT id, status, coalesce(` + outbox.BrokenRule + `, detail) FROM outbox
	WHERE ` + outbox.IsImpossible + ` OR status = 'review' AND cause = '` + string(outbox.CauseImpossible) + `' LIMIT 1000`

// CheckImpossible is the doctor's report of impossible tickets, parked or not.
func CheckImpossible(ctx context.Context, database *DB) []Check {
	return []Check{database.ask(ctx, "impossible", "impossible tickets", sqlImpossibleTickets, func(a db.Answer, c *Check) {
		noRow("the disk or another client changed these rows. A running comanda sends them to review and goes on: see `comanda tickets show ID`")(a, c)
		c.SQL = ""
		if c.Level == LevelWrong { // the query is too long to be shown
			c.Level = LevelWarning
		}
	})}
}
