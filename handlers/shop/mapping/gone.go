package mapping

import (
	"fmt"

	"comanda/handlers/shop/order"
	"comanda/schema/book"
	"comanda/schema/money"
)

const goneFields = "order_id why is payment currency collected refs line_items total " + reportFields

// gone takes an object, or the short form of an id, a reason and perhaps the payment that was refunded.
func gone(_ any, args []any) any {
	if len(args) == 1 {
		return (&verdict{kind: Gone, item: args[0]}).end()
	}
	fields := map[string]any{"order_id": args[0], "why": text(args[1]), "is": "cancelled"}
	if len(args) > 2 && args[2] != nil && args[2] != "" {
		fields["is"], fields["payment"] = "refunded", args[2]
	}
	return (&verdict{kind: Gone, item: fields}).end()
}

// goneResult reads the argument of gone. What has happened to the money is taken from is alone, never from why.
func goneResult(v any, from order.Sender, u units) (Result, error) {
	fields, isObject := v.(map[string]any)
	if !isObject {
		return Result{}, fmt.Errorf(`gone was given %s: give an object such as { order_id: .id, is: "cancelled" }`, found(v))
	}
	r := reader{fields: fields, from: from, units: u}
	r.note(known(fields, "gone", goneFields))
	id, err := ownID("the order_id of gone", fields["order_id"], from)
	r.note(err)
	result, code := Result{Kind: Gone, OrderID: id, Why: text(fields["is"]), Payment: r.word("payment")}, ""
	if fields["why"] != nil {
		result.Why = text(fields["why"])
	}
	if fields["currency"] != nil {
		code = r.currency()
	}
	result.Report, _ = r.report(result.Payment, code, money.Amount{})
	r.collected(&result, code)
	lenient := reader{} // odd refs must not cost the cancellation
	refs := lenient.refs(fields["refs"], "refs")
	if lenient.err() == nil && len(refs) > 0 {
		result.Refs = refs
	}
	result.LastLines = lastLines(fields, code, u)
	switch is, _ := fields["is"].(string); is {
	case "cancelled":
		result.Report.Ends = book.Cancelled
	case "trashed":
		result.Report.Ends, result.Report.Trashed = book.Cancelled, true
	case "released":
		result.Report.Ends = book.Released
	case "refunded":
		result.Report.AllBack = len(result.Report.Movements) == 0
	default:
		r.note(fmt.Errorf(`is must be "cancelled", "trashed", "refunded" or "released", not %s`, found(fields["is"])))
	}
	result.Report.Out = r.stockOut(result.Report.Ends != "" && !result.Report.Trashed)
	return result, r.err()
}

// lastLines reads the lines of gone and their total. Odd ones must not cost the cancellation.
func lastLines(fields map[string]any, currency string, u units) *Sale {
	if fields["line_items"] == nil {
		return nil
	}
	lenient, s := reader{fields: fields, units: u}, &Sale{Order: &order.Order{Currency: currency}}
	lenient.lines(s)
	if lenient.err() != nil {
		return nil
	}
	total, _ := lenient.optionalMoney("total", currency)
	if lenient.err() == nil {
		s.Order.Amount = total
	}
	return s
}
