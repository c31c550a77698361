package creditlist

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/bojanz/currency"

	"comanda/handlers/shop/order"
	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/listimport"
	"comanda/schema/fold"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// Change is a limit or a name that an import sets.
type Change struct {
	spreadsheet.Place `json:"-"`
	CustomerID        string `json:"customer_id"`
	Name              string `json:"name"`
	NameBefore        string `json:"name_before"`
	Currency          string `json:"currency"`
	Limit             string `json:"limit"`
	LimitBefore       string `json:"limit_before"` // "" for a new limit
}

// Plan is the difference between a list and the book. With Faults it has no Changes.
type Plan struct {
	Changes   []Change            `json:"changes"`
	Unchanged int                 `json:"unchanged"`
	Source    string              `json:"source,omitempty"` // whose name is put before the list's ids
	Sources   []string            `json:"-"`                // all that can be chosen
	Faults    spreadsheet.Remarks `json:"faults,omitempty"`
	Doubts    spreadsheet.Remarks `json:"doubts,omitempty"` // rows that may mean another customer or limit
	Notes     spreadsheet.Remarks `json:"notes,omitempty"`
	Odd       spreadsheet.Remarks `json:"odd,omitempty"` // the faults of the rows that are left out
	Columns   []listimport.Column `json:"columns,omitempty"`
	Applied   bool                `json:"applied"`

	canSkip bool
}

// Digest is the same for two plans only if they make the same changes.
func (p Plan) Digest() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%#v", p.Changes)))
}

// Summary is for the pages and commands that all imports share.
func (p Plan) Summary() listimport.Summary {
	return listimport.Summary{Changes: len(p.Changes), Faults: p.Faults, Doubts: p.Doubts, Notes: p.Notes, Odd: p.Odd, CanSkip: p.canSkip, Applied: p.Applied}
}

type planner struct {
	Plan
	wholeBook
	currency  string                            // of the whole book, or ""
	similar   map[string]string                 // customers' ids by the outlines of their ids and names
	added     map[string]string                 // new customers' ids by the folded text that named them
	listed    map[[2]string]Change              // by customer and currency
	repeats   map[[2]string][]spreadsheet.Place // the rows that agree with the listed one
	disputed  []dispute
	strangers []string          // the ids of rows whose customers the book lacks
	unnamed   spreadsheet.Place // the first row without a currency
}

// dispute is a listed limit that a later row contradicts.
type dispute struct {
	key [2]string
	why spreadsheet.Remark
}

// faultDisputed makes the earlier rows of a disputed limit odd too. Else they would be saved, although the later row may be
// the right one.
func (p *planner) faultDisputed() {
	done := map[[2]string]bool{}
	for _, d := range p.disputed {
		if done[d.key] {
			continue
		}
		done[d.key] = true
		for _, at := range append(p.repeats[d.key], p.listed[d.key].Place) {
			p.Faults.Add(at, d.why)
		}
	}
}

// Preview is Plan in a transaction of its own.
func (l List) Preview(ctx context.Context, db *store.DB) (p Plan, err error) {
	err = db.View(ctx, func(tx *outbox.Tx) (err error) {
		p, err = l.Plan(tx)
		return err
	})
	return p, err
}

// Plan compares the list with the book, and notes how many of its customers are known.
func (l List) Plan(tx *outbox.Tx) (Plan, error) {
	p, err := l.plan(tx)
	if err != nil {
		return p.Plan, err
	}
	if len(p.Faults) > 0 {
		return p.Plan, nil
	}
	ordered, err := views.In(tx).CustomersWithOrders(p.strangers)
	p.Notes = append(p.Notes, knownCustomers.With(len(p.listed)-len(p.strangers)+ordered, len(p.listed)))
	return p.Plan, err
}

func (l List) plan(tx *outbox.Tx) (*planner, error) {
	var book wholeBook
	if err := book.read(tx); err != nil {
		return &planner{}, err
	}
	if !l.opt.SkipOdd {
		return l.planRows(book, nil), nil
	}
	p, odd := listimport.WithoutOdd(func(leftOut listimport.Places) *planner { return l.planRows(book, leftOut) })
	p.Odd = odd
	return p, nil
}

