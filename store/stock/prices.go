package stock

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"

	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
)

// MostPrices is how many prices may change at once. They change in one transaction, for which sales wait.
const MostPrices = 25_000

// TypedPrice is a price that a person has typed over another in a list. "" is asked for at each sale.
type TypedPrice struct {
	SKU          string
	Shown, Price till.Typed
}

// SetPrices saves all the prices or none, and counts those that have changed. It refuses to replace a price that the
// person has not seen. A *till.Refusal comes before anything is written, and its Line is the place in typed, from 1.
func (tx *Tx) SetPrices(typed []TypedPrice, who string) (changed int, err error) {
	var skus []string
	for _, t := range typed {
		skus = append(skus, t.SKU)
	}
	articles, err := tx.ArticlesWith(skus)
	if err != nil {
		return 0, err
	}
	var changes []till.PriceChange
	for i, t := range typed {
		a, known := articles[t.SKU]
		if !known {
			return 0, inRow(i, till.Refuse(till.NoArticle, t.SKU, "", "no article has the code %.100q", t.SKU))
		}
		price, err := a.NewPrice(t.Price)
		if err != nil {
			return 0, inRow(i, err)
		}
		if till.SamePrice(price, a.Price) { // as after a repeat
			continue
		}
		if string(t.Shown) != textOf(a.Price) {
			return 0, inRow(i, priceChanged(a.Name))
		}
		if err := RefuseCode(tx, t.Price); err != nil {
			return 0, inRow(i, err)
		}
		changes = append(changes, a.ChangeOfPrice(price))
	}
	if err := tx.writePrices(changes); err != nil {
		return 0, err
	}
	for _, c := range changes {
		if err := outbox.LogAs(tx.outboxTx, who, outbox.LogArticleSet, c.SKU, textOf(c.New)+" "+string(c.Currency)); err != nil {
			return 0, err
		}
	}
	return len(changes), nil
}

// inRow has a refusal name the row that it is about.
func inRow(i int, err error) error {
	var refused *till.Refusal
	if errors.As(err, &refused) {
		refused.Line = i + 1
	}
	return err
}

func priceChanged(name string) error {
	return till.Refuse(till.PriceChanged, name, "", "the price of %q has changed meanwhile: look at it again", name)
}

// By operator_log_subject.
const sqlRepriced = `SELECT 1 FROM operator_log WHERE subject = $1 AND act = '` + string(outbox.LogRepriced) + `' LIMIT 1`

func repricingSubject(id string) string { return "prices " + id }

// Repriced reports whether Reprice has saved the changes with an id.
func (tx *Tx) Repriced(id string) (bool, error) {
	return tx.sql.Find(sqlRepriced, []any{repricingSubject(id)}, new(int64))
}

// It gives the name of the first article whose price is not the one in its row. By the primary key.
const sqlOtherPrice = `SELECT value ->> 2` + db.InRows + `
	AND coalesce((SELECT a.price || ' ' || a.currency FROM articles AS a WHERE a.sku = value ->> 0), '') <> (value ->> 1) LIMIT 1`

// Reprice saves the changes that a percentage has made, all or none, and once for an id. The caller has reckoned them
// outside this transaction, since sales wait for it. If an old price no longer stands, it returns a *till.Refusal before
// anything is written.
func (tx *Tx) Reprice(id string, by till.Repricing, changes []till.PriceChange, who string) (added bool, err error) {
	repeat, err := tx.Repriced(id)
	if err != nil {
		return false, err
	}
	if repeat {
		return false, nil
	}
	for some := range slices.Chunk(changes, db.RowsAtOnce) {
		rows := make([][]string, len(some))
		for i, c := range some {
			rows[i] = []string{c.SKU, textOf(c.Old) + " " + string(c.Currency), c.Name}
		}
		var name string
		differs, err := tx.sql.Find(sqlOtherPrice, []any{db.RowList(rows)}, &name)
		if err != nil {
			return false, err
		}
		if differs {
			return false, priceChanged(name)
		}
	}
	if err := tx.writePrices(changes); err != nil {
		return false, err
	}
	count, percent := strconv.Itoa(len(changes)), by.Percent.String()
	return true, tx.LogAct(outbox.OperatorAction{Who: who, Code: outbox.LogRepriced, Subject: repricingSubject(id), Detail: count + " by " + percent + " %",
		Args: outbox.Says("repriced", "changed", count, "percent", percent)})
}

// $1 is a JSON object of codes and prices. PostgreSQL gets no join, for the reason given at db.OfOwnRow.
const sqlWritePrices = `UPDATE articles SET price = /*SQLite*/ own.price FROM (SELECT key AS own_sku, value AS price FROM jsonb_each($1)) AS own WHERE sku = own_sku
	/*PostgreSQL (SELECT $1::text::jsonb) ->> sku WHERE sku = ANY (ARRAY(SELECT jsonb_object_keys($1::text::jsonb)))*/`

// writePrices changes a column that no index has, which is many times cheaper than put.
func (tx *Tx) writePrices(changes []till.PriceChange) error {
	for some := range slices.Chunk(changes, db.RowsAtOnce) {
		prices := make(map[string]string, len(some))
		for _, c := range some {
			prices[c.SKU] = textOf(c.New)
		}
		object, _ := json.Marshal(prices) // texts always can be
		if err := tx.sql.Do(sqlWritePrices, string(object)); err != nil {
			return err
		}
	}
	return nil
}
