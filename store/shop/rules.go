package shop

import (
	"slices"
	"strings"

	"comanda/store/db"
)

// Rule adds a ticket to the outbox in the transaction that brings a moment about.
type Rule struct {
	On     string `toml:"on" json:"on"`         // one of Moments
	Ticket string `toml:"ticket" json:"ticket"` // the name of an [effect.NAME]
}

// Moments are the values of Rule.On: an effect's name in the ledger, and a stage of one of its tickets; or a
// moment of an order.
func Moments() []string {
	return []string{"refund.decided", "refund.done", "refund.failed", "inventory.decided", "inventory.done", "inventory.failed",
		"part_refund.decided", "part_refund.done", "part_refund.failed", OrderAccepted, OrderChanged, OrderCancelled}
}

const (
	sqlRules      = `SELECT moment, ticket FROM rules ORDER BY moment, ticket`
	sqlAddRule    = `INSERT INTO rules (moment, ticket) VALUES ($1, $2) ON CONFLICT DO NOTHING`
	sqlRemoveRule = `DELETE FROM rules WHERE moment = $1 AND ticket = $2`
)

// rulesRead are the rules as one transaction has read them. The writes that share a commit share the reading too.
type rulesRead struct {
	in    *db.Tx
	rules []Rule
}

func (tx *Tx) rules() ([]Rule, error) {
	if read := tx.db.rules.Load(); read != nil && read.in == tx.sql {
		return read.rules, nil
	}
	rules, err := db.Collect(tx.sql, sqlRules, nil, func(scan func(...any) error, r *Rule) error { return scan(&r.On, &r.Ticket) })
	if err != nil {
		return nil, err
	}
	tx.db.rules.Store(&rulesRead{tx.sql, rules})
	return rules, nil
}

func (tx *Tx) rulesAt(stage string) ([]Rule, error) {
	all, err := tx.rules()
	return slices.DeleteFunc(slices.Clone(all), func(r Rule) bool { return !strings.HasSuffix(r.On, stage) }), err
}

// SetRules replaces the rules of the file, for all its processes, and returns those that it has removed. A new rule does
// not apply to past moments, and the tickets of a removed one stay.
func (tx *Tx) SetRules(rules []Rule, who string) (removed []Rule, err error) {
	before, err := tx.rules()
	if err != nil {
		return nil, err
	}
	tx.db.rules.Store(nil)
	removed = slices.DeleteFunc(slices.Clone(before), func(r Rule) bool { return slices.Contains(rules, r) })
	if err := tx.changeRules(sqlRemoveRule, removed, who, "rule removed"); err != nil {
		return nil, err
	}
	return removed, tx.changeRules(sqlAddRule, rules, who, "rule added")
}

func (tx *Tx) changeRules(text string, rules []Rule, who, action string) error {
	for _, r := range rules {
		n, err := tx.sql.Exec(text, r.On, r.Ticket)
		if err != nil {
			return err
		}
		if n == 0 {
			continue
		}
		if err := tx.Log(who, action, r.Ticket, r.On); err != nil {
			return err
		}
	}
	return nil
}
