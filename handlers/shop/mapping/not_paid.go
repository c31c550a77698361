package mapping

import (
	"fmt"
	"time"

	"comanda/handlers/shop/order"
)

const notPaidFields = "order_id why created_at updated_at"

// NotPaid is an order that is skipped until it is paid, at a vendor that will not say when that was.
type NotPaid struct {
	OrderID   string    // with the sender's prefix
	CreatedAt time.Time // as the order will give it once it is paid; zero when not given
	UpdatedAt time.Time // zero when not given
}

func notPaid(_ any, args []any) any {
	return (&verdict{kind: Skip, why: "not paid", item: args[0], notPaid: true}).end()
}

// notPaidResult reads the argument of not_paid. An odd id or time costs only the note, since the message is skipped anyway.
func notPaidResult(v any, from order.Sender) (Result, error) {
	fields, isObject := v.(map[string]any)
	if !isObject {
		return Result{}, fmt.Errorf(`not_paid was given %s: give an object such as { order_id: .id, why: "not paid" }`, found(v))
	}
	if err := known(fields, "not_paid", notPaidFields); err != nil {
		return Result{}, err
	}
	result := Result{Kind: Skip, Why: "not paid"}
	if fields["why"] != nil {
		result.Why = text(fields["why"])
	}
	r := reader{fields: fields, from: from}
	seen := NotPaid{OrderID: r.id("order_id"), CreatedAt: r.time("created_at"), UpdatedAt: r.time("updated_at")}
	if r.err() == nil {
		result.NotPaid = &seen
	}
	return result, nil
}
