package mapping

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"comanda/handlers/shop/order"
	"comanda/handlers/text/stray"
)

// maxItems is how many parts one batch may have.
const maxItems = 10_000

// Rules are the settings of a source that say how its deliveries are read.
type Rules struct {
	Each        string            // jq: the parts of a batch; "" takes the body as one
	Ask         string            // jq: the address of a look-up before the mapping, null, or skip("why"); "" asks nothing
	AskOptional bool              // Map also works without the answer of the look-up
	Map         string            // jq: gives an order, skip, gone, news or error
	MinorUnits  string            // whose table moves the decimal point of amount_minor: iso (also ""), stripe or adyen
	With        map[string]string // $with
	URL         string            // $url: the address of the vendor's API

	Tickets       bool // Map gives ticket({…}) or skip, and is run by Mapping.Tickets
	CopiesNothing bool // the shop never records a refund that was made elsewhere, so its reports are Original
}

// Mapping is a source's compiled expressions. It may be used by several goroutines at once.
type Mapping struct {
	each, ask, mapped *expression // nil where there is none
	units             units
	with              map[string]any
	url               string // without a / at its end
	askOptional       bool
	copiesNothing     bool
	seesEvent         bool // an expression reads $event
}

// Delivery is a vendor's request as a mapping sees it.
type Delivery struct {
	Body    []byte            // JSON
	Event   []byte            // the whole batch of which Body is a part; nil when Body is all
	Headers map[string]string // by lower-case name
	Asked   []byte            // JSON: the answer to Question's address; nil without one
}

// Compile reads the expressions. The error names each that is wrong, its line, and what to do.
func Compile(r Rules) (*Mapping, error) {
	m := &Mapping{with: object(r.With), url: strings.TrimRight(r.URL, "/"), askOptional: r.AskOptional, seesEvent: strings.Contains(r.Ask+r.Map, "$event")}
	m.copiesNothing = r.CopiesNothing
	var faults [4]error
	m.units, faults[0] = unitsOf(r.MinorUnits)
	m.each, faults[1] = compile("each", r.Each)
	m.ask, faults[2] = compile("ask", r.Ask)
	if r.Tickets {
		m.mapped, faults[3] = compileTicketMap("map", r.Map)
	} else {
		m.mapped, faults[3] = compile("map", r.Map)
	}
	if m.mapped == nil && faults[3] == nil {
		faults[3] = errors.New("map is missing: give a jq expression that makes an order of a body, or a preset that has one")
	}
	for i, setting := range []string{"minor-units", "each", "ask", "map"} {
		if faults[i] != nil {
			faults[i] = settingFault{faults[i], setting}
		}
	}
	if err := errors.Join(faults[:]...); err != nil {
		return nil, err
	}
	return m, nil
}

// settingFault is an error of Compile, with the setting that is wrong.
type settingFault struct {
	error
	setting string
}

func (f settingFault) Unwrap() error   { return f.error }
func (f settingFault) Setting() string { return f.setting }

// object is a table of texts as jq sees it.
func object(texts map[string]string) map[string]any {
	o := make(map[string]any, len(texts))
	for name, text := range texts {
		o[name] = text
	}
	return o
}

// Split returns the parts of a batch, each as JSON; without Each that is the body itself. A batch may be empty.
func (m *Mapping) Split(ctx context.Context, body []byte) ([][]byte, error) {
	if m.each == nil {
		return [][]byte{body}, nil
	}
	in, err := m.input(Delivery{Body: stray.Wrap(body)})
	if err != nil {
		return nil, err
	}
	results, v, err := m.each.run(ctx, in, maxItems)
	if err != nil {
		return nil, err
	}
	if v != nil {
		return nil, fmt.Errorf("each has no use for %s: it gives the parts of a batch, and map says what each part is", v.kind)
	}
	items := make([][]byte, len(results))
	wrapped := !utf8.Valid(body)
	for i, item := range results {
		items[i] = encode(item)
		if wrapped {
			items[i] = stray.Unwrap(items[i])
		}
	}
	return items, nil
}

// Lookup is the request to the vendor's API that a delivery needs before Map.
type Lookup struct {
	Address  string // "" when there is nothing to ask
	Optional bool   // Map also works without the answer
}