func (l List) planRows(book wholeBook, leftOut listimport.Places) *planner {
	p := &planner{wholeBook: book, similar: map[string]string{}, added: map[string]string{}, listed: map[[2]string]Change{},
		repeats: map[[2]string][]spreadsheet.Place{}}
	p.Plan = Plan{Faults: slices.Clone(l.report.Faults), Doubts: slices.Clone(l.report.Doubts), Notes: slices.Clone(l.report.Notes), Columns: l.layout.Columns}
	p.outlineBook()
	p.chooseSource(l)
	if p.Source != "" {
		p.Notes = append(p.Notes, AtSource.With(p.Source))
	}
	rows := listimport.Places{}
	for _, e := range l.entries {
		if !leftOut[e.at] {
			rows[e.at] = true
			p.add(e)
		}
	}
	if l.opt.SkipOdd {
		p.faultDisputed()
	}
	if p.unnamed.Line > 0 && p.currency == "" {
		p.Faults.Add(p.unnamed, NoCurrency.With())
	} else if p.unnamed.Line > 0 {
		p.Notes = append(p.Notes, bookCurrency.With(p.currency))
	}
	if len(p.Faults) > 0 || p.Changes == nil {
		p.Changes = []Change{}
	}
	if p.mode == shop.ModeOrder && len(p.Changes) > 0 {
		p.Notes = append(p.Notes, noAccounts.With())
	}
	p.canSkip = listimport.CanSkip(p.Faults, len(rows), NoCurrency)
	return p
}

// Import plans anew and writes the changes, all or none. shown is the Digest of the plan that a person has confirmed, or ""
// for any plan. Applied is false if the list has faults or the plan is another one now. Orders wait only for the writing,
// unless the book is changed meanwhile.
func (l List) Import(ctx context.Context, db *store.DB, shown, who string) (p Plan, err error) {
	var planned *planner
	err = db.View(ctx, func(tx *outbox.Tx) (err error) {
		planned, err = l.plan(tx)
		return err
	})
	if err != nil {
		return Plan{}, err
	}
	if !listimport.Confirmed(planned.Plan, shown) {
		return planned.Plan, nil
	}
	err = db.Update(ctx, func(tx *outbox.Tx) error {
		stale, err := shop.In(tx).CreditSetSince(planned.mark)
		if err != nil {
			return err
		}
		if stale {
			p, err = l.Apply(tx, shown, who)
		} else {
			p, err = planned.write(tx, who)
		}
		return err
	})
	return p, err
}

// Apply is Import within one transaction.
func (l List) Apply(tx *outbox.Tx, shown, who string) (Plan, error) {
	p, err := l.plan(tx)
	if err != nil {
		return p.Plan, err
	}
	if !listimport.Confirmed(p.Plan, shown) {
		return p.Plan, nil
	}
	return p.write(tx, who)
}

func (p Plan) write(tx *outbox.Tx, who string) (Plan, error) {
	p.Applied = true
	if len(p.Changes) == 0 {
		return p, nil
	}
	changes := make([]shop.CreditChange, len(p.Changes))
	for i, c := range p.Changes {
		changes[i] = shop.CreditChange{CustomerID: c.CustomerID, Currency: c.Currency, Limit: c.Limit, LimitBefore: c.LimitBefore, Name: c.Name, NameBefore: c.NameBefore}
	}
	if err := shop.In(tx).SetCredits(changes, who); err != nil {
		return p, err
	}
	return p, tx.LogAct(outbox.OperatorAction{Who: who, Action: "credit import", Detail: fmt.Sprintf("%d changed, %d unchanged", len(p.Changes), p.Unchanged),
		Args: outbox.Says("limits", "changed", fmt.Sprint(len(p.Changes)), "unchanged", fmt.Sprint(p.Unchanged))})
}

// outlineBook looks at maxLimits limits at most. A larger book gives no currency, and fewer doubts.
func (p *planner) outlineBook() {
	limits := p.limits[:min(len(p.limits), maxLimits+1)]
	if 0 < len(limits) && len(limits) <= maxLimits && !slices.ContainsFunc(limits, func(c shop.Credit) bool { return c.Currency != limits[0].Currency }) {
		p.currency = limits[0].Currency
	}
	for _, limit := range limits {
		c := p.byID[limit.CustomerID]
		p.similar[outline(c.ID)], p.similar[outline(c.Name)] = c.ID, c.ID
	}
}

// outline is equal for names that differ in punctuation, the order of words, a title, a legal form or leading zeros.
func outline(name string) string {
	words := strings.Fields(spreadsheet.Words(strings.ReplaceAll(name, ".", "")))
	for i, w := range words {
		words[i] = strings.TrimLeft(w, "0")
		if strings.Contains(" don dona sr sra mr mrs sa de cv rl inc llc ltd ", " "+w+" ") {
			words[i] = ""
		}
	}
	slices.Sort(words)
	return strings.TrimSpace(strings.Join(words, " "))
}

