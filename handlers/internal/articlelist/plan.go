package articlelist

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/internal/listimport"
	"comanda/handlers/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
)

// Change is an article that an import adds or changes. Only a new one has a Stock.
type Change struct {
	till.Article
	Was    *till.Article `json:"was"`               // nil for a new one; without its stock, which sales change
	Fields []string      `json:"changed,omitempty"` // by their names in JSON

	VendorID till.VendorID `json:"vendor_id,omitzero"` // if that is new to it

	takesID bool
}

// Plan is the difference between a list and the shop's articles. With Faults it has no Changes.
type Plan struct {
	Changes   []Change            `json:"changes"` // known articles first
	New       int                 `json:"new"`
	Changed   int                 `json:"changed"`
	Unchanged int                 `json:"unchanged"`
	Skipped   spreadsheet.Remarks `json:"skipped,omitempty"`
	Faults    spreadsheet.Remarks `json:"faults,omitempty"`
	Notes     spreadsheet.Remarks `json:"notes,omitempty"`
	Applied   bool                `json:"applied"`

	mark int64 // from before the articles were read
}

// Digest is the same for two plans only if they make the same changes.
func (p Plan) Digest() string {
	sum := sha256.New()
	_ = json.NewEncoder(sum).Encode(p.Changes) // texts and amounts always can be
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// Summary is for the pages and commands that all imports share.
func (p Plan) Summary() listimport.Summary {
	return listimport.Summary{Changes: len(p.Changes), Faults: p.Faults, Notes: p.Notes, Applied: p.Applied}
}

// Import plans anew and writes the changes. shown is the Digest of the plan that a person has confirmed, or "" for any
// plan. Applied is false if the list has faults or the plan is another one now. Sales would wait for a plan that is made
// within the write, so it begins again if an article was set meanwhile.
func (l List) Import(ctx context.Context, db *store.DB, shown, who string) (Plan, error) {
	for range 5 {
		p, err := l.Preview(ctx, db)
		if err != nil {
			return p, err
		}
		if !listimport.Confirmed(p, shown) {
			return p, nil
		}
		if err := p.write(ctx, db, who); err != nil {
			return p, err
		}
		if p.Applied {
			return p, nil
		}
	}
	return Plan{}, fmt.Errorf("articles are being changed all the time, so import the list again later: %w", store.ErrBusy)
}

// write leaves Applied false if an article was set after the plan began.
func (p *Plan) write(ctx context.Context, db *store.DB, who string) error {
	if p.Applied = len(p.Changes) == 0; p.Applied {
		return nil
	}
	changes := make([]store.ArticleChange, len(p.Changes))
	for i, c := range p.Changes {
		changes[i] = store.ArticleChange{Article: c.Article, Was: c.Was, VendorID: c.VendorID, TakesID: c.takesID}
	}
	return db.Accept(context.WithoutCancel(ctx), func(tx *store.Tx) (err error) {
		p.Applied, err = tx.ImportArticles(changes, p.mark, who)
		return err
	})
}

type planner struct {
	Plan
	opt        Options
	currency   till.Currency // of the shop's articles, or ""
	keepsStock bool

	known  []*till.Article
	bySKU  map[string]*till.Article
	byKey  map[string]*till.Article   // by the keys of all their codes; one for sale goes before an archived one
	byName map[string][]*till.Article // made when a row needs it
	ids    knownIDs

	given       map[string]string            // see givenCodes
	listed      map[string]spreadsheet.Place // by the code after the import
	listedKnown map[*till.Article]spreadsheet.Place
	results     []result
	added       []Change
	counts      map[spreadsheet.Phrase]int // of the rows that a note is true of
}

// result is an article as a row leaves it.
type result struct {
	at    spreadsheet.Place
	name  string
	codes []string // none if it is archived
}

// Preview compares the list with the shop's articles.
func (l List) Preview(ctx context.Context, db *store.DB) (Plan, error) {
	p := planner{Plan: Plan{Faults: slices.Clone(l.report.Faults), Notes: slices.Clone(l.report.Notes), Skipped: l.skipped}, opt: l.opt,
		bySKU: map[string]*till.Article{}, byKey: map[string]*till.Article{}, listed: map[string]spreadsheet.Place{}, counts: map[spreadsheet.Phrase]int{},
		listedKnown: map[*till.Article]spreadsheet.Place{}}
	if len(l.entries) > 0 {
		if err := p.readShop(ctx, db); err != nil {
			return Plan{}, err
		}
		if err := p.readIDs(ctx, db, l.vendors); err != nil {
			return Plan{}, err
		}
	}
	meanings := p.identify(l.entries)
	p.given = givenCodes(l.entries, meanings)
	for i, e := range l.entries {
		p.add(e, meanings[i])
	}
	p.checkCodes()
	for _, note := range []spreadsheet.Phrase{renamed, codesMade, needMatch, pricesOpen, NoTax, kilosGuessed, stockKept, stockElsewhere} {
		if n := p.counts[note]; n > 0 {
			p.Notes = append(p.Notes, note.With(n))
		}
	}
	slices.SortStableFunc(p.Faults, func(a, b spreadsheet.Remark) int {
		return cmp.Or(strings.Compare(a.Place.Sheet, b.Place.Sheet), a.Place.Line-b.Place.Line)
	})
	p.New, p.Changed, p.Changes = len(p.added), len(p.Changes), append(p.Changes, p.added...)
	if len(p.Faults) > 0 || p.Changes == nil {
		p.New, p.Changed, p.Changes = 0, 0, []Change{}
	}
	return p.Plan, nil
}

func (p *planner) readShop(ctx context.Context, db *store.DB) error {
	err := db.View(ctx, func(tx *store.Tx) error {
		var faults [3]error
		p.mark, faults[0] = tx.StockMark()
		p.currency, faults[1] = tx.ArticlesCurrency()
		p.keepsStock, faults[2] = tx.KeepsStock()
		return cmp.Or(faults[:]...)
	})
	if err != nil {
		return err
	}
	return each(ctx, db, func(a till.Article) {
		a.Stock, a.Low = nil, false
		p.known, p.bySKU[a.SKU] = append(p.known, &a), &a
		for _, code := range a.Codes() {
			p.byKey[till.CodeKey(code)] = cmp.Or(p.byKey[till.CodeKey(code)], &a)
		}
	})
}

// givenCodes has the keys of the codes and barcodes that the list gives, each with the code of its article.
func givenCodes(entries []entry, meanings []meaning) map[string]string {
	given := make(map[string]string, len(entries))
	for i, e := range entries {
		for _, code := range append([]string{meanings[i].sku}, e.Barcodes...) {
			given[till.CodeKey(code)] = meanings[i].sku
		}
	}
	return given
}

func (p *planner) add(e entry, m meaning) {
	p.Faults.Add(e.at, e.faults...)
	if !e.namesSomething() {
		if e.faults == nil {
			p.Faults.Add(e.at, noName.With())
		}
		return
	}
	var form till.ArticleForm
	if m.was != nil {
		form = p.over(e, *m.was)
	} else {
		form = p.fresh(e)
	}
	form.SKU = m.sku
	if p.opt.AddTax && e.Price != "" {
		form.Price = withTax(form)
	}
	first, twice := p.listed[m.sku]
	if !twice {
		first, twice = p.listedKnown[m.was]
	}
	if twice {
		p.Faults.Add(e.at, listedTwice.With(cmp.Or(e.SKU, e.Name, m.sku), first))
		return
	}
	p.listed[m.sku] = e.at
	a, ok := p.check(e.at, form)
	if m.was != nil {
		p.listedKnown[m.was] = e.at
		a.KeepCodes(*m.was, func(code string) bool { return cmp.Or(p.given[till.CodeKey(code)], m.sku) != m.sku })
	}
	if !form.Archived {
		p.results = append(p.results, result{e.at, form.Name, slices.Concat([]string{m.sku}, form.Barcodes, a.FormerCodes)})
	}
	if ok {
		p.addChange(e, m, a)
	}
}

func (p *planner) addChange(e entry, m meaning, a till.Article) {
	c := Change{Article: a, Was: m.was, Fields: differences(m.was, a), takesID: m.takesID}
	hasID := m.was != nil && p.ids.imported[e.id] == m.was
	if e.id.ID != "" && !hasID {
		c.VendorID = e.id
	}
	hasOwnCode := e.SKU != "" || (m.was != nil && m.sku != till.MadeCode(cmp.Or(e.identity, store.Fold(e.Name))))
	hasOrdersID := e.id.ID != "" && !e.id.IsHandle()
	p.count(needMatch, !hasOwnCode && !hasOrdersID && p.keepsStock)
	if m.was == nil {
		if p.keepsStock {
			c.Stock = e.stock
		}
		p.added = append(p.added, c)
		return
	}
	if c.VendorID.ID != "" {
		c.Fields = append(c.Fields, "vendor_id")
	}
	p.count(renamed, m.was.SKU != a.SKU)
	if len(c.Fields) == 0 {
		p.Unchanged++
		return
	}
	p.Changes = append(p.Changes, c)
}

// withTax is a form's price with its tax added. The form's check names a price or a rate that can't be read.
func withTax(f till.ArticleForm) till.Typed {
	price, err := f.Price.Money(f.Currency)
	rate, unread := f.TaxRate.Rate()
	if err != nil || unread != nil {
		return f.Price
	}
	hundred := money.Whole(100)
	return till.Typed(price.Of(hundred.Add(rate), hundred, price.Places()).String())
}

func (p *planner) count(note spreadsheet.Phrase, applies bool) {
	if applies {
		p.counts[note]++
	}
}

// fresh is the form of a new article.
func (p *planner) fresh(e entry) till.ArticleForm {
	for _, fault := range e.ifNew {
		if fault.Phrase != noPriceColumn || !p.Faults.Has(noPriceColumn) {
			p.Faults.Add(e.at, fault)
		}
	}
	f := e.ArticleForm
	f.Archived = e.archived != nil && *e.archived
	f.Currency, f.TaxRate = cmp.Or(f.Currency, till.Currency(p.opt.Currency), p.currency), cmp.Or(f.TaxRate, till.Typed(p.opt.Tax))
	if f.Unit == "" && e.stock != nil && e.stock.Places() > 0 {
		f.Unit = till.Kilo
	}
	p.count(kilosGuessed, f.Unit != e.Unit)
	p.count(codesMade, e.SKU == "")
	p.count(pricesOpen, f.Price == "")
	p.count(NoTax, f.TaxRate == "")
	p.count(stockElsewhere, e.stock != nil && !p.keepsStock)
	return f
}

// over is the form of a known article, with what the row gives.
func (p *planner) over(e entry, was till.Article) till.ArticleForm {
	f := till.ArticleForm{Name: cmp.Or(e.Name, was.Name), Barcodes: was.Barcodes, Unit: cmp.Or(e.Unit, was.Unit), Price: typed(was.Price), Currency: was.Currency,
		TaxRate: cmp.Or(e.TaxRate, typed(&was.TaxRate)), Minimum: cmp.Or(e.Minimum, typed(was.Minimum)), Archived: *cmp.Or(e.archived, &was.Archived)}
	kept := was.Form()
	f.Cost, f.Department, f.Untracked, f.FirstTaxRate = kept.Cost, kept.Department, kept.Untracked, kept.FirstTaxRate
	if e.Price != "" || e.openPrice {
		f.Price, f.Currency = e.Price, cmp.Or(e.Currency, till.Currency(p.opt.Currency), was.Currency)
	}
	sameKey := func(a, b string) bool { return till.CodeKey(a) == till.CodeKey(b) }
	if len(e.Barcodes) > 0 && !slices.EqualFunc(e.Barcodes, was.Barcodes, sameKey) {
		f.Barcodes = e.Barcodes
	}
	p.count(stockKept, e.stock != nil)
	return f
}

func typed(a *money.Amount) till.Typed {
	if a == nil {
		return ""
	}
	return till.Typed(a.String())
}

// check has the till's own rules judge a form.
func (p *planner) check(at spreadsheet.Place, f till.ArticleForm) (_ till.Article, ok bool) {
	if f.Currency == "" {
		if !p.Faults.Has(NoCurrency) {
			p.Faults = append(p.Faults, NoCurrency.With())
		}
		f.Currency = "KWD" // it has the most decimals, so the row's other faults are found
	}
	a, err := f.Article("")
	var r *till.Refusal
	if !errors.As(err, &r) {
		return a, true
	}
	switch r.Code {
	case till.BadAmount, till.Scanned:
		p.Faults.Add(at, badPrice.With(r.Name, f.Currency.Zero().Places()))
	case till.BadTax:
		p.Faults.Add(at, badTax.With(r.Name))
	case till.BadRequest:
		p.Faults.Add(at, manyBarcodes.With(till.MostBarcodes))
	default:
		p.Faults.Add(at, badText.With(r.Name))
	}
	return a, false
}

func differences(was *till.Article, a till.Article) (fields []string) {
	if was == nil {
		return nil
	}
	for _, f := range []struct {
		name string
		same bool
	}{
		{"sku", was.SKU == a.SKU}, {"former_codes", was.SKU != a.SKU || slices.Equal(was.FormerCodes, a.FormerCodes)},
		{"name", was.Name == a.Name}, {"price", typed(was.Price) == typed(a.Price)}, {"currency", was.Currency == a.Currency},
		{"barcodes", slices.Equal(was.Barcodes, a.Barcodes)}, {"unit", was.Unit == a.Unit}, {"tax_rate", was.TaxRate.Equal(a.TaxRate)},
		{"minimum", typed(was.Minimum) == typed(a.Minimum)}, {"archived", was.Archived == a.Archived},
	} {
		if !f.same {
			fields = append(fields, f.name)
		}
	}
	return fields
}

// checkCodes finds the codes and barcodes that would scan as two articles after the import.
func (p *planner) checkCodes() {
	owners := make(map[string]*result, 2*len(p.results))
	for _, a := range p.known {
		if _, listed := p.listedKnown[a]; !listed && !a.Archived {
			owner := &result{name: a.Name}
			for _, code := range a.Codes() {
				owners[till.CodeKey(code)] = owner
			}
		}
	}
	for i, r := range p.results {
		for _, code := range r.codes {
			switch owner := owners[till.CodeKey(code)]; {
			case owner == nil || owner == &p.results[i]:
				owners[till.CodeKey(code)] = &p.results[i]
			case owner.at.Line == 0:
				p.Faults.Add(r.at, codeTaken.With(code, owner.name))
			default:
				p.Faults.Add(r.at, codeShared.With(code, owner.name, owner.at))
			}
		}
	}
}
