package views

import (
	"slices"
	"strings"
	"unicode"

	"comanda/store/shop"
)

// Buyers' names are personal data that goes with the messages, so the index has none, and a search reads them. An order
// counts under its present name, if it is decided or held.
const sqlBuyersLike = `SELECT s.order_id, coalesce(o.rowid, 0), given.name_fold
	FROM delivery_names AS given CROSS JOIN deliveries AS message CROSS JOIN sales AS s LEFT JOIN orders AS o ON o.order_id = s.order_id
	WHERE given.name_fold LIKE $1 AND message.id = given.delivery_id AND s.order_id = message.order_id
	AND (o.order_id IS NOT NULL OR s.state = 'held') AND given.name = ` + shop.BuyerOfSale + ` ORDER BY given.delivery_id DESC LIMIT $2`

// addBuyers lets a word's condition hold for the newest orders whose buyer has it in their name. more reports that older
// ones were left out.
func (tx *Tx) addBuyers(c *condition, word string) (more bool, err error) {
	if !strings.ContainsFunc(word, unicode.IsLetter) {
		return false, nil
	}
	reading, rows := readingsOf(word, nil)[0], 0
	c.bought = map[string]int64{}
	err = tx.sql.Each(sqlBuyersLike, []any{"%" + strings.Join(wordsOf(word), "%") + "%", mostNamesRead}, func(scan func(...any) error) error {
		var id, name string
		var number int64
		err := scan(&id, &number, &name)
		rows++
		if reading.holds(nameTerms(name)) {
			c.bought[id] = number
		}
		return err
	})
	return rows == mostNamesRead, err
}

// NameBuyers gives each customer whom the book does not name the buyer's name of their newest order.
func (tx *Tx) NameBuyers(customers ...*shop.Customer) error {
	customers = slices.DeleteFunc(slices.Clone(customers), func(c *shop.Customer) bool {
		return c.Label() != c.ID || !strings.Contains(c.ID, "/") // only a source's orders have buyers
	})
	if len(customers) == 0 {
		return nil
	}
	shared, err := tx.readIndex()
	if err != nil {
		return err
	}
	shared.backlogTerms(0) // once for all
	return tx.sql.ForAll(len(customers), func(i int) error {
		r := *shared // a walk has its own effort
		numbers, _, err := r.walk([]*condition{anyTerm(exactTerm(customerTerms(customers[i].ID)[0]))}, r.Newest+1, toOlder, 1)
		if err == nil && len(numbers) > 0 {
			_, err = tx.sql.Find(sqlBuyerOfOrder, []any{numbers[0]}, &customers[i].Buyer)
		}
		return err
	})
}

const sqlBuyerOfOrder = `SELECT ` + shop.BuyerOfSale + ` FROM orders AS s WHERE s.rowid = $1`
