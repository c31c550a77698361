package retain

import (
	"context"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The customers' ids of a slice, and its bodies, each after the prefix of its source and a space.
const (
	sqlOrderBuyers  = `SELECT DISTINCT customer_id FROM orders WHERE rowid > $1 AND rowid <= $2`
	sqlSaleTexts    = `SELECT ' ' || sale FROM sales WHERE rowid > $1 AND rowid <= $2`
	sqlLateTexts    = `SELECT ` + sourceAndBody + ` FROM events WHERE rowid > $1 AND rowid <= $2 AND outcome <> 'decided'`
	sqlRefusedTexts = `SELECT ` + sourceAndBody + ` FROM refused_bodies WHERE id > $1 AND id <= $2`
	sqlLooseTexts   = `SELECT ` + sourceAndBody + ` || coalesce(` + answerText + `, '')
	FROM deliveries AS d JOIN delivery_bodies AS b ON b.delivery_id = id LEFT JOIN delivery_answers AS a ON a.delivery_id = id
	WHERE id > $1 AND id <= $2 AND ` + looseDelivery

	sourceAndBody = `coalesce(source || '/', '') || ' ' || coalesce(` + shop.BodyText + `, '')`
)

// customerValue matches the strings under customerPaths and some more, also in a body that was cut off.
var customerValue = regexp.MustCompile(`(?:customer|[iI]d|shopperReference)"\s*:\s*("(?:[^"\\]|\\.)*")`)

// buyersIn lists the possible ids of customers in a text of the form sourceAndBody.
func buyersIn(text string) (ids []string) {
	prefix, body, _ := strings.Cut(text, " ")
	for _, match := range customerValue.FindAllStringSubmatch(body, -1) {
		var id string
		if json.Unmarshal([]byte(match[1]), &id) == nil {
			ids = append(ids, id, prefix+id)
		}
	}
	return ids
}

// The ids of a slice, and those of the credit book, that may be e-mail addresses.
const (
	sqlEmailAggregates = `SELECT DISTINCT aggregate_id FROM outbox WHERE id > $1 AND id <= $2 AND instr(aggregate_id, '@') > 0`
	sqlEmailAccounts   = `SELECT customer_id FROM (SELECT customer_id FROM customers UNION SELECT customer_id FROM credit_limits
	UNION SELECT customer_id FROM credit_entries UNION SELECT ` + accountOfDifference + ` FROM comanda_differences) AS accounts WHERE instr(lower(customer_id), $1) > 0 ORDER BY 1`
)

// accountsOf returns a customer. If the id is an e-mail address, the accounts that have it in another letter case follow.
func (tx *Tx) accountsOf(id string) ([]shop.Customer, error) {
	ids := []string{id}
	if emailForm.MatchString(id) {
		stored, err := db.Collect(tx.sql, sqlEmailAccounts, []any{newEmail(id).hint}, db.ScanText)
		if err != nil {
			return nil, err
		}
		ids = append(ids, slices.DeleteFunc(stored, func(other string) bool { return other == id || foldID(other) != foldID(id) })...)
	}
	return db.Map(tx.sql, ids, func(id string) (shop.Customer, error) {
		c, _, err := tx.shop.Customer(id)
		return c, err
	})
}

// spellingsOf lists a customer's id, and each stored id that Terms takes for this customer or that is the same e-mail address.
func (d *DB) spellingsOf(ctx context.Context, c shop.Customer) ([]string, error) {
	all, name, alike := []string{c.ID}, shop.Fold(c.Name), map[string]bool{}
	if name == "" && !emailForm.MatchString(c.ID) {
		return all, nil
	}
	itself := func(id string) []string { return []string{id} }
	for _, search := range []struct {
		slice, query string
		ids          func(string) []string
	}{
		{backup.SQLOrderSlice, sqlOrderBuyers, itself}, {sqlTicketSlice, sqlEmailAggregates, itself}, {sqlSaleSlice, sqlSaleTexts, buyersIn},
		{backup.SQLEventSlice, sqlLateTexts, buyersIn}, {sqlBodySlice, sqlLooseTexts, buyersIn}, {sqlRefusedSlice, sqlRefusedTexts, buyersIn},
	} {
		err := outbox.BySlice(ctx, d.outboxDB, search.slice, search.query, nil, func(texts []string) error {
			for _, text := range texts {
				for _, id := range search.ids(text) {
					switch {
					case slices.Contains(all, id):
					case strings.EqualFold(id, c.ID) && emailForm.MatchString(id):
						all = append(all, id)
					case name != "" && strings.HasSuffix(shop.Fold(id), name):
						alike[id] = true
					}
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	err := d.View(ctx, func(tx *Tx) error {
		for _, id := range slices.Sorted(maps.Keys(alike)) {
			terms, err := tx.shop.Terms(id, "")
			if err != nil {
				return err
			}
			if terms.CustomerID == c.ID {
				all = append(all, id)
			}
		}
		return nil
	})
	return all, err
}
