package mapping

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"comanda/handlers/order"
)

// The names of an order's fields, as a mapping gives them.
const (
	orderFields = "event_id order_id customer_id amount amount_minor currency given_back given_back_minor paid_at created_at unpaid refs line_items"
	lineFields  = "sku quantity refs"
)

// sale reads the object that a mapping gave. Every fault is told at once.
func (m *Mapping) sale(v any, from order.Sender) (*Sale, error) {
	fields, isObject := v.(map[string]any)
	if !isObject {
		return nil, fmt.Errorf(`map gave %s: give an order, or skip("why")`, found(v))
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
	s.Order.Unpaid = r.unpaid()
	s.Refs = r.refs(fields["refs"], "refs")
	r.lines(s)
	return s, r.err()
}

// maxFaults bounds a message: a thousand lines may all be wrong.
const maxFaults = 5

// reader collects the faults of an order.
type reader struct {
	fields map[string]any
	from   order.Sender
	units  units
	faults []error
}

func (r *reader) note(err error) {
	if err != nil {
		r.faults = append(r.faults, err)
	}
}

// wrong notes a field's fault.
func (r *reader) wrong(field string, err error) {
	if err != nil {
		r.note(fmt.Errorf("%s %w", field, err))
	}
}

func (r *reader) err() error {
	if len(r.faults) == 0 {
		return nil
	}
	texts := make([]string, 0, maxFaults)
	for _, err := range r.faults[:min(len(r.faults), maxFaults)] {
		texts = append(texts, err.Error())
	}
	if more := len(r.faults) - maxFaults; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return errors.New(strings.Join(texts, "; "))
}

// known refuses fields that comanda does not read: a slip of the pen would be left out in silence.
func known(fields map[string]any, whose, names string) error {
	all := strings.Fields(names)
	var strange []string
	for name := range fields {
		if !slices.Contains(all, name) {
			strange = append(strange, name)
		}
	}
	if strange == nil {
		return nil
	}
	slices.Sort(strange)
	return fmt.Errorf("%s has a field %s that means nothing here: the fields are %s", whose, named(strange[0]), strings.Join(all, ", "))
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

func (r *reader) unpaid() bool {
	v := r.fields["unpaid"]
	unpaid, isBool := v.(bool)
	if v != nil && !isBool {
		r.note(fmt.Errorf("unpaid must be true or false, not %s", found(v)))
	}
	return unpaid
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
		at, isKnown := index[line.SKU]
		if isKnown {
			r.wrong(name+".quantity", s.Order.Lines[at].Add(line))
			continue
		}
		index[line.SKU] = len(s.Order.Lines)
		s.Order.Lines = append(s.Order.Lines, line)
		s.LineRefs = append(s.LineRefs, refs)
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
