package target

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/shop/apiversion"
	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/source"
	"comanda/schema/effect"
	"comanda/schema/jq"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// Dialect is a compiled table. It implements effects.Dialect, where its methods are described, and is safe for concurrent use.
type Dialect struct {
	Config Config
	At     Addresses

	// CopyNothing names the sources that are set to copy nothing. A shop's records in the list of one of their orders are Original.
	CopyNothing []string
	// Recorders are the tables that record money paid by hand, by the name of the source whose shop each is.
	Recorders map[string]*Dialect

	family   []Config
	index    int
	formulas map[string]*mapping.Formula // by key
	with     map[string]any
	causes   source.Causes      // of the source preset of its vendor
	version  apiversion.Version // it changes new requests and not At, so that frozen ones stay this target's

	headerFormulas map[string]*mapping.Formula // of payload-headers, by the header's name
}

// New compiles family[index], with its flags url and lookup-url. family are the tables that share one kind of tickets.
func New(family []Config, index int, url, lookupURL string) (d *Dialect, err error) {
	c := family[index]
	formulas, faults := c.compile()
	headerFormulas, headerFaults := c.compilePayloadHeaders()
	faults = append(faults, headerFaults...)
	if len(faults) > 0 {
		return nil, faults[0].Why
	}
	d = &Dialect{Config: c, family: family, index: index, formulas: formulas, with: object(c.With), version: c.Version(""), headerFormulas: headerFormulas}
	if same, err := source.Preset(c.Vendor); err == nil {
		d.causes = same.Causes
	}
	d.At, err = c.addresses(url, lookupURL)
	return d, err
}

// formulaTexts pairs the key of each formula with its text.
func (c Config) formulaTexts() [][2]string {
	return [][2]string{{"ask", c.Ask}, {"refs", c.Refs}, {"send", c.Send}, {"amend", c.Amend}, {"restocks", c.Restocks}, {"record", c.Record}, {"answer", c.Answer}, {"lookup", c.Lookup}, {"found", c.Found}, {"test", c.Test},
		{"list", c.List}, {"listed", c.Listed}, {"paths", c.Paths}, {"lookup-result", c.LookupResult}}
}

func (c Config) compile() (map[string]*mapping.Formula, []Problem) {
	formulas := map[string]*mapping.Formula{}
	var faults []Problem
	for _, f := range c.formulaTexts() {
		var err error
		if formulas[f[0]], err = mapping.NewFormula(f[0], jq.InZone(f[1], c.Zone), "$with", "$key", "$receipt", "$asked", "$ticket", "$also", "$goods", "$aggregate_id", "$article", "$payload", "$undo"); err != nil {
			faults = append(faults, problem(f[0], err))
		}
	}
	return formulas, faults
}

func (d *Dialect) run(formula string, input any, t ticket) (any, error) {
	var receipt any
	if t.Receipt != "" {
		receipt = t.Receipt
	}
	var isUndo any // null in answer, which has no ticket
	if t.EffectKey != "" {
		isUndo = form.IsUndoKey(t.EffectKey)
	}
	return d.formulas[formula].Run(input, d.with, t.Key, receipt, t.asked, t.fields, t.also, t.goods, t.AggregateID, t.article, t.payload, isUndo)
}

// Plain reports whether a letter is made without a request and without a formula, which may run for long.
func (d *Dialect) Plain() bool {
	asks := d.At.Ask != "" || d.At.Also != ""
	hasFormula := d.Config.Send != "" || d.Config.Refs != "" || d.Config.Paths != "" || len(d.headerFormulas) > 0
	return !asks && !hasFormula
}

// IgnoresGoods reports whether no request depends on outbox.Outgoing.Goods. jq reaches a variable only by its name.
func (d *Dialect) IgnoresGoods() bool {
	namesGoods := slices.ContainsFunc(d.Config.formulaTexts(), func(f [2]string) bool { return strings.Contains(f[1], "$goods") })
	return !namesGoods && d.At.Also == "" && len(d.Recorders) == 0
}

