package articlelist

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"comanda/handlers/internal/listimport"
	"comanda/handlers/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
)

// Change is an article that an import adds or changes. Only a new one has a Stock.
type Change struct {
	till.CostedArticle
	Was    *till.Article `json:"was"`               // nil for a new one; without its stock, which sales change
	Fields []string      `json:"changed,omitempty"` // by their names in JSON

	VendorID till.VendorID `json:"vendor_id,omitzero"` // if that is new to it

	takesID     bool
	foundByName bool // its row has no code
}

// Plan is the difference between a list and the shop's articles. With Faults it has no Changes.
type Plan struct {
	Changes   []Change            `json:"changes"` // known articles first
	New       int                 `json:"new"`
	Changed   int                 `json:"changed"`
	Unchanged int                 `json:"unchanged"`
	Skipped   spreadsheet.Remarks `json:"skipped,omitempty"`
	Faults    spreadsheet.Remarks `json:"faults,omitempty"`
	Odd       spreadsheet.Remarks `json:"odd,omitempty"` // the faults of the rows that are left out
	Doubts    spreadsheet.Remarks `json:"doubts,omitempty"`
	Notes     spreadsheet.Remarks `json:"notes,omitempty"`
	Columns   []listimport.Column `json:"columns,omitempty"`
	Applied   bool                `json:"applied"`
	Saved     int                 `json:"saved,omitempty"` // without Applied: the articles that were saved before another person changed some

	canSkip bool
	mark    int64 // from before the articles were read
}

