package mapping

import (
	"errors"
	"reflect"
	"unicode/utf8"

	"comanda/handlers/text/stray"
)

// A delivery with bytes that are not UTF-8 is mapped twice: with those bytes read as letters, and without them. Where
// the two results differ in more than names and addresses, something would be decided by a guess, and two ids might
// become one. So no field needs a check of its own, whatever an expression has made it of.

var errStrayBytes = errors.New("it holds bytes that are not UTF-8 in an id, an amount or a state: have the shop send UTF-8, or see to this order by hand")

// hasStrayBytes reports whether an expression would see bytes that are not UTF-8.
func (m *Mapping) hasStrayBytes(d Delivery) bool {
	inBatch := m.seesEvent && !utf8.Valid(d.Event)
	return inBatch || !utf8.Valid(d.Body) || !utf8.Valid(d.Asked)
}

// readTwice calls read once for a delivery in UTF-8, and otherwise for both of its readings.
func (m *Mapping) readTwice(d Delivery, read func(Delivery) (Result, Lookup, error)) (Result, Lookup, error) {
	if !m.hasStrayBytes(d) {
		return read(d)
	}
	result, lookup, err := read(d.rewritten(stray.AsLetters))
	other, otherLookup, otherErr := read(d.rewritten(stray.Without))
	failure := Result{OrderID: sameOrderID(result, other)}
	if err != nil {
		return failure, Lookup{}, err
	}
	if errors.Is(otherErr, ErrLimit) { // it may pass
		return failure, Lookup{}, otherErr
	}
	if otherErr != nil {
		return failure, Lookup{}, errStrayBytes
	}
	copyDescriptions(&other, result)
	if lookup != otherLookup || !reflect.DeepEqual(result, other) {
		return failure, Lookup{}, errStrayBytes
	}
	return result, lookup, nil
}

func (d Delivery) rewritten(by func([]byte) []byte) Delivery {
	d.Body, d.Event, d.Asked = by(d.Body), by(d.Event), by(d.Asked)
	return d
}

// sameOrderID is the order that both results name, or "". Its refunds wait for a delivery that is set aside.
func sameOrderID(a, b Result) string {
	named := func(r Result) string {
		if r.Sale != nil {
			return r.Sale.Order.OrderID
		}
		return r.OrderID
	}
	if named(a) != named(b) {
		return ""
	}
	return named(a)
}

// copyDescriptions overwrites the texts that only people read. A skip's reason is none of them, since it tells the state
// for which the delivery was skipped.
func copyDescriptions(to *Result, from Result) {
	if to.Kind == Gone {
		to.Why = from.Why
	}
	if to.News != nil && from.News != nil {
		to.News.Says = from.News.Says
	}
	if to.LastLines != nil && from.LastLines != nil {
		to.LastLines.copyDescriptions(from.LastLines)
	}
	if to.Sale != nil && from.Sale != nil {
		to.Sale.copyDescriptions(from.Sale)
	}
}

func (s *Sale) copyDescriptions(from *Sale) {
	s.Buyer = from.Buyer
	s.Number = from.Number
	s.Shipping.Name = from.Shipping.Name
	for i := range min(len(s.Order.Lines), len(from.Order.Lines)) {
		s.Order.Lines[i].Sold.Name = from.Order.Lines[i].Sold.Name
	}
	for i := range min(len(s.Given), len(from.Given)) {
		s.Given[i].Sold.Name = from.Given[i].Sold.Name
	}
}
