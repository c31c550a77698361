package retain

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"comanda/store/backup"
	"comanda/store/outbox"
	"comanda/store/shop"
)

var (
	emailForm = regexp.MustCompile(`^[^\s@/]+@[^\s@/]+\.[^\s@/]+$`)
	plainRun  = regexp.MustCompile(`[a-z0-9]+`)
	// The members under which vendors name the shop and its staff. That address stands in everybody's orders.
	sellersMember = regexp.MustCompile(`(?i)^(payee|merchant|seller|collector|receiver_email|business|employee|staff|shop|store)($|_)`)
)

// email finds one e-mail address in texts, in any letter case, and never as a part of a longer one.
type email struct {
	whole *regexp.Regexp
	hint  string // a part that no encoding changes, by which the database leaves out most texts
}

// foldID is a customer's id as it is compared. Letter case does not count in an e-mail address, and does in any other id.
func foldID(id string) string {
	if emailForm.MatchString(id) {
		return strings.ToLower(id)
	}
	return id
}

func newEmail(address string) (e email) {
	var pattern strings.Builder
	for _, r := range address { // as it is, in a form, or in JSON that was cut off
		fmt.Fprintf(&pattern, `(?:%s|%%%02x|\\u%04x)`, regexp.QuoteMeta(string(r)), r, r)
	}
	e.whole = regexp.MustCompile(`(?i)(?:^|[^\pL\pN._+-])` + pattern.String() + `\.?(?:$|[^\pL\pN._-])`)
	for _, run := range plainRun.FindAllString(strings.ToLower(address), -1) {
		if len(run) > len(e.hint) {
			e.hint = run
		}
	}
	return e
}

func (e email) isIn(text string) bool {
	var doc any
	if json.Unmarshal([]byte(text), &doc) != nil {
		doc = text
	}
	return e.isInValue(doc)
}

func (e email) isInValue(v any) bool {
	switch v := v.(type) {
	case string:
		return e.whole.MatchString(v)
	case []any:
		return slices.ContainsFunc(v, e.isInValue)
	case map[string]any:
		for name, member := range v {
			if e.whole.MatchString(name) || (!sellersMember.MatchString(name) && e.isInValue(member)) {
				return true
			}
		}
	}
	return false
}

// The texts of a slice that have the hint $3, each after a line with its owner: "o" and an order's id, or a letter for the
// table and the row's id.
const (
	ownedTexts = `owner || '` + "\n" + `' || doc FROM (SELECT `
	hasHint    = `) AS texts WHERE instr(lower(doc), $3) > 0`

	sqlEventEmails    = `SELECT ` + ownedTexts + `'o' || order_id AS owner, ` + shop.BodyText + ` AS doc FROM events WHERE rowid > $1 AND rowid <= $2` + hasHint
	sqlRefusedEmails  = `SELECT ` + ownedTexts + `'r' || id AS owner, ` + shop.BodyText + ` AS doc FROM refused_bodies WHERE id > $1 AND id <= $2` + hasHint
	sqlTicketEmails   = `SELECT ` + ownedTexts + `'t' || id AS owner, payload AS doc FROM outbox WHERE id > $1 AND id <= $2` + hasHint
	sqlResultEmails   = `SELECT ` + ownedTexts + `'t' || step AS owner, result AS doc FROM (` + resultsOfSlice + `) AS results` + hasHint
	sqlDeliveryEmails = `SELECT ` + ownedTexts + `CASE WHEN EXISTS (SELECT 1 FROM sales WHERE order_id = d.order_id) OR EXISTS (SELECT 1 FROM orders WHERE order_id = d.order_id)
		THEN 'o' || d.order_id ELSE 'd' || id END AS owner, CASE part WHEN 0 THEN ` + shop.BodyText + ` ELSE ` + answerText + ` END AS doc
		FROM deliveries AS d JOIN delivery_bodies AS b ON b.delivery_id = id LEFT JOIN delivery_answers AS a ON a.delivery_id = id, (SELECT 0 AS part UNION SELECT 1) AS parts
		WHERE id > $1 AND id <= $2` + hasHint
	// The buyers that rules on orders keep. Each is of a sale.
	sqlBuyerEmails = `SELECT ` + ownedTexts + `'o' || h.order_id AS owner, buyer AS doc FROM handover_details AS h
		WHERE h.order_id IN (SELECT order_id FROM sales WHERE rowid > $1 AND rowid <= $2)` + hasHint
)

// traceEmail adds the rows that hold an e-mail address, and the guests who have ordered with it. A customer with an id of
// their own is only noted: the address may be that of a gift's recipient.
func (d *DB) traceEmail(ctx context.Context, address string, t *traces) error {
	e := newEmail(address)
	lists := map[byte]*[]string{'o': &t.orders, 'd': &t.deliveries, 'r': &t.refused, 't': &t.tickets}
	for _, search := range [][2]string{{backup.SQLEventSlice, sqlEventEmails}, {sqlBodySlice, sqlDeliveryEmails}, {sqlSaleSlice, sqlBuyerEmails},
		{sqlRefusedSlice, sqlRefusedEmails}, {sqlTicketSlice, sqlTicketEmails}, {sqlStepSlice, sqlResultEmails}} {
		err := outbox.BySlice(ctx, d.outboxDB, search[0], search[1], []any{e.hint}, func(texts []string) error {
			for _, text := range texts {
				if owner, doc, _ := strings.Cut(text, "\n"); e.isIn(doc) {
					*lists[owner[0]] = append(*lists[owner[0]], owner[1:])
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	if err := d.traceTxResultsByEmail(ctx, e, t); err != nil {
		return err
	}
	for _, id := range distinct(t.orders) {
		if err := d.View(ctx, func(tx *Tx) error { return tx.traceBuyer(id, t) }); err != nil {
			return err
		}
	}
	return nil
}

func (tx *Tx) traceBuyer(orderID string, t *traces) error {
	sale, _, err := tx.shop.Sale(orderID)
	if err != nil {
		return err
	}
	o, decided, err := tx.shop.Order(orderID)
	customer, guest := sale.Customer()
	if decided {
		customer = o.CustomerID
	}
	switch {
	case customer == "" || customer == shop.Forgotten || slices.Contains(t.spellings, customer):
	case guest:
		t.spellings = append(t.spellings, customer)
	default:
		t.others = append(t.others, customer)
	}
	return err
}

func distinct(ids []string) []string { return slices.Compact(slices.Sorted(slices.Values(ids))) }