// Digest is the same for two plans only if they make the same changes.
func (p Plan) Digest() string {
	sum := sha256.New()
	_ = json.NewEncoder(sum).Encode(p.Changes) // texts and amounts always can be
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// Summary is for the pages and commands that all imports share.
func (p Plan) Summary() listimport.Summary {
	return listimport.Summary{Changes: len(p.Changes), Faults: p.Faults, Doubts: p.Doubts, Notes: p.Notes, Odd: p.Odd, CanSkip: p.canSkip, Saved: p.Saved,
		Applied: p.Applied}
}

type planner struct {
	Plan
	opt        Options
	shop       till.Shop // without articles, its currency is that of its set-up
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
	staying     map[*till.Article]bool      // the articles of the rows that are left out
	asked       map[spreadsheet.Phrase]bool // the faults that are given once for the whole list
	tallies     map[spreadsheet.Phrase]tally
}

// tally counts the rows that a note or a doubt is true of.
type tally struct {
	rows  int
	first spreadsheet.Place
}

// result is an article as a row leaves it.
type result struct {
	at    spreadsheet.Place
	name  string
	codes []string // none if it is archived
	was   *till.Article
}

// Preview compares the list with the shop's articles.
func (l List) Preview(ctx context.Context, db *store.DB) (Plan, error) {
	p := planner{opt: l.opt, bySKU: map[string]*till.Article{}, byKey: map[string]*till.Article{}}
	p.Plan = Plan{Faults: slices.Clone(l.report.Faults), Doubts: l.report.Doubts, Notes: l.report.Notes, Skipped: l.skipped, Columns: l.layout.Columns}
	if len(l.entries) > 0 {
		if err := p.readShop(ctx, db); err != nil {
			return Plan{}, err
		}
		if err := p.readIDs(ctx, db, l.vendors); err != nil {
			return Plan{}, err
		}
	}
	// All rows say which article is whose, or another row could take that of a row that is left out.
	meanings := p.identify(l.entries)
	if !l.opt.SkipOdd {
		return p.plan(l.entries, meanings, nil), nil
	}
	plan, odd := listimport.WithoutOdd(func(leftOut listimport.Places) Plan { return p.plan(l.entries, meanings, leftOut) })
	plan.Odd = odd
	return plan, nil
}

// plan works on a copy of the planner, so it can be called again with other rows left out.
func (p planner) plan(entries []entry, meanings []meaning, leftOut listimport.Places) Plan {
	p.Faults, p.Doubts, p.Notes = slices.Clone(p.Faults), slices.Clone(p.Doubts), slices.Clone(p.Notes)
	p.listed, p.listedKnown = make(map[string]spreadsheet.Place, len(entries)), map[*till.Article]spreadsheet.Place{}
	p.asked, p.tallies = map[spreadsheet.Phrase]bool{}, map[spreadsheet.Phrase]tally{}
	p.given, p.staying = givenCodes(entries, meanings, leftOut), stayingArticles(entries, meanings, leftOut)
	p.results = make([]result, 0, len(entries))
	for i, e := range entries {
		if !leftOut[e.at] {
			p.add(e, meanings[i])
		}
	}
	p.checkCodes()
	p.sumUp()
	listimport.SortByPlace(p.Faults)
	p.canSkip = listimport.CanSkip(p.Faults, len(entries)-len(leftOut), OtherShop, IDOfAnother)
	p.New, p.Changed, p.Changes = len(p.added), len(p.Changes), append(p.Changes, p.added...)
	if len(p.Faults) > 0 || p.Changes == nil {
		p.New, p.Changed, p.Changes = 0, 0, []Change{}
	}
	return p.Plan
}

// sumUp turns the tallies into doubts and notes.
func (p *planner) sumUp() {
	for _, doubt := range []spreadsheet.Phrase{namesMissing, codesShared, pricesZero, pricesFree, pricesRounded, soldAtLoss, costsForeign, CostsUnsaid, trackedAgain} {
		if t := p.tallies[doubt]; t.rows > 0 {
			p.Doubts = append(p.Doubts, doubt.With(t.rows, t.first))
		}
	}
	for _, note := range []spreadsheet.Phrase{costsWithTax, costsWithoutTax, renamed, codesMade, needMatch, pricesOpen, NoTax, firstTaxTaken, kilosGuessed, noStockKept, stockKept, stockElsewhere} {
		if t := p.tallies[note]; t.rows > 0 {
			p.Notes = append(p.Notes, note.With(t.rows))
		}
	}
}

func (p *planner) readShop(ctx context.Context, db *store.DB) error {
	err := db.View(ctx, func(tx *store.Tx) error {
		var faults [3]error
		p.mark, faults[0] = tx.StockMark()
		p.shop, faults[1] = tx.TillShop()
		p.keepsStock, faults[2] = tx.KeepsStock()
		if err := cmp.Or(faults[:]...); err != nil {
			return err
		}
		if p.shop.Currency != "" {
			return nil
		}
		setUp, err := tx.SetUp()
		p.shop.Currency = till.Currency(setUp.Currency)
		return err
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
func givenCodes(entries []entry, meanings []meaning, leftOut listimport.Places) map[string]string {
	given := make(map[string]string, len(entries))
	for i, e := range entries {
		if leftOut[e.at] {
			continue
		}
		for _, code := range append([]string{meanings[i].sku}, e.Barcodes...) {
			given[till.CodeKey(code)] = meanings[i].sku
		}
	}
	return given
}

// stayingArticles are those that only rows which are left out mean.
func stayingArticles(entries []entry, meanings []meaning, leftOut listimport.Places) map[*till.Article]bool {
	staying := map[*till.Article]bool{}
	for i, e := range entries {
		if leftOut[e.at] && meanings[i].was != nil {
			staying[meanings[i].was] = true
		}
	}
	for i, e := range entries {
		if !leftOut[e.at] {
			delete(staying, meanings[i].was)
		}
	}
	return staying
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
	if holder := p.bySKU[m.sku]; p.staying[holder] { // it would have got another code
		p.Faults.Add(e.at, codeTaken.With(m.sku, holder.Name))
		return
	}
	first, twice := p.listed[m.sku]
	if !twice {
		first, twice = p.listedKnown[m.was]
	}
	if twice {
		called := cmp.Or(e.SKU, e.Name, m.sku)
		if slices.Contains(e.Barcodes, m.sku) {
			called = m.sku
		}
		p.Faults.Add(e.at, listedTwice.With(called, first))
		return
	}
	p.listed[m.sku] = e.at
	a, ok := p.check(e.at, form)
	hasPrice, hasCost := p.setPrice(e, &a), p.setCost(e, &a)
	if m.was != nil {
		p.listedKnown[m.was] = e.at
		a.KeepCodes(*m.was, func(code string) bool { return cmp.Or(p.given[till.CodeKey(code)], m.sku) != m.sku })
	}
	if !form.Archived {
		p.results = append(p.results, result{e.at, form.Name, slices.Compact(slices.Concat([]string{m.sku}, form.Barcodes, a.FormerCodes)), m.was})
	}
	if ok && hasPrice && hasCost {
		p.addChange(e, m, a)
	}
}

func (p *planner) addChange(e entry, m meaning, a till.Article) {
	c := Change{CostedArticle: a.Costed(), Was: m.was, Fields: differences(m.was, a), takesID: m.takesID, foundByName: e.SKU == "" && e.identity == ""}
	p.count(codesShared, e, e.sharesCode)
	p.count(soldAtLoss, e, a.SellsAtLoss())
	p.count(firstTaxTaken, e, e.FirstTaxRate != "" && !a.FirstTaxRate.IsZero())
	hasID := m.was != nil && p.ids.imported[e.id] == m.was
	if e.id.ID != "" && !hasID {
		c.VendorID = e.id
	}
	hasOwnCode := e.SKU != "" || (m.was != nil && m.sku != till.MadeCode(cmp.Or(e.identity, store.Fold(e.Name))))
	hasOrdersID := e.id.ID != "" && !e.id.IsHandle()
	p.count(needMatch, e, !hasOwnCode && !hasOrdersID && p.keepsStock)
	if m.was == nil {
		if p.keepsStock && !a.Untracked {
			c.Stock = e.stock
		}
		p.added = append(p.added, c)
		return
	}
	if c.VendorID.ID != "" {
		c.Fields = append(c.Fields, "vendor_id")
	}
	p.count(renamed, e, m.was.SKU != a.SKU)
	if len(c.Fields) == 0 {
		p.Unchanged++
		return
	}
	p.Changes = append(p.Changes, c)
}

func (p *planner) count(remark spreadsheet.Phrase, e entry, applies bool) {
	if applies {
		t := p.tallies[remark]
		p.tallies[remark] = tally{t.rows + 1, cmp.Or(t.first, e.at)}
	}
}

// ask adds a fault of the whole list, once.
func (p *planner) ask(question spreadsheet.Remark) {
	if !p.asked[question.Phrase] {
		p.asked[question.Phrase] = true
		p.Faults = append(p.Faults, question)
	}
}

// fresh is the form of a new article, without its price and its cost.
func (p *planner) fresh(e entry) till.ArticleForm {
	p.Faults.Add(e.at, e.ifNew...)
	for _, question := range e.questions {
		p.ask(question)
	}
	f := e.ArticleForm
	f.Archived = e.archived != nil && *e.archived
	f.Currency, f.TaxRate = cmp.Or(f.Currency, till.Currency(p.opt.Currency), p.shop.Currency), cmp.Or(f.TaxRate, till.Typed(p.opt.Tax))
	if f.Unit == "" && e.stock != nil && e.stock.Places() > 0 {
		f.Unit = till.Kilo
	}
	f.Untracked = e.blankStock
	if e.tracked != nil {
		f.Untracked = !*e.tracked
	}
	p.count(noStockKept, e, f.Untracked)
	p.count(namesMissing, e, e.Name == "" && e.ifNew == nil)
	p.count(kilosGuessed, e, f.Unit != e.Unit)
	p.count(codesMade, e, e.SKU == "")
	p.count(pricesOpen, e, e.price.text == "" && !e.zeroPrice)
	p.count(NoTax, e, f.TaxRate == "")
	p.count(stockElsewhere, e, e.stock != nil && !p.keepsStock)
	return f
}

// over is the form of a known article, with what the row gives but for its price and its cost.
func (p *planner) over(e entry, was till.Article) till.ArticleForm {
	f := was.Form()
	f.Name, f.Department = cmp.Or(e.Name, f.Name), cmp.Or(e.Department, f.Department)
	f.Unit, f.Minimum = cmp.Or(e.Unit, f.Unit), cmp.Or(e.Minimum, f.Minimum)
	f.TaxRate, f.FirstTaxRate = cmp.Or(e.TaxRate, f.TaxRate), cmp.Or(e.FirstTaxRate, f.FirstTaxRate)
	if e.archived != nil {
		f.Archived = *e.archived
	}
	if e.tracked != nil {
		f.Untracked = !*e.tracked
	}
	if e.price.text != "" || e.openPrice {
		f.Price, f.Currency = "", cmp.Or(e.Currency, till.Currency(p.opt.Currency), was.Currency)
	}
	if f.Currency != was.Currency {
		f.Cost = "" // it was in the other currency
	}
	sameKey := func(a, b string) bool { return till.CodeKey(a) == till.CodeKey(b) }
	if len(e.Barcodes) > 0 && !slices.EqualFunc(e.Barcodes, was.Barcodes, sameKey) {
		f.Barcodes = e.Barcodes
	}
	p.count(stockKept, e, e.stock != nil)
	p.count(trackedAgain, e, was.Untracked && !f.Untracked && p.keepsStock)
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
		p.ask(NoCurrency.With())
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
		{"cost", typed(was.Cost) == typed(a.Cost)}, {"department", was.Department == a.Department}, {"untracked", was.Untracked == a.Untracked},
		{"first_tax_rate", was.FirstTaxRate.Equal(a.FirstTaxRate)},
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
	// An article that keeps a code has the first right to it, so the fault is the other row's.
	for i, r := range p.results {
		for _, code := range r.codes {
			key := till.CodeKey(code)
			if r.was != nil && p.byKey[key] == r.was && owners[key] == nil {
				owners[key] = &p.results[i]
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
