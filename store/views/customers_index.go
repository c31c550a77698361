package views

import (
	"context"
	"strings"

	"comanda/store/db"
	"comanda/store/outbox"
)

// The customer index has the trigrams of each customer's folded name and id. It is written in the background, since
// orders would wait for the trigrams of an imported list. Readers add the customers that it lacks.

const (
	searchedText = `name_fold || ' ' || id_fold`
	isUnindexed  = `indexed_as <> ` + searchedText // the condition of customers_unindexed
	lastNumber   = `coalesce((SELECT max(index_number) FROM customers WHERE index_number > 0), 0)`

	trigramRunes = 3
)

// trigramsOf returns three characters from each place in each word, and fewer at its end: "ana", "na" and "a". So any
// shorter part of a word is the beginning of a trigram. Trigrams are stored, and their form must not change.
func trigramsOf(text string) (trigrams []string) {
	for word := range strings.FieldsSeq(text) {
		runes := []rune(word)
		for i := range runes {
			trigrams = append(trigrams, string(runes[i:min(i+trigramRunes, len(runes))]))
		}
	}
	return trigrams
}

const sqlCustomerBacklog = `SELECT count(*) FROM (SELECT 1 FROM customers WHERE ` + isUnindexed + ` LIMIT $1) AS backlog`

// indexCustomers is Index for the customers.
func (d *DB) indexCustomers(ctx context.Context, least int64, rest func(newest int64)) error {
	least = max(1, least)
	for ctx.Err() == nil {
		var backlog, newestOrder int64
		err := d.View(ctx, func(tx *Tx) error {
			return tx.Together(tx.find(sqlCustomerBacklog, []any{least}, &backlog), tx.find(sqlIndexCursor, nil, new(int64), &newestOrder))
		})
		if err != nil {
			return err
		}
		if backlog < least {
			return nil
		}
		err = d.Accept(ctx, func(tx *outbox.Tx) error { return In(tx).indexCustomerSet() })
		if err != nil {
			return err
		}
		if rest != nil {
			rest(newestOrder)
		}
	}
	return ctx.Err()
}

// indexedCustomer is a customer's text as it is, and as the index has it.
type indexedCustomer struct {
	id              string
	number          int64
	text, indexedAs string
}

const selectIndexedCustomers = `SELECT customer_id, index_number, ` + searchedText + `, indexed_as FROM customers`

func scanIndexedCustomer(scan func(...any) error, c *indexedCustomer) error {
	return scan(&c.id, &c.number, &c.text, &c.indexedAs)
}

const (
	sqlUnindexedCustomers = selectIndexedCustomers + ` WHERE ` + isUnindexed + ` LIMIT $1`
	sqlLastCustomerNumber = `SELECT ` + lastNumber
	sqlCustomerIsIndexed  = `UPDATE customers SET index_number = $2, indexed_as = ` + searchedText + ` WHERE customer_id = $1`
)

// indexCustomerSet indexes the next new or renamed customers.
func (tx *Tx) indexCustomerSet() error {
	var set []indexedCustomer
	var last int64
	err := tx.Together(tx.find(sqlLastCustomerNumber, nil, &last),
		db.CollectInto(&set, tx.sql, sqlUnindexedCustomers, []any{IndexSet}, scanIndexedCustomer))
	if err != nil {
		return err
	}
	outdated, present := trigramBits{}, trigramBits{}
	var numbered [][]any
	for _, c := range set {
		if c.number == 0 {
			last++
			c.number = last
		}
		outdated.add(c.number, c.indexedAs)
		present.add(c.number, c.text)
		numbered = append(numbered, []any{c.id, c.number})
	}
	if !tx.sql.SharesTrips() { // the sequence links a -wal to its file
		if _, err := tx.sql.Seq(); err != nil {
			return err
		}
	}
	if err := tx.removeBits(sqlRemoveTrigram, outdated); err != nil {
		return err
	}
	return tx.Together(
		func() error { return tx.addBits(sqlAddTrigrams, present) },
		func() error { return tx.sql.ExecEach(sqlCustomerIsIndexed, numbered) })
}

// trigramBits are rows of customer_trigrams.
type trigramBits map[termRow]int64

func (b trigramBits) add(number int64, text string) {
	for _, trigram := range trigramsOf(text) {
		b[termOf(number, trigram)] |= bitOf(number)
	}
}

const sqlAddTrigrams = `INSERT INTO customer_trigrams (segment, block, trigram, bits) SELECT $2, $3, value ->> 0, CAST(value ->> 1 AS BIGINT)` + db.InRows + `
	ON CONFLICT (segment, trigram, block) DO UPDATE SET bits = customer_trigrams.bits | excluded.bits`

var sqlRemoveTrigram = []string{
	`DELETE FROM customer_trigrams WHERE segment = $1 AND trigram = $2 AND block = $3 AND bits = $4`,
	`UPDATE customer_trigrams SET bits = bits - (bits & $4) WHERE segment = $1 AND trigram = $2 AND block = $3`,
}

const sqlIndexedCustomer = selectIndexedCustomers + ` WHERE customer_id = $1`

// ForgetTrigrams takes a customer out of the customer index. The caller then deletes the customer's row.
func ForgetTrigrams(tx *Tx, customer string) error {
	c, _, err := db.First(tx.sql, sqlIndexedCustomer, []any{customer}, scanIndexedCustomer)
	if err != nil {
		return err
	}
	stored := trigramBits{}
	stored.add(c.number, c.indexedAs)
	return tx.removeBits(sqlRemoveTrigram, stored)
}
