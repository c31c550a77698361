package articlelist

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/listimport"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

// Plan is the difference between a list and the shop's articles. With Faults it has no Changes.
type Plan struct {
	Changes   Changes             `json:"changes"`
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

	WithoutStock int `json:"-"` // the new articles for which Options.Stock decides

	canSkip bool
	mark    int64 // from before the articles were read

	firstMark int64 // of the confirmed plan, if this one replaces it; first stocks count from there
}

// Digest is the same for two plans only if they make the same changes, but for the answer to NoStock.
func (p Plan) Digest() string {
	sum := sha256.New()
	for _, row := range p.Changes.rows {
		sum.Write(row.print[:])
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// Summary is for the pages and commands that all imports share.
func (p Plan) Summary() listimport.Summary {
	return listimport.Summary{Changes: p.Changes.Len(), Faults: p.Faults, Doubts: p.Doubts, Notes: p.Notes, Odd: p.Odd, CanSkip: p.canSkip, Saved: p.Saved,
		Applied: p.Applied}
}

// basis is all that the outcome of a row depends on. A plan keeps it, and drops the rest of its planner.
type basis struct {
	opt        Options
	shop       till.Shop // without articles, its currency is that of its set-up
	keepsStock bool

	entries      []entry
	meanings     []meaning // one for each entry
	ids          knownIDs
	neverStocked map[*knownArticle]bool // of the known articles to which a row gives a stock
	given        map[string]string      // see givenCodes
	spellings    map[string]string      // see spellDepartments
}

type planner struct {
	Plan
	basis

	catalogue
	byName map[string][]*knownArticle // made when a row needs it

	listed         map[string]int // the index of a row, by its article's code after the import
	listedKnown    map[*knownArticle]int
	forSale        []bool // for each row: it is planned, and its article is not archived afterwards
	changed, added []changedRow
	staying        map[*knownArticle]bool      // the articles of the rows that are left out
	asked          map[spreadsheet.Phrase]bool // the faults that are given once for the whole list
	tallies        map[spreadsheet.Phrase]tally
}

// tally counts the rows that a note or a doubt is true of.
type tally struct {
	rows  int
	first spreadsheet.Place
}

// Preview compares the list with the shop's articles.
func (l List) Preview(ctx context.Context, db *store.DB) (Plan, error) {
	return l.preview(ctx, db, nil)
}

// preview lets the articles with the codes in firstStocks take their row's stock, even if they have moved by now.
func (l List) preview(ctx context.Context, db *store.DB, firstStocks []string) (Plan, error) {
	p := planner{basis: basis{opt: l.opt, entries: l.entries}, catalogue: newCatalogue()}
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
	p.meanings = p.identify(l.entries)
	p.byName = nil // only identify needs it
	if err := p.readNeverStocked(ctx, db); err != nil {
		return Plan{}, err
	}
	for _, sku := range firstStocks {
		if a := p.withSKU(sku); a != nil {
			p.neverStocked[a] = true
		}
	}
	if !l.opt.SkipOdd {
		return p.plan(nil), nil
	}
	plan, odd := listimport.WithoutOdd(p.plan)
	plan.Odd = odd
	return plan, nil
}

// plan works on a copy of the planner, so it can be called again with other rows left out.
func (p planner) plan(leftOut listimport.Places) Plan {
	p.Faults, p.Doubts, p.Notes = slices.Clone(p.Faults), slices.Clone(p.Doubts), slices.Clone(p.Notes)
	p.listed = make(map[string]int, len(p.entries))
	p.listedKnown = map[*knownArticle]int{}
	p.forSale = make([]bool, len(p.entries))
	p.asked = map[spreadsheet.Phrase]bool{}
	p.tallies = map[spreadsheet.Phrase]tally{}
	p.given = p.givenCodes(leftOut)
	p.spellings = p.spellDepartments(leftOut)
	p.staying = p.stayingArticles(leftOut)
	for i := range p.entries {
		if !leftOut[p.entries[i].at] {
			p.add(i)
		}
	}
	p.listed = nil // room for checkCodes
	p.checkCodes()
	p.sumUp()
	listimport.SortByPlace(p.Faults)
	p.canSkip = listimport.CanSkip(p.Faults, len(p.entries)-len(leftOut), OtherShop, IDOfAnother)
	if len(p.Faults) > 0 {
		return p.Plan
	}
	p.New = len(p.added)
	p.Changed = len(p.changed)
	p.Changes = Changes{basis: new(p.basis), rows: slices.Concat(p.changed, p.added)}
	return p.Plan
}

// sumUp turns the tallies into doubts and notes.
func (p *planner) sumUp() {
	for _, doubt := range []spreadsheet.Phrase{namesMissing, codesShared, pricesZero, pricesFree, pricesRounded, soldAtLoss, costsForeign, CostsUnsaid, WayUnsaid, trackedAgain} {
		if t := p.tallies[doubt]; t.rows > 0 {
			p.Doubts = append(p.Doubts, doubt.With(t.rows, t.first))
		}
	}
	for _, note := range []spreadsheet.Phrase{costsWithTax, costsWithoutTax, costsKeptWithTax, costsUntouched, renamed, codesMade, needMatch, pricesOpen, NoTax,
		firstTaxTaken, kilosGuessed, NoStock, noStockKept, stockTaken, stockKept, stockElsewhere} {
		if t := p.tallies[note]; t.rows > 0 {
			p.Notes = append(p.Notes, note.With(t.rows))
		}
	}
}

func (p *planner) readShop(ctx context.Context, db *store.DB) error {
	err := db.View(ctx, func(tx *outbox.Tx) error {
		var faults [3]error
		p.mark, faults[0] = stock.In(tx).StockMark()
		p.shop, faults[1] = journal.In(tx).TillShop()
		p.keepsStock, faults[2] = stock.In(tx).KeepsStock()
		if err := cmp.Or(faults[:]...); err != nil {
			return err
		}
		if p.shop.Currency != "" {
			return nil
		}
		setUp, err := shop.In(tx).SetUp()
		p.shop.Currency = till.Currency(setUp.Currency)
		return err
	})
	if err != nil {
		return err
	}
	if !p.shop.CostsSaid && p.opt.Costs != "" { // as rememberCosts will have it
		p.shop.CostsSaid = true
		p.shop.CostsWithTax = p.opt.Costs == CostsWithTax
	}
	return each(ctx, db, p.addKnown)
}

// readNeverStocked finds the known articles that may take the stock of their row. A stock of 0 is not taken: our own
// download has that for them, and a later list could then no longer set theirs.
func (p *planner) readNeverStocked(ctx context.Context, db *store.DB) error {
	var skus []string
	for i := range p.entries {
		e := &p.entries[i]
		was := p.meanings[i].was
		givesStock := (e.stock != nil && !e.stock.IsZero()) || e.ownFaults().ofStock != nil
		if p.keepsStock && givesStock && was != nil && !was.hasLevel {
			skus = append(skus, was.SKU)
		}
	}
	p.neverStocked = map[*knownArticle]bool{}
	for some := range slices.Chunk(skus, pageSize) {
		var found []string
		err := db.View(ctx, func(tx *outbox.Tx) (err error) {
			found, err = stock.In(tx).NeverStocked(some)
			return err
		})
		if err != nil {
			return err
		}
		for _, sku := range found {
			p.neverStocked[p.withSKU(sku)] = true
		}
	}
	return nil
}

// givenCodes has the keys of the former codes that the list gives to an article, each with the code of that article. The
// code that a renamed article leaves counts as a former one.
func (p *planner) givenCodes(leftOut listimport.Places) map[string]string {
	given := map[string]string{}
	for _, m := range p.meanings {
		if m.was == nil {
			continue
		}
		for _, code := range m.was.FormerCodes {
			given[till.CodeKey(code)] = ""
		}
		if m.was.SKU != m.sku {
			given[till.CodeKey(m.was.SKU)] = ""
		}
	}
	if len(given) == 0 {
		return nil
	}
	for i := range p.entries {
		e := &p.entries[i]
		sku := p.meanings[i].sku
		if leftOut[e.at] {
			continue
		}
		for _, code := range append([]string{sku}, e.Barcodes...) {
			key := till.CodeKey(code)
			if _, isFormer := given[key]; isFormer {
				given[key] = sku
			}
		}
	}
	return given
}

// stayingArticles are those that only rows which are left out mean.
func (p *planner) stayingArticles(leftOut listimport.Places) map[*knownArticle]bool {
	staying := map[*knownArticle]bool{}
	for i, m := range p.meanings {
		if leftOut[p.entries[i].at] && m.was != nil {
			staying[m.was] = true
		}
	}
	for i, m := range p.meanings {
		if !leftOut[p.entries[i].at] {
			delete(staying, m.was)
		}
	}
	return staying
}

// add plans the row with an index.
func (p *planner) add(index int) {
	e := &p.entries[index]
	m := p.meanings[index]
	p.Faults.Add(e.at, e.ownFaults().always...)
	if !e.namesSomething() {
		if e.ownFaults().always == nil {
			p.Faults.Add(e.at, noName.With())
		}
		return
	}
	if !p.list(index) {
		return
	}
	o := p.outcomeOf(index)
	p.Faults.Add(e.at, o.faults...)
	for _, question := range o.questions {
		if !p.asked[question.Phrase] {
			p.asked[question.Phrase] = true
			p.Faults = append(p.Faults, question)
		}
	}
	for _, remark := range o.counted {
		t := p.tallies[remark]
		p.tallies[remark] = tally{t.rows + 1, cmp.Or(t.first, e.at)}
	}
	p.forSale[index] = !o.Archived
	if o.lacksStock {
		p.WithoutStock++
	}
	switch {
	case len(o.faults) > 0:
	case m.was == nil:
		p.added = append(p.added, changedRow{index, o.fingerprint()})
	case len(o.Fields) > 0:
		p.changed = append(p.changed, changedRow{index, o.fingerprint()})
	default:
		p.Unchanged++
	}
}

// list makes a row the one of its article and its code. It adds a fault and returns false if either is taken.
func (p *planner) list(index int) bool {
	e := &p.entries[index]
	m := p.meanings[index]
	if holder := p.withSKU(m.sku); p.staying[holder] { // it would have got another code
		p.Faults.Add(e.at, codeTaken.With(m.sku, holder.Name))
		return false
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
		p.Faults.Add(e.at, listedTwice.With(called, p.entries[first].at))
		return false
	}
	p.listed[m.sku] = index
	if m.was != nil {
		p.listedKnown[m.was] = index
	}
	return true
}

// checkCodes finds the codes and barcodes that would scan as two articles after the import.
func (p *planner) checkCodes() {
	takers := map[string]int{} // the first row with each key that no known article keeps
	for i, isForSale := range p.forSale {
		if !isForSale {
			continue
		}
		at := p.entries[i].at
		for _, code := range p.codesAfter(i) {
			key := till.CodeKey(code)
			if unlisted := p.unlistedWith(key); unlisted != nil {
				p.Faults.Add(at, codeTaken.With(code, unlisted.Name))
				continue
			}
			owner, isTaken := p.rowThatKeeps(key, i)
			if !isTaken {
				owner, isTaken = takers[key]
			}
			if !isTaken {
				takers[key] = i
			} else if owner != i {
				p.Faults.Add(at, codeShared.With(code, p.nameAfter(owner), p.entries[owner].at))
			}
		}
	}
}

// unlistedWith returns an article for sale that has a key and that no row means, or nil.
func (p *planner) unlistedWith(key string) *knownArticle {
	for _, a := range append([]*knownArticle{p.byKey[key]}, p.sharers[key]...) {
		if _, listed := p.listedKnown[a]; a != nil && !a.archived && !listed {
			return a
		}
	}
	return nil
}

// rowThatKeeps finds the row whose article has a key before the import and after it. That one has the first right to it,
// so the fault is the other row's. asker is a row that has the key afterwards.
func (p *planner) rowThatKeeps(key string, asker int) (row int, found bool) {
	row, listed := p.listedKnown[p.byKey[key]]
	if !listed || !p.forSale[row] {
		return 0, false
	}
	hasKey := func(code string) bool { return till.CodeKey(code) == key }
	return row, row == asker || slices.ContainsFunc(p.codesAfter(row), hasKey)
}

// nameAfter is the name that the article of a row has after the import.
func (b *basis) nameAfter(index int) string {
	e := &b.entries[index]
	m := b.meanings[index]
	if m.was == nil {
		return cmp.Or(e.Name, m.sku)
	}
	return cmp.Or(e.Name, m.was.Name)
}