// Cause explains an answer whose status misleads, or returns "".
func (d *Dialect) Cause(status int, body []byte) string { return d.causes.Of(status, body) }

// Claims reports whether this target's lane takes the tickets of a gateway. The first one also takes those that none
// serves, to send them to review.
func (d *Dialect) Claims(gateway string) bool { return max(0, d.route(gateway)) == d.index }

// Question implements effects.Dialect.
func (d *Dialect) Question(o outbox.Outgoing) (none outbox.Request, err error) {
	refs, byHand := o.Refs(), "see to it by hand"
	if outbox.TargetOf(o.LedgerType) == outbox.LedgerRefund {
		byHand = "give it back by hand"
	}
	if o.LedgerType == outbox.Record {
		if d.Config.Record == "" || d.route(refs["gateway"]) != d.index {
			return none, errNoRecorder
		}
		byHand = "record it at the shop by hand"
	} else if Route(d.family, refs["gateway"]) != d.index {
		if refs["gateway"] == "" {
			return none, fmt.Errorf(`nothing was sent: its order has no refs.gateway: %s, or add "" to the serves of one gateway`, byHand)
		}
		return none, fmt.Errorf("nothing was sent: no gateway of the settings serves payments by %q: %s, or add the name to serves", refs["gateway"], byHand)
	}
	for _, name := range d.Config.NeedsRefs {
		if refs[name] == "" {
			return none, fmt.Errorf("nothing was sent: its order names no %s id: %s", name, byHand)
		}
	}
	if d, err = d.routed(o); err != nil {
		return none, unsent(err)
	}
	q, err := d.readOnly(d.At.Ask, "ask", o)
	q.Own = placeholder.MatchString(d.At.Ask)
	return q, unsent(err)
}

// Also implements effects.TwiceAskingDialect.
func (d *Dialect) Also(o outbox.Outgoing) (none outbox.Request, _ error) {
	if d.At.Also == "" {
		return none, nil
	}
	t, err := d.ticket(o)
	if err != nil {
		return none, unsent(err)
	}
	if !t.movesGoods() {
		return none, nil
	}
	q, err := d.readOnly(d.At.Also, "", o)
	return q, unsent(err)
}

// ArticleQuestion implements effects.ArticleAskingDialect.
func (d *Dialect) ArticleQuestion(o outbox.Outgoing, asked []byte) (none outbox.Request, _ error) {
	if d.At.Article == "" {
		return none, nil
	}
	t, err := d.ticket(o)
	if err != nil {
		return none, unsent(err)
	}
	foundNothing := string(bytes.TrimSpace(asked)) == "[]"
	if t.foundOnlyParent(asked) {
		t.article = map[string]any{"id": t.refs["variant"]}
	} else if !foundNothing || len(t.otherNames()) == 0 {
		return none, nil
	}
	q, err := d.request(d.At.Article, "", t)
	return q, unsent(err)
}

func unsent(err error) error {
	if err != nil {
		return fmt.Errorf("nothing was sent: %w", err)
	}
	return nil
}

// Lookup implements effects.Dialect.
func (d *Dialect) Lookup(o outbox.Outgoing) (outbox.Request, error) {
	d, err := d.routed(o)
	if err != nil {
		return outbox.Request{}, err
	}
	if d.At.Follow != "" && (o.Receipt != "" || d.At.Lookup == "") {
		return d.readOnly(d.At.Follow, "", o)
	}
	if o.LedgerType == outbox.LedgerPartRefund && !d.looksUpByKey() {
		return outbox.Request{}, errors.New("the lookup goes by neither key nor reference, so it can't tell one refund of an order from another")
	}
	return d.readOnly(d.At.Lookup, "lookup", o)
}

// Trial implements effects.Dialect.
func (d *Dialect) Trial() (outbox.Request, error) {
	return d.readOnly(d.At.Test, "test", outbox.Outgoing{Work: outbox.Work{Payload: "{}"}})
}

