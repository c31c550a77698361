package outbox

import (
	"slices"

	"comanda/store/db"
	"comanda/store/outbox/form"
)

// A shop with several gateways has a target for each, such as refund.stripe, so that one outage holds up no other. They
// share the tickets of their family, refund, and an operator's pause of it.

// Family is the target whose tickets a target takes: refund for refund.stripe, and any other name itself.
func Family(target string) string { return form.Family(target) }

// SeveralGateways is the address of a family that has no lane of its own.
const SeveralGateways = "several gateways"

// The outage or refusal of a shop's one gateway ends when it gets several: no probe would ever end it.
const sqlFamilyHasNoLane = `UPDATE targets SET offline_since = NULL, hold_until = 0, held_since = 0, busy = 0, missed = 0, risked = 0, paused_credential = NULL
	WHERE name = $1 AND url = '` + SeveralGateways + `'`

func (t Target) isGateway() bool { return Family(t.Name) != t.Name }

func (t Target) gatewayOf(family string) bool { return t.Name != family && Family(t.Name) == family }

func (tx *Tx) gateways(family string) ([]Target, error) {
	all, err := tx.Targets()
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(all, func(t Target) bool { return !t.gatewayOf(family) }), nil
}

// resumeGateways resumes the gateways of a family, but for those that an operator has paused by their own name.
func (tx *Tx) resumeGateways(family, who string) (waited bool, err error) {
	all, err := tx.gateways(family)
	if err != nil {
		return false, err
	}
	for _, t := range all {
		if t.pausedByOperator() {
			continue
		}
		ended, err := tx.EndWaits(t.Name, who)
		waited = waited || ended
		if err != nil {
			return waited, err
		}
	}
	return waited, nil
}

// Serving narrows a scope to the tickets for whose refs.gateway, which may be "", serves is true. nil takes all.
func (s Scope) Serving(serves func(gateway string) bool) Scope {
	s.serves = serves
	return s
}

// By outbox_pending, tickets that have waited first. It reads past the due tickets of other gateways. SQLite would prepare
// it anew for each bare parameter of LIMIT.
const sqlDueWithRefs = `SELECT id, payload, ` + orderRefs + ` FROM outbox WHERE status = 'pending' AND effect_type = $1 AND due_at > 0 AND due_at <= $2` + andAdmitted + `
	UNION ALL SELECT id, payload, ` + orderRefs + ` FROM ` + byBackoff + InBackoffAfter + ` AND effect_type = $1
	UNION ALL SELECT id, payload, ` + orderRefs + ` FROM outbox WHERE status = 'pending' AND effect_type = $1 AND due_at = 0` + andAdmitted + ` LIMIT $4 + 0`

// dueIn is due within a scope.
func (tx *Tx) dueIn(s Scope, kinds []string, limit int) (ids []int64, err error) {
	if s.serves == nil {
		return tx.due(kinds, limit)
	}
	for _, kind := range kinds {
		wanted := limit - len(ids)
		if wanted <= 0 {
			break
		}
		served, err := tx.served(s, kind, 4*limit, wanted)
		if err != nil {
			return nil, err
		}
		ids = append(ids, served...)
	}
	slices.Sort(ids)
	return ids, nil
}

// served returns up to limit due tickets of a type that are in the scope. A server sends all the rows that are asked for, so
// it first looks among so many as read says, and among more only if those belong to other gateways.
func (tx *Tx) served(s Scope, kind string, read, limit int) ([]int64, error) {
	for {
		ids, more, err := tx.servedAmong(s, kind, read, limit)
		if err != nil {
			return nil, err
		}
		if len(ids) == limit || !more {
			return ids, nil
		}
		read *= 16
	}
}

// servedAmong returns up to limit tickets of the scope among so many due ones, and whether there may be more of those.
func (tx *Tx) servedAmong(s Scope, kind string, read, limit int) (ids []int64, more bool, err error) {
	err = tx.eachDue(kind, read, func(id int64, gateway string) error {
		if len(ids) == limit {
			return db.ErrEnough
		}
		read--
		if s.serves(gateway) && !tx.skips(id) {
			ids = append(ids, id)
		}
		return nil
	})
	return ids, read == 0, err
}

// eachDue calls ticket for up to limit due tickets of a type, with their refs.gateway.
func (tx *Tx) eachDue(kind string, limit int, ticket func(id int64, gateway string) error) error {
	return tx.sql.Each(tx.db.orders.Fill(sqlDueWithRefs), []any{kind, tx.now, tx.now + LongestWait.Milliseconds(), limit}, func(scan func(...any) error) error {
		var id int64
		var o Outgoing
		if err := scan(&id, &o.Payload, &o.SaleRefs); err != nil {
			return err
		}
		return ticket(id, o.Refs()["gateway"])
	})
}

const sqlForgetTarget = `DELETE FROM targets WHERE name = $1`

// forgetGateways removes the gateways that a start no longer names. Their family stays real, so their tickets go to
// another gateway that serves them, or to review.
func (tx *Tx) forgetGateways(known []Target, given []TargetAddress, who string) error {
	for _, t := range known {
		stillNamed := slices.ContainsFunc(given, func(m TargetAddress) bool { return m.Name == t.Name })
		if !t.isGateway() || stillNamed {
			continue
		}
		if _, err := tx.sql.Exec(sqlForgetTarget, t.Name); err != nil {
			return err
		}
		if t.pausedByOperator() { // its tickets must not go out under another name
			if err := tx.PauseTarget(Family(t.Name), who, t.Name+" was paused when it left the settings"); err != nil {
				return err
			}
		}
		if err := LogAs(tx, who, LogTargetRemoved, t.Name, t.Address); err != nil {
			return err
		}
	}
	return nil
}
