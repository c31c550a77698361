package mapping

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"comanda/handlers/shop/order"
)

// The names of an order's fields, as a mapping gives them.
const (
	orderFields = "event_id order_id customer_id amount amount_minor currency given_back given_back_minor paid_at created_at unpaid collect on_hold presumed_paid refs line_items " +
		"customer_inferred former_unpaid former_amount former_amount_minor line_items_net collected total total_minor deposit deposit_minor outstanding outstanding_minor " + reportFields + " " + descriptionFields
	lineFields = "sku alias quantity refs " + soldFields
)

// sale reads the object that a mapping gave. Every fault is told at once.
func (m *Mapping) sale(v any, from order.Sender) (Result, error) {
	fields, isObject := v.(map[string]any)
	if !isObject {
		return Result{}, fmt.Errorf(`map gave %s: give an order, or skip("why")`, found(v))
	}
	r := reader{fields: fields, from: from, units: m.units}
	r.note(known(fields, "the order", orderFields))
	s := &Sale{Order: &order.Order{}}
	s.Order.EventID = r.eventID()
	s.Order.OrderID = r.id("order_id")
	s.Order.CustomerID, s.Guest = r.customer(s.Order.OrderID)
	s.Order.Currency = r.currency()
	s.Order.Amount, s.GivenBack = r.amount(s.Order.Currency), r.givenBack(s.Order.Currency)
	s.PaidAt, s.CreatedAt = r.time("paid_at"), r.time("created_at")
	s.Order.Unpaid = r.flag("unpaid", false)
	r.deposit(s.Order)
	s.Collect = r.flag("collect", false) && !s.Order.Unpaid
	s.OnHold = r.flag("on_hold", false)
	s.Refs = r.refs(fields["refs"], "refs")
	r.lines(s)
	r.describe(s)
	s.CustomerInferred = r.flag("customer_inferred", false)
	s.FormerUnpaid = r.flag("former_unpaid", false)
	s.PresumedPaid = r.flag("presumed_paid", false)
	s.FormerAmount, _ = r.optionalMoney("former_amount", s.Order.Currency)
	s.NetLines = r.flag("line_items_net", false)
	result := Result{Kind: Order, Sale: s}
	if s.Order.Currency != "" { // without it every refund would be a further fault
		result.Report, s.GivenBack = r.report(s.Refs["payment"], s.Order.Currency, s.GivenBack)
		result.Report.Out = r.stockOut(false)
		if total, given := r.optionalMoney("total", s.Order.Currency); given {
			result.Report.Total = &total
		}
		r.collected(&result, s.Order.Currency)
	}
	if err := r.err(); err != nil {
		return Result{OrderID: s.Order.OrderID}, err
	}
	return result, nil
}

// collected reads what the shop has got for an order. An odd amount is left out, since it must not cost the whole message.
func (r *reader) collected(result *Result, currency string) {
	given := r.fields["collected"]
	if given == nil {
		return
	}
	lenient := reader{units: r.units}
	amount := lenient.money("collected", given, currency)
	if lenient.err() != nil {
		return
	}
	if !amount.IsZero() {
		result.Collected = &amount
		result.Currency = currency
	}
}

// skippedVersion reads skip_if_new("why"; order). Most such orders are never decided, so one that can't be read is only skipped.
func (m *Mapping) skippedVersion(v *verdict, from order.Sender) Result {
	result, err := m.sale(v.item, from)
	if err != nil {
		result = Result{}
	}
	result.Kind, result.Why = Skip, v.why
	return result
}

// id reads an id that must be there.
func (r *reader) id(field string) string {
	id, err := ownID(field, r.fields[field], r.from)
	r.note(err)
	return id
}

// ownID reads an id, as text or as the digits of a number, and puts the sender's prefix before it.
func ownID(field string, v any, from order.Sender) (string, error) {
	if v == nil {
		return "", fmt.Errorf("%s is missing or null: the expression found no such field in the body", field)
	}
	id, err := digits(v)
	if err == nil && strings.ContainsRune(id, utf8.RuneError) { // two ids would be one
		err = errors.New("must be valid Unicode, without half of a surrogate pair")
	}
	if err == nil {
		id, err = from.ID(id)
	}
	if err != nil {
		return "", fmt.Errorf("%s %w", field, err)
	}
	return id, nil
}

// eventID may be missing: then the caller takes the delivery's hash.
func (r *reader) eventID() string {
	if v := r.fields["event_id"]; v == nil || v == "" {
		return ""
	}
	return r.id("event_id")
}

// customer is the vendor's customer, or for a guest one of the order's own.
func (r *reader) customer(orderID string) (id string, guest bool) {
	v, given := r.fields["customer_id"]
	if !given {
		r.note(errors.New("customer_id is missing: give null for a guest"))
	}
	if v == nil || v == "" {
		return guestID(orderID, r.from), true
	}
	return r.id("customer_id"), false
}

func (r *reader) currency() string {
	code, isText := r.fields["currency"].(string)
	code = strings.ToUpper(code)
	if _, known := order.Digits(code); isText && known {
		return code
	}
	r.note(fmt.Errorf("currency must be a code of ISO 4217 such as MXN, not %s", found(r.fields["currency"])))
	return ""
}

// lines reads the order's lines. Those of one SKU are summed; the first one's refs count.
func (r *reader) lines(s *Sale) {
	items, isArray := r.fields["line_items"].([]any)
	if !isArray {
		r.note(fmt.Errorf("line_items must be an array, [] for an order without lines, not %s", found(r.fields["line_items"])))
		return
	}
	if len(items) > maxLines {
		r.note(fmt.Errorf("line_items must hold at most %d lines, not %d", maxLines, len(items)))
		return
	}
	s.Order.RawLines = len(items)
	index := make(map[string]int, len(items))
	for i, item := range items {
		name := fmt.Sprintf("line_items[%d]", i)
		line, refs := r.line(item, name)
		line.Sold = r.sold(item, s.Order.Currency)
		s.Given = append(s.Given, GivenLine{line, aliasOf(item), refs})
		r.wrong(name+".quantity", s.addLine(index, line, refs))
	}
}

const maxLines = 1_000

func (r *reader) line(v any, name string) (line order.Line, refs map[string]string) {
	fields, isObject := v.(map[string]any)
	if !isObject {
		r.note(fmt.Errorf("%s must be an object with sku and quantity, not %s", name, found(v)))
		return line, nil
	}
	r.note(known(fields, name, lineFields))
	sku, err := ownID(name+".sku", fields["sku"], order.Sender{})
	r.note(err)
	line.SKU = sku
	quantity, err := exact(fields["quantity"])
	if err == nil {
		if line.Quantity, line.Part, err = order.ParseQuantity(quantity); err != nil {
			err = fmt.Errorf("%w (it is %s)", err, found(fields["quantity"]))
		}
	}
	r.wrong(name+".quantity", err)
	return line, r.refs(fields["refs"], name+".refs")
}
