package mapping

import (
	"errors"
	"fmt"

	"comanda/schema/book"
)

// RefundPage reads the result of a target's listed: {refunds, next}. Its entries are those of an order's refunds, with
// payment_names, and each becomes a report of its own. currency is that of entries which name none. The rows come with an
// error too: one odd entry must not hide a refund that was made by hand.
func RefundPage(result any, minorUnits, currency string) (rows []book.Report, next []string, err error) {
	var r reader
	if r.units, err = unitsOf(minorUnits); err != nil {
		return nil, nil, err
	}
	r.within("listed", result, "refunds next", func(page *reader) {
		// A member that the answer lacks is null in jq. Only a page that leads to others may do without refunds.
		refunds, named := page.fields["refunds"]
		leads := !named && page.fields["next"] != nil
		if refunds == nil && !leads {
			page.note(errors.New("refunds is missing: give an array, which is empty if there are none"))
		}
		for i, v := range page.list("refunds", maxRefunds) {
			page.within(fmt.Sprintf("refunds[%d]", i), v, refundFields+" payment_names", func(entry *reader) {
				m := entry.refund(currency)
				if m.OwnID+m.GatewayID == "" {
					entry.note(errors.New("gateway_id is missing: give it, or id in a shop's list"))
					return
				}
				rows = append(rows, book.Report{Movements: []book.Movement{m}, Payments: entry.paymentNames(m.Payment)})
			})
		}
		next = page.next()
	})
	return rows, next, r.err()
}

// next reads null, one text or an array of texts.
func (r *reader) next() (all []string) {
	items, several := r.fields["next"].([]any)
	if !several && r.fields["next"] != nil {
		items = []any{r.fields["next"]}
	}
	for _, v := range items {
		s, _ := v.(string)
		if s == "" {
			r.note(fmt.Errorf("next must be a text, an array of texts or null, not %s", found(v)))
		}
		all = append(all, s)
	}
	return all
}

// Millis reads a formula's time in Unix milliseconds. It is 0 for a value that is no time, so that an odd date fails no refund.
func Millis(value any) int64 {
	r := reader{fields: map[string]any{"at": value}}
	at := r.millis("at")
	if len(r.faults) > 0 {
		return 0
	}
	return at
}
