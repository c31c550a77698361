package upgrade

import (
	"regexp"
	"strings"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// An order in comanda's own format named its payment in its event alone. A sale has a column for it, and needs no row.

// oldNamed is such an order with its refs.
type oldNamed struct {
	orderID, amount, currency string
	payment, vendorOrder      string
	seq, at                   int64
}

const sqlOldRefs = `SELECT o.order_id, o.amount, o.currency, o.seq, o.decided_at,
	coalesce(p.refs, CASE WHEN json_valid(` + shop.BodyText + `) THEN json_extract(` + shop.BodyText + `, '$.refs') END, '')
	FROM orders AS o LEFT JOIN events AS e ON e.event_id = o.event_id LEFT JOIN pruned_orders AS p ON p.order_id = o.order_id
	WHERE o.order_id > $1 AND o.order_id <= $2 AND NOT EXISTS (SELECT 1 FROM sales WHERE order_id = o.order_id)
	AND (p.refs IS NOT NULL OR instr(` + shop.BodyText + `, '"refs"') > 0) ORDER BY o.order_id`

func (tx *transaction) oldRefs(s orderSlice) ([]oldNamed, error) {
	return db.Collect(tx.sql, sqlOldRefs, s.args(), func(scan func(...any) error, n *oldNamed) error {
		var out outbox.Outgoing
		err := scan(&n.orderID, &n.amount, &n.currency, &n.seq, &n.at, &out.SaleRefs)
		refs := out.Refs()
		n.payment, n.vendorOrder = oldName(refs["payment"]), oldName(refs["order"])
		return err
	})
}

// plainWords match a way to pay, such as "cash" or "visa 4242", and texts that no vendor gives.
var plainWords = regexp.MustCompile(`^\pL{0,15}$|[\s\pC]|.{101}`)

// oldName is a ref if it may be a vendor's id, or "". An upgrade does not know the settings that would tell.
func oldName(ref string) string {
	ref = strings.TrimSpace(ref)
	if plainWords.MatchString(ref) {
		return ""
	}
	return ref
}

// mostSharers is the number of orders from which their one ref is taken for a word, such as "till-1", and names no further one.
const mostSharers = 10

// By movements_payment and sales_payments. A sale has no sequence number here.
const sqlPaymentHolders = `SELECT payment, order_id, seq FROM movements WHERE payment <> '' AND payment` + shop.InTexts + ` AND kind = 'payment'
	UNION ALL SELECT payment_id, order_id, 0 FROM sales WHERE payment_id IS NOT NULL AND payment_id` + shop.InTexts

// carryPayments gives orders the names in their refs. Those that had one payment were reckoned apart, and stay so.
func (tx *transaction) carryPayments(s orderSlice) error {
	all, err := tx.oldRefs(s)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return nil
	}
	holders := map[string][]oldNamed{}
	err = tx.sql.Each(sqlPaymentHolders, []any{paymentsOf(all)}, func(scan func(...any) error) error {
		var n oldNamed
		err := scan(&n.payment, &n.orderID, &n.seq)
		holders[n.payment] = append(holders[n.payment], n)
		return err
	})
	if err != nil {
		return err
	}
	var rows carried
	for _, n := range all {
		if n.vendorOrder != "" {
			if err := tx.shop.NameVendorOrder(n.orderID, n.vendorOrder); err != nil {
				return err
			}
		}
		if n.payment != "" && len(holders[n.payment]) < mostSharers {
			rows.carryPayment(n, holders[n.payment])
			holders[n.payment] = append(holders[n.payment], n)
		}
	}
	return tx.writeCarried(rows)
}

func paymentsOf(all []oldNamed) string {
	payments := make([]string, len(all))
	for i, n := range all {
		payments[i] = n.payment
	}
	return shop.TextList(payments)
}

// carryPayment adds an order's payment, and says of each order that has it too that it is shared. The first of them learns
// that with the second, unless it is a sale.
func (c *carried) carryPayment(n oldNamed, others []oldNamed) {
	c.move(book.Movement{Seq: n.seq, OrderID: n.orderID, Payment: n.payment, Kind: book.Payment, Teller: book.Shop, State: book.Done,
		Amount: n.amount, Currency: n.currency, KnownAt: n.at})
	if len(others) > 0 {
		c.remark(n.orderID, book.Remark{Says: book.Shared, Seq: n.seq, At: n.at})
	}
	if len(others) == 1 && others[0].seq != 0 {
		c.remark(others[0].orderID, book.Remark{Says: book.Shared, Seq: others[0].seq, At: n.at})
	}
}
