package world

import (
	"cmp"
	"database/sql"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"

	"comanda/e2e/world/standin"
)

// future has the states that an effect will still take, and reported the last one that a webhook has told. An effect is in
// external_effects_log, as log_id, while it is done.
const gatewayTables = `
CREATE TABLE IF NOT EXISTS gateway_effects (
  id INTEGER PRIMARY KEY AUTOINCREMENT, gateway TEXT NOT NULL, kind TEXT NOT NULL, subject TEXT NOT NULL, fields TEXT NOT NULL, body TEXT NOT NULL,
  made_at INTEGER NOT NULL, changed_at INTEGER NOT NULL, state TEXT NOT NULL, future TEXT NOT NULL, reported TEXT NOT NULL, log_id INTEGER) STRICT;
CREATE TABLE IF NOT EXISTS gateway_keys (
  gateway TEXT NOT NULL, key TEXT NOT NULL, body_hash TEXT NOT NULL, effect_id INTEGER NOT NULL, state TEXT NOT NULL, refused INTEGER NOT NULL,
  made_at INTEGER NOT NULL, PRIMARY KEY (gateway, key)) STRICT;`

// books is standin.Books in one transaction. The first error is kept, and rolls it back.
type books struct {
	w   *World
	tx  *sql.Tx
	now time.Time
	err error

	request
	fault     string
	performed bool
	found     []entry
}

// entry is a row of gateway_effects.
type entry struct {
	standin.Effect
	future   string
	reported standin.State
}

func (b *books) update(do func()) error {
	if b.tx, b.err = b.w.db.Begin(); b.err != nil {
		return b.err
	}
	defer func() { _ = b.tx.Rollback() }() // after a commit it does nothing
	do()
	if b.err != nil {
		return b.err
	}
	return b.tx.Commit()
}

// exec runs a statement and returns the id of the row that it inserted.
func (b *books) exec(query string, args ...any) (id int64) {
	if b.err != nil {
		return 0
	}
	var result sql.Result
	if result, b.err = b.tx.Exec(query, args...); b.err == nil {
		id, b.err = result.LastInsertId()
	}
	return id
}

// entries lists the gateway's effects that meet a condition, whose arguments begin with $2.
func (b *books) entries(where string, args ...any) (all []entry) {
	rows, err := b.tx.Query(`SELECT id, kind, subject, fields, made_at, state, future, reported FROM gateway_effects WHERE gateway = $1 AND `+where+` ORDER BY id`,
		append([]any{b.w.opt.As.Name}, args...)...)
	if err != nil {
		b.err = err
		return nil
	}
	defer rows.Close()
	for rows.Next() {
		var e entry
		var fields []byte
		var made int64
		b.err = cmp.Or(b.err, rows.Scan(&e.ID, &e.Kind, &e.Subject, &fields, &made, &e.State, &e.future, &e.reported))
		e.Fields, e.At = standin.Decode(fields), time.UnixMilli(made)
		all = append(all, e)
	}
	b.err = cmp.Or(b.err, rows.Err())
	return all
}

// answer runs a route. A request that asks for no effect is a lookup: it meets the faults of lookups, or else ends the pending
// refunds that it has seen, so that a busy machine sees the same as an idle one.
func (b *books) answer(r *http.Request, route standin.Route) (a standin.Answer) {
	err := b.update(func() {
		a = route(&standin.Call{Request: r, Books: b, Raw: b.body, Now: b.now, Currency: b.w.opt.As.Currency, PaidBy: b.w.opt.As.PaidBy})
		if b.kind != "" || r.Pattern == b.w.gateway.Rules().TokenRoute || (r.Method != http.MethodGet && a.Status != http.StatusOK) {
			return
		}
		if b.fault = b.w.plan.strike("lookup"); b.fault != "" {
			a = b.w.gateway.Refusal(cmp.Or(faultStatus(b.fault), standin.Broken))
			return
		}
		for _, e := range b.found {
			if e.State == standin.Pending {
				b.advance(e)
			}
		}
	})
	if err != nil {
		b.performed = false
		return b.w.gateway.Refusal(standin.Broken)
	}
	return a
}

func (b *books) Find(kind, subject string) (all []standin.Effect) {
	for _, e := range b.entries(`kind = $2 AND $3 IN ('', subject)`, kind, subject) {
		all, b.found = append(all, e.Effect), append(b.found, e)
	}
	return all
}