func (p *planner) add(e entry) {
	if p.Source != "" && e.id != "" && !p.isAtSource(e.id) {
		if e.id = p.Source + "/" + e.id; len(e.faults) == 0 && order.CheckID("", e.id) != "" {
			e.faults = append(e.faults, badCustomer.With(e.id))
		}
	}
	called := cmp.Or(e.id, e.name)
	found := p.find(called)
	if p.isAtSource(e.id) { // its orders name it byte for byte
		found = slices.DeleteFunc(found, func(c shop.Customer) bool { return c.ID != e.id })
	}
	if e.total && len(found) == 0 {
		p.Notes.Add(e.at, spreadsheet.TotalSkipped.With())
		return
	}
	p.Faults.Add(e.at, e.faults...)
	if len(found) > 1 {
		var ids []string
		for _, c := range found {
			ids = append(ids, c.ID)
		}
		p.Faults.Add(e.at, severalCustomers.With(called, strings.Join(ids, ", ")))
	}
	if len(e.faults) > 0 {
		return
	}
	c := p.customer(e, found)
	if c.Limit, c.Currency = p.limit(e); c.Limit == "" || len(found) > 1 {
		return
	}
	key := [2]string{c.CustomerID, c.Currency}
	c.LimitBefore = p.limitOf[key]
	switch first, repeated := p.listed[key]; {
	case repeated && (first.Limit != c.Limit || shop.Fold(first.Name) != shop.Fold(c.Name)):
		p.Faults.Add(e.at, contradicts.With(called, first.Place))
		p.disputed = append(p.disputed, dispute{key, contradicts.With(called, e.at)})
	case repeated:
		p.repeats[key] = append(p.repeats[key], e.at)
		p.Notes.Add(e.at, repeats.With(called, first.Place))
	case c.Limit == c.LimitBefore && c.Name == c.NameBefore:
		p.listed[key], p.Unchanged = c, p.Unchanged+1
	default:
		p.listed[key], p.Changes = c, append(p.Changes, c)
		if len(found) == 0 {
			p.strangers = append(p.strangers, c.CustomerID)
		}
	}
}

// customer says which customer a row changes. Only a row with an id renames one.
func (p *planner) customer(e entry, found []shop.Customer) Change {
	called := cmp.Or(e.id, e.name)
	if len(found) == 0 {
		return p.newCustomer(e, called)
	}
	known := found[0]
	c := Change{Place: e.at, CustomerID: known.ID, Name: known.Name, NameBefore: known.Name}
	if len(found) == 1 && called != known.ID && called != known.Name {
		p.Doubts.Add(e.at, takenAs.With(called, known.Label()))
	}
	if e.id != "" && e.name != "" && shop.Fold(e.name) != shop.Fold(known.Name) {
		c.Name = e.name
		if known.Name != "" {
			p.Doubts.Add(e.at, renamed.With(known.ID, known.Name, e.name))
		}
	}
	return c
}

func (p *planner) newCustomer(e entry, called string) Change {
	folded := called
	if !p.isAtSource(e.id) { // the id is made of a name, and stands in its place in downloads
		called = fold.Seen(called)
		folded = shop.Fold(called)
	}
	p.added[folded] = cmp.Or(p.added[folded], called)
	c := Change{Place: e.at, CustomerID: p.added[folded]}
	if e.id != "" || strings.Contains(e.name, " ") { // store tells whether a single word is a name or a code
		c.Name = e.name
	}
	like := ""
	for _, key := range []string{outline(e.id), outline(e.name)} {
		if other := p.similar[key]; other == "" {
			p.similar[key] = c.CustomerID
		} else if key != "" && other != c.CustomerID {
			like = other
		}
	}
	if like != "" {
		p.Doubts.Add(e.at, looksLike.With(strings.TrimSpace(e.id+" "+e.name), like))
	}
	return c
}

// limit returns a row's limit with its currency's decimals, or "" after a fault.
func (p *planner) limit(e entry) (limit, code string) {
	if e.limit.Currency == "" {
		p.unnamed = cmp.Or(p.unnamed, e.at)
	}
	if code = cmp.Or(e.limit.Currency, p.currency); code == "" {
		return e.limit.Amount, "" // so that its repeats are found; Plan adds the fault
	}
	amount, err := order.ParseAmount(e.limit.Amount, code)
	if err == nil {
		return amount.String(), code
	}
	if decimals, known := currency.GetDigits(code); known {
		p.Faults.Add(e.at, badAmount.With(e.limit.Amount, code, decimals))
	} else if !p.Faults.Has(badCurrency) {
		p.Faults = append(p.Faults, badCurrency.With(code))
	}
	return "", ""
}