// readOnly is a GET of an address, or a POST of the formula's result if the table has that formula.
func (d *Dialect) readOnly(address, formula string, o outbox.Outgoing) (l outbox.Request, err error) {
	if address == "" {
		return l, nil
	}
	t, err := d.ticket(o)
	if err == nil && d.At.Ask == "" && formula != "test" {
		err = d.addAsked(&t, nil)
	}
	if err != nil {
		return l, err
	}
	return d.request(address, formula, t)
}

func (d *Dialect) request(address, formula string, t ticket) (l outbox.Request, err error) {
	l.Method, l.Header = http.MethodGet, d.headers()
	if d.formulas[formula] != nil {
		body, err := d.run(formula, t.fields, t)
		if err != nil || body == nil {
			return l, err
		}
		l.Method = http.MethodPost
		if !d.IsKit() {
			l.Header["Content-Type"] = "application/json"
		}
		if l.Body, err = asJSON(formula, body); err != nil {
			return l, err
		}
	}
	l.URL, err = fill(d.version.Address(address), t.values())
	return l, err
}

func (d *Dialect) headers() map[string]string {
	all := map[string]string{}
	for name, value := range d.Config.Headers {
		all[http.CanonicalHeaderKey(name)] = d.version.Header(d.Config.withValues(value))
	}
	return all
}

// Request implements effects.Dialect.
func (d *Dialect) Request(o outbox.Outgoing, asked []byte) (outbox.Request, error) {
	return d.RequestAfter(o, asked, nil)
}

// RequestAfter implements effects.TwiceAskingDialect.
func (d *Dialect) RequestAfter(o outbox.Outgoing, asked, also []byte) (l outbox.Request, err error) {
	defer func() { err = unsent(err) }()
	if d, err = d.routed(o); err != nil {
		return l, err
	}
	if d.readsNothingOf(o.Payload) {
		return d.fixedLetter(o.Payload), nil
	}
	t, err := d.ticket(o)
	if err == nil && also != nil {
		t.also, err = mapping.Decode(also)
	}
	if err == nil {
		err = d.addAsked(&t, asked)
	}
	if err != nil {
		return l, err
	}
	l = outbox.Request{Method: strings.ToUpper(d.Config.Method), Header: d.headers(), Mapped: d.Config.Send != "", Own: placeholder.MatchString(d.At.Send)}
	l.PayloadHeader, err = d.PayloadHeaders(o)
	if err != nil {
		return l, err
	}
	l.URL, l.Query, err = d.sendAddress(t)
	if err != nil {
		return l, err
	}
	isOwnEffect := outbox.IsOwnEffect(o.LedgerType)
	if isOwnEffect && (d.Config.IsRead() || d.Config.sendsNoBody()) {
		l.Body, l.Mapped = []byte{}, true
		if d.Config.Encode == "form" && !d.Config.IsRead() { // no body is a form without fields, and Stripe wants its type
			l.Header["Content-Type"] = formType
		}
		return l, nil
	}
	if d.Config.Verbatim {
		l.Body, l.Mapped = []byte(o.Payload), true
	}
	if d.Config.Send == "" {
		return l, nil
	}
	body, err := d.body(t)
	if isOwnEffect {
		body = withWholeNumbers(body)
	}
	if err == nil && d.Config.Restocks != "" {
		var restocks any
		restocks, err = d.run("restocks", body, t)
		l.Restocks = restocks == true
	}
	if err == nil && body != everything && outbox.TargetOf(o.LedgerType) == outbox.LedgerRefund {
		err = leaves("send", body, namesItsMoney)
	}
	if err == nil && o.LedgerType == outbox.LedgerPartRefund {
		err = d.checkAmountIsSent(t, body)
	}
	switch {
	case err != nil:
	case body == everything:
		l.Body = []byte("{}")
	case d.Config.Encode == "form":
		l.Header["Content-Type"] = formType
		l.Body, err = asForm(body)
	default:
		l.Body, err = asJSON("send", body)
	}
	if isOwnEffect {
		err = withAdvice(err)
	}
	return l, err
}