func (b *books) Make(key string, e standin.Effect) standin.Made {
	b.kind, b.key, b.fault = e.Kind, key, b.w.plan.strike(e.Kind)
	var made standin.Made
	if inBooks(b.fault) || performs[b.fault] {
		made = b.makeOnce(e)
	}
	if !inBooks(b.fault) {
		return standin.Made{Refused: cmp.Or(faultStatus(b.fault), standin.Broken)}
	}
	return made
}

// makeOnce makes an effect and keeps the result under its key, unless the key has one.
func (b *books) makeOnce(e standin.Effect) (made standin.Made) {
	keyed := b.key != "" && b.w.opt.KeyTTL > 0 && b.fault != "ignore-key"
	if keyed && b.fault != "amnesia" {
		if first, known := b.replay(); known {
			return first
		}
	}
	var states string
	if states, made.Refused = fate(b.fault, e.Kind, b.w.gateway.Rules()); states != "" {
		fields, err := json.Marshal(e.Fields)
		b.err = cmp.Or(b.err, err)
		e.At, e.ID = b.now, b.exec(`INSERT INTO gateway_effects VALUES (NULL, $1, $2, $3, $4, $5, $6, $6, '', $7, '', NULL)`,
			b.w.opt.As.Name, e.Kind, e.Subject, string(fields), string(b.body), b.now.UnixMilli(), states)
		e.State = b.advance(entry{Effect: e, future: states})
		made.Effect, b.performed = e, strings.Contains(states, "done")
	}
	if keyed {
		b.exec(`REPLACE INTO gateway_keys VALUES ($1, $2, $3, $4, $5, $6, $7)`, b.w.opt.As.Name, b.key, b.hash, made.ID, made.State, made.Refused, b.now.UnixMilli())
	}
	return made
}

func (b *books) replay() (made standin.Made, known bool) {
	rules, hash := b.w.gateway.Rules(), ""
	err := b.tx.QueryRow(`SELECT body_hash, effect_id, state, refused FROM gateway_keys WHERE gateway = $1 AND key = $2 AND made_at > $3`,
		rules.Name, b.key, b.now.Add(-b.w.opt.KeyTTL).UnixMilli()).Scan(&hash, &made.ID, &made.State, &made.Refused)
	if errors.Is(err, sql.ErrNoRows) {
		return made, false
	}
	b.err = cmp.Or(b.err, err)
	if hash != b.hash && !rules.IgnoresBody {
		return standin.Made{Refused: standin.KeyReused}, true
	}
	for _, e := range b.entries(`id = $2`, made.ID) {
		if !rules.ReplaysNewest {
			e.State = made.State
		}
		made.Effect = e.Effect
	}
	made.Replayed = true
	return made, true
}

// fate is the states through which a new effect goes under a fault, and the refusal that its request gets. Either may be zero.
func fate(fault, kind string, rules standin.Rules) (states string, refused standin.Cause) {
	refused = standin.Cause(keptFailures[fault])
	states = cmp.Or(map[string]string{"pending-then-done": "pending done", "pending-then-failed": "pending failed",
		"done-then-failed": "done failed", "says-failed": "failed", "already-refunded": "failed"}[fault], "done")
	final := kind != "refund" || rules.NeverPending
	switch {
	case refused != 0 && !performs[fault]:
		return "", refused
	case fault == "already-refunded" && !rules.RefusesLater:
		return "", standin.Refunded
	case fault == "slow-bank" && kind == "refund" && rules.NeverPending: // the web server gives up, and the shop goes on waiting
		return "pending pending pending done", http.StatusGatewayTimeout
	case final && strings.HasSuffix(states, "failed"):
		return "", standin.Declined
	case final:
		return "done", refused
	case rules.StartsPending && strings.HasPrefix(states, "done"), rules.RefusesLater && states == "failed":
		return "pending " + states, refused
	}
	return states, refused
}

// advance gives an effect its next state.
func (b *books) advance(e entry) standin.State {
	state, future, _ := strings.Cut(e.future, " ")
	b.exec(`DELETE FROM external_effects_log WHERE id = (SELECT log_id FROM gateway_effects WHERE id = $1)`, e.ID)
	var logID any
	if standin.State(state) == standin.Done {
		logID = b.exec(`INSERT INTO external_effects_log (effect_key, effect_type, order_id, occurred_at, body)
			SELECT kind || ':' || subject, kind, subject, $2, body FROM gateway_effects WHERE id = $1`, e.ID, b.now.UnixMilli())
	}
	b.exec(`UPDATE gateway_effects SET state = $2, future = $3, changed_at = $4, log_id = $5 WHERE id = $1`, e.ID, state, future, b.now.UnixMilli(), logID)
	return standin.State(state)
}