// Question is Lookup for a caller that needs the address alone.
func (m *Mapping) Question(ctx context.Context, d Delivery) (address string, skip *Result, err error) {
	l, skip, err := m.Lookup(ctx, d)
	return l.Address, skip, err
}

// Lookup returns what is to be asked before Map. A delivery that is skipped needs no look-up: then skip is the result.
func (m *Mapping) Lookup(ctx context.Context, d Delivery) (l Lookup, skip *Result, err error) {
	if m.ask == nil {
		return l, nil, nil
	}
	r, l, err := m.readTwice(d, func(d Delivery) (Result, Lookup, error) { return m.skipOrLookup(ctx, d) })
	if r.Kind == Skip {
		return l, &r, nil
	}
	return l, nil, err
}

// skipOrLookup is Lookup for a delivery in UTF-8. The result has no Kind unless it is skipped.
func (m *Mapping) skipOrLookup(ctx context.Context, d Delivery) (Result, Lookup, error) {
	in, err := m.input(d)
	if err != nil {
		return Result{}, Lookup{}, err
	}
	l, v, err := m.lookup(ctx, in)
	if err != nil {
		return Result{}, Lookup{}, err
	}
	if v != nil && v.kind == Skip {
		return Result{Kind: Skip, Why: v.why}, l, nil
	}
	return Result{}, l, nil
}

// lookup runs ask. Gone and news are Map's to tell, which knows the sender: there is nothing to ask for them.
func (m *Mapping) lookup(ctx context.Context, in input) (l Lookup, v *verdict, err error) {
	result, v, err := m.ask.one(ctx, in)
	if err != nil || v != nil || result == nil {
		return l, v, err
	}
	l.Optional = m.askOptional
	if l.Address, _ = result.(string); strings.TrimSpace(l.Address) == "" {
		return Lookup{}, nil, fmt.Errorf("ask gave %s: give the address of the lookup as a text, null to ask nothing, or skip(\"why\")", found(result))
	}
	return l, nil, nil
}

// Map makes the result of a delivery. An error is for people: the delivery is set aside with its text.
func (m *Mapping) Map(ctx context.Context, d Delivery, from order.Sender) (Result, error) {
	result, l, err := m.mapUnless(ctx, d, from, func(l Lookup) bool { return !l.Optional })
	if l.Address != "" {
		err = errors.New("it can't be mapped without the answer of its lookup")
	}
	return result, err
}

// MapOrLookup is Map, unless the delivery has a look-up and no answer yet: then it returns that look-up alone. It decodes
// the body once, which is most of what a delivery costs.
func (m *Mapping) MapOrLookup(ctx context.Context, d Delivery, from order.Sender) (Result, Lookup, error) {
	return m.mapUnless(ctx, d, from, func(Lookup) bool { return true })
}

// mapUnless maps a delivery, or returns its unanswered look-up if that is to be made first.
func (m *Mapping) mapUnless(ctx context.Context, d Delivery, from order.Sender, first func(Lookup) bool) (Result, Lookup, error) {
	return m.readTwice(d, func(d Delivery) (Result, Lookup, error) { return m.mapUTF8(ctx, d, from, first) })
}

// mapUTF8 is mapUnless for a delivery in UTF-8.
func (m *Mapping) mapUTF8(ctx context.Context, d Delivery, from order.Sender, first func(Lookup) bool) (r Result, none Lookup, err error) {
	in, err := m.input(d)
	var v *verdict
	if err == nil && m.ask != nil && d.Asked == nil {
		var l Lookup
		if l, v, err = m.lookup(ctx, in); l.Address != "" && first(l) {
			return r, l, nil
		}
	}
	var sale any
	if err == nil && v == nil {
		sale, v, err = m.mapped.one(ctx, in)
	}
	switch {
	case err != nil:
	case v != nil && v.kind == Skip && v.item != nil && !v.notPaid:
		r = m.skippedVersion(v, from)
	case v != nil:
		r, err = v.result(from, m.units)
	default:
		r, err = m.sale(sale, from)
	}
	if r.Report != nil {
		r.Report.Original = m.copiesNothing
	}
	return r, none, err
}