// sendAddress is the address of a ticket's request, and the parameters of its query that hold the ticket's values.
func (d *Dialect) sendAddress(t ticket) (address, query string, err error) {
	fixed, varying := splitQuery(d.version.Address(d.At.Send))
	values := t.values()
	address, err = fill(fixed, values)
	if err != nil {
		return "", "", err
	}
	if !outbox.IsOwnEffect(t.LedgerType) {
		return address, "", nil
	}
	query, err = fillPart(varying, values, url.QueryEscape)
	return address, strings.TrimPrefix(query, "&"), err
}

func (d *Dialect) body(t ticket) (any, error) {
	body, err := d.run("send", t.fields, t)
	if err != nil {
		return nil, err
	}
	if d.Config.Amend != "" && !t.isUnkept(body) {
		body, err = d.amended(body, t)
		if err != nil {
			return nil, err
		}
	}
	if t.isUnkept(body) {
		return nil, outbox.ErrUnkept
	}
	if t.LedgerType == outbox.Record {
		return d.record(body, t)
	}
	return body, nil
}

// Answer implements effects.Dialect.
func (d *Dialect) Answer(key string, status int, h http.Header, body []byte) (outbox.Verdict, error) {
	return d.word("answer", ticket{Outgoing: outbox.Outgoing{Key: key}}, status, h, body)
}

// Found implements effects.Dialect. A table with answer alone follows a pending effect by that.
func (d *Dialect) Found(o outbox.Outgoing, status int, h http.Header, body []byte) (outbox.Verdict, error) {
	t, err := d.ticket(o)
	switch {
	case err != nil:
		return outbox.Verdict{}, err
	case d.Config.Found == "" && status < 300 && o.Receipt != "":
		return d.word("answer", t, status, h, body)
	}
	return d.word("found", t, status, h, body)
}

// IsKit reports whether the table speaks to an application's kit.
func (d *Dialect) IsKit() bool { return d.Config.Headers["Content-Type"] == effect.KitType }

// HasAnswer reports whether the table judges the answers to its sends itself.
func (d *Dialect) HasAnswer() bool { return d.Config.Answer != "" }

// asUsual is the word by which a table leaves an answer to comanda's own reading.
const asUsual = "as usual"

func (d *Dialect) word(formula string, t ticket, status int, h http.Header, body []byte) (w outbox.Verdict, err error) {
	if d.formulas[formula] == nil {
		return w, nil
	}
	answer, err := response(status, h, body)
	if err != nil {
		return w, err
	}
	result, err := d.run(formula, answer, t)
	fields, _ := result.(map[string]any)
	w = outbox.Verdict{Is: cmp.Or(text(result), text(fields["is"])), Receipt: text(fields["receipt"]), Says: text(fields["says"]), Next: text(fields["next"])}
	w.At = mapping.Millis(fields["at"])
	if w.Is == asUsual {
		w.Is = ""
		return w, nil
	}
	if err == nil && !slices.Contains(outbox.Verdicts, w.Is) {
		err = fmt.Errorf(`%s gave %.40q: give { is: … } with one of %s, %s`, formula, w.Is, strings.Join(outbox.Verdicts, ", "), asUsual)
	}
	return w, err
}

// response is an answer as formulas see it.
func response(status int, h http.Header, body []byte) (answer map[string]any, err error) {
	headers := make(map[string]any, len(h))
	for name, values := range h {
		headers[strings.ToLower(name)] = values[0]
	}
	answer = map[string]any{"status": status, "headers": headers, "body": nil}
	if len(bytes.TrimSpace(body)) > 0 {
		answer["body"], err = mapping.Decode(body)
	}
	return answer, err
}
