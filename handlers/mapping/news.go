package mapping

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"comanda/handlers/order"
)

// NewsItem is a vendor's news of a refund. Every text but State may be "".
type NewsItem struct {
	OrderID  string // as comanda keeps it: with the sender's prefix
	Payment  string // the id of the refunded payment
	Refund   string // the vendor's id of the refund
	Key      string // our key of the refund
	State    string // in the vendor's own word
	Is       string `json:",omitempty"` // done, pending or failed; "" leaves it to State
	Amount   string // in major units
	Currency string // ISO 4217, upper case
	Says     string
}

// The vendors' words for the ends of a refund.
var (
	refundFailed = regexp.MustCompile(`(?i)fail|cancel|reject|declin|refus|revers|false`)
	refundDone   = regexp.MustCompile(`(?i)^(succeeded|success|completed|approved|refunded|done|refund true)$`)
)

// Outcome is "done", "failed" or "pending". A state that is not known is pending: it ends nothing.
func (n NewsItem) Outcome() string {
	switch {
	case n.Is != "":
		return n.Is
	case refundFailed.MatchString(n.State):
		return "failed"
	case refundDone.MatchString(n.State):
		return "done"
	}
	return "pending"
}

const newsFields = "order_id payment refund key state is amount amount_minor currency says"

// newsItem reads the argument of news.
func newsItem(v any, from order.Sender, u units) (*NewsItem, error) {
	fields, isObject := v.(map[string]any)
	if !isObject {
		return nil, fmt.Errorf("news was given %s: give an object such as { refund: .id, state: .status }", found(v))
	}
	r := reader{fields: fields, from: from, units: u}
	r.note(known(fields, "news", newsFields))
	n := &NewsItem{Payment: r.word("payment"), Refund: r.word("refund"), Key: r.word("key"), State: r.word("state"), Is: r.word("is"), Says: r.says()}
	if !slices.Contains([]string{"", "done", "pending", "failed"}, n.Is) {
		r.note(fmt.Errorf(`news is %q: give "done", "pending" or "failed", or leave is out`, n.Is))
	}
	if n.State == "" {
		r.note(errors.New("news has no state: give the vendor's own word, such as state: .status"))
	}
	if fields["order_id"] != nil {
		n.OrderID = r.id("order_id")
	}
	if fields["currency"] != nil {
		n.Currency = r.currency()
	}
	if fields["amount"] != nil || fields["amount_minor"] != nil {
		if n.Currency == "" {
			r.note(errors.New("news has an amount and no currency: give both"))
		}
		n.Amount = r.amount(n.Currency).String()
	}
	return n, r.err()
}

// says is for people alone: it may be cut.
func (r *reader) says() string {
	if r.fields["says"] == nil {
		return ""
	}
	return text(r.fields["says"])
}

// word reads a text that may be missing. Ids and keys are compared with others later: they are whole, or a fault.
func (r *reader) word(field string) string {
	v := r.fields[field]
	if v == nil {
		return ""
	}
	s, err := digits(v)
	if err == nil && (len(s) > maxWhy || strings.ContainsFunc(s, unicode.IsControl)) {
		err = fmt.Errorf("must have at most %d bytes and no control characters", maxWhy)
	}
	r.wrong(field, err)
	return s
}
