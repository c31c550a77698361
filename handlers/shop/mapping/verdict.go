package mapping

import (
	"strings"
	"unicode"

	"github.com/itchyny/gojq"

	"comanda/handlers/shop/order"
	"comanda/schema/book"
	"comanda/schema/money"
)

// Kind says whether a delivery is an order, or which other thing.
type Kind string

// The kinds of a Result.
const (
	Order Kind = "order" // Sale is set
	Skip  Kind = "skip"  // no order to decide, for the reason in Why; Sale is set if it is a version for an order that is decided
	Gone  Kind = "gone"  // the order OrderID was cancelled, voided or given back: Why
	News  Kind = "news"  // a word on a refund: News is set
)

// Result is a mapped delivery.
type Result struct {
	Kind    Kind
	Why     string
	OrderID string // for Gone, and beside an error if the id could be read; as comanda keeps it, with the sender's prefix
	Payment string // for Gone and News: the id of the payment that it is about, or ""
	News    *NewsItem
	NotPaid *NotPaid // for a Skip by not_paid
	Sale    *Sale
	Report  *book.Report // all that the delivery says of money; nil for a Skip without a Sale. Its movements have no Source yet.

	Refs      map[string]string // for Gone: the vendor's ids, as those of an order, or nil
	Collected *money.Amount     // for Gone and Order: what the shop had got for the order; nil if nothing, or if that can't be read
	Currency  string            // of Collected
	LastLines *Sale             // for Gone: the lines with which the order has ended, and its total or 0; nil if none can be read
}

// maxWhy is how many bytes a reason may have.
const maxWhy = 500

// verdict is the result of skip, gone and news. It is never a value within jq: a halt carries it out.
type verdict struct {
	kind Kind
	why  string // of skip
	item any    // the object of gone, news or not_paid, or the order of skip_if_new

	notPaid bool
}

// halt makes the one error that no try, ? or // of jq can catch.
var halt = func() *gojq.Code {
	query, err := gojq.Parse("halt_error")
	if err != nil {
		panic(err)
	}
	code, err := gojq.Compile(query)
	if err != nil {
		panic(err)
	}
	return code
}()

func (v *verdict) end() any {
	failure, _ := halt.Run(v).Next()
	return failure
}

func skip(_ any, args []any) any { return (&verdict{kind: Skip, why: text(args[0])}).end() }

func skipIfNew(_ any, args []any) any {
	return (&verdict{kind: Skip, why: text(args[0]), item: args[1]}).end()
}

func news(_ any, args []any) any { return (&verdict{kind: News, item: args[0]}).end() }

// text is a reason as a person reads it: one line, not too long.
func text(v any) string {
	s, isText := v.(string)
	if !isText {
		s = found(v)
	}
	if len(s) > maxWhy {
		s = strings.ToValidUTF8(s[:maxWhy], "") + "…"
	}
	s = strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, s))
	if s == "" {
		return "no reason given"
	}
	return s
}

// result turns the verdict into the Result for this sender.
func (v *verdict) result(from order.Sender, u units) (Result, error) {
	switch v.kind {
	case Gone:
		return goneResult(v.item, from, u)
	case News:
		return newsResult(v.item, from, u)
	}
	if v.notPaid {
		return notPaidResult(v.item, from)
	}
	return Result{Kind: Skip, Why: v.why}, nil
}
