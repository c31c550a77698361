package shop

import (
	"cmp"
	"slices"

	"comanda/store/db"
)

// A payment may have several names, such as Stripe's charge and intent. One of them is its main name, which stands for all
// in movements.payment. The table names has it in the column thing.

const sqlThing = `SELECT thing FROM names WHERE name = $1`

// paymentCalled returns a payment's main name.
func (tx *Tx) paymentCalled(name string) (string, error) {
	if name == "" {
		return "", nil
	}
	_, err := tx.sql.Find(sqlThing, []any{name}, &name)
	return name, err
}

const (
	// All names of the payment $1, by names_thing.
	namesOfPayment  = `SELECT CAST($1 AS TEXT) AS name UNION SELECT name FROM names WHERE thing = (` + sqlThing + `)`
	sqlPaymentNames = namesOfPayment + ` ORDER BY 1`

	// By sales_payments and movements_payment. Decided orders come first.
	sqlOrdersPaidBy = `SELECT p.order_id, o.order_id IS NOT NULL FROM (
	SELECT order_id, first_at AS at FROM sales WHERE payment_id IS NOT NULL AND payment_id IN (` + namesOfPayment + `)
	UNION ALL SELECT order_id, known_at FROM movements WHERE payment <> '' AND payment = coalesce((` + sqlThing + `), $1) AND kind = 'payment') AS p
	LEFT JOIN orders AS o ON o.order_id = p.order_id ORDER BY o.order_id IS NULL, o.seq, p.at, p.order_id`
)

// PaymentNames lists all names that are known of a payment, the given one included.
func (tx *Tx) PaymentNames(payment string) ([]string, error) {
	return db.Collect(tx.sql, sqlPaymentNames, []any{payment}, db.ScanText)
}

// OrdersPaidBy lists the orders and the undecided sales that name a payment by any of its names: the decided ones first,
// and the oldest first.
func (tx *Tx) OrdersPaidBy(payment string) ([]string, error) {
	all, _, err := tx.ordersPaidBy(payment)
	return all, err
}

// ordersPaidBy also returns the payment's owner: the order that was first decided with it, or "".
func (tx *Tx) ordersPaidBy(payment string) (all []string, owner string, err error) {
	if payment == "" {
		return nil, "", nil
	}
	err = tx.sql.Each(sqlOrdersPaidBy, []any{payment}, func(scan func(...any) error) error {
		var id string
		var decided bool
		err := scan(&id, &decided)
		if decided {
			owner = cmp.Or(owner, id)
		}
		if id != "" && !slices.Contains(all, id) { // a capture may be known before its order
			all = append(all, id)
		}
		return err
	})
	return all, owner, err
}

// mainNamesOf lists the main names of the payments with these names, without repeats.
func (tx *Tx) mainNamesOf(names []string) (mainNames []string, err error) {
	for _, name := range names {
		main, err := tx.paymentCalled(name)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(mainNames, main) {
			mainNames = append(mainNames, main)
		}
	}
	return mainNames, nil
}

var sqlRenameThing = []string{
	`INSERT INTO names (name, thing) VALUES ($1, $2) ON CONFLICT (name) DO NOTHING`,
	`UPDATE names SET thing = $2 WHERE thing = $1`,
	`UPDATE movements SET payment = $2 WHERE payment = $1 AND payment <> '' AND payment <> $2`,
}

// joinNames notes that several main names are of one payment. The first stays its main name.
func (tx *Tx) joinNames(mainNames []string) error {
	owners := 0
	for _, name := range mainNames {
		_, owner, err := tx.ordersPaidBy(name)
		if err != nil {
			return err
		}
		if owner != "" {
			owners++
		}
	}
	payment := mainNames[0]
	for _, name := range mainNames {
		if err := tx.sql.ExecAll(sqlRenameThing, name, payment); err != nil {
			return err
		}
	}
	if owners > 1 {
		if err := tx.holdLaterOrders(payment); err != nil {
			return err
		}
	}
	if err := tx.touchPaidBy(payment); err != nil {
		return err
	}
	return tx.adoptMovements(payment)
}

// holdLaterOrders holds the decided orders that turn out to have the payment of an earlier one: it is one sale, told twice.
func (tx *Tx) holdLaterOrders(payment string) error {
	all, owner, err := tx.ordersPaidBy(payment)
	if err != nil {
		return err
	}
	for _, id := range all {
		if id == owner {
			continue
		}
		if err := tx.HoldSamePayment(id, owner); err != nil {
			return err
		}
	}
	return nil
}

const (
	sqlAnyMovementOf = `SELECT 1 FROM movements WHERE payment = $1 AND payment <> '' AND (kind <> 'payment' OR teller = 'gateway') LIMIT 1`
	sqlAdopt         = `UPDATE movements SET order_id = $2 WHERE payment = $1 AND payment <> '' AND +order_id = ''`
)

// adoptMovements gives the refunds that were reported of a payment before it had an order to its owner.
func (tx *Tx) adoptMovements(payment string) error {
	reported, err := tx.sql.Find(sqlAnyMovementOf, []any{payment}, new(int64))
	if err != nil {
		return err
	}
	if !reported {
		return nil
	}
	all, owner, err := tx.ordersPaidBy(payment)
	if err != nil {
		return err
	}
	tx.touch(all...)
	if owner == "" {
		return nil
	}
	return tx.sql.Do(sqlAdopt, payment, owner)
}

func (tx *Tx) touchPaidBy(payment string) error {
	all, _, err := tx.ordersPaidBy(payment)
	tx.touch(all...)
	return err
}

// The orders of sqlOrdersPaidBy for the payments in the TextList $1, by the same indexes.
const (
	sqlOrdersPaidByAny = `SELECT order_id FROM sales WHERE payment_id IS NOT NULL AND payment_id` + inSubquery + `SELECT value FROM json_each($1, '$')
		UNION ALL SELECT name FROM names WHERE thing` + inSubquery + `SELECT thing FROM names WHERE name` + InTexts + endSubquery + endSubquery + `
	UNION SELECT order_id FROM movements WHERE payment <> '' AND kind = 'payment' AND payment` + inSubquery + `
		SELECT coalesce((SELECT thing FROM names WHERE name = k.value), k.value) FROM json_each($1, '$') AS k` + endSubquery + ` ORDER BY 1`

	// PostgreSQL gets an array, which it can't plan as a join that walks the whole table.
	inSubquery  = ` /*SQLite*/ IN ( /*PostgreSQL = ANY (ARRAY(*/ `
	endSubquery = ` /*SQLite*/ ) /*PostgreSQL ))*/`
)

// touchPaidByAny is touchPaidBy for any number of payments.
func (tx *Tx) touchPaidByAny(payments []string) error {
	if len(payments) == 0 {
		return nil
	}
	orders, err := db.Collect(tx.sql, sqlOrdersPaidByAny, []any{TextList(payments)}, db.ScanText)
	tx.touch(orders...)
	return err
}
