package articles

import (
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/articlelist"
	"comanda/schema/till"
)

// importView is the page that imports a list.
type importView struct {
	Saved   int            // the articles of a list that is not saved as a whole
	Unsaved int            // see unsavedArticles
	Preview *importPreview // nil before a file was sent
	Upload  *uploadForm    // nil for a viewer
}

type uploadForm struct {
	Label        string
	IsAnother    bool
	Currency     string // that was chosen for the file before
	AsksCurrency bool
}

func viewUpload(v *page.Visit, form uploadForm) *uploadForm {
	if !v.MayOperate() {
		return nil
	}
	form.Label = v.Lang.Say("articles_import.file")
	if form.IsAnother {
		form.Label = v.Lang.Say("upload.another")
	}
	return &form
}

// importPreview is what a list would do, or has done while odd rows remain.
type importPreview struct {
	List      page.ListView[articlelist.Plan] // for the parts that all imports share
	HasFaults bool
	Stale     string // why a confirmation has not saved all
	Summary   string

	Costs   *importCosts
	Choices importChoices
	Stock   *stockQuestion
	Save    *importSave // nil if nothing can be saved yet

	Skipped *skippedRows
	Changes page.Clipped[changeRow]
}

// stockQuestion asks whether to keep the stock of new articles for which the list has none.
type stockQuestion struct {
	Count     int
	KeepsNone bool
}

// importCosts asks whether the list's costs include tax, or else how the shop types its own.
type importCosts struct {
	Question string
	Answers  *costsQuestion
	IsOpen   bool // nothing is saved before it is answered
}

type importChoices struct {
	IsOpen                 bool
	Currency, Tax, Decimal string
	AddsTax                bool
	Shops                  []option // none unless the file has several
	IDs                    []option // none unless its ids contradict the shop's
	HasColumns             bool
}

type importSave struct {
	Digest string
	Count  int
}

type skippedRows struct {
	Count   int
	Remarks page.Clipped[string]
}

type changeRow struct {
	Name, SKU       string
	IsNew           bool
	Differences     []difference
	OldPrice, Price string
	Tax, Stock      string
}

// difference is a value that changes. That of a new article has no Before.
type difference struct{ Label, Before, After string }

// importRowsShown is how many changes a preview has.
const importRowsShown = 500

// articleQuestions are the notes, and the faults of odd rows, that the form of choices answers.
var articleQuestions = []spreadsheet.Phrase{articlelist.FirstShop, articlelist.NoTax, spreadsheet.AmbiguousNumber}

func viewPreview(l *page.Language, list page.ListView[articlelist.Plan], opt articlelist.Options, shops []string) *importPreview {
	p := list.Plan
	view := &importPreview{
		List:      list,
		HasFaults: len(p.Faults) > 0,
		Summary:   l.Say("articles_import.nothing"),
		Choices:   viewChoices(l, list, opt, shops),
	}
	if list.Stale && p.Saved > 0 {
		view.Stale = l.Say("articles_import.edited")
	} else if list.Stale {
		view.Stale = l.Say("articles_import.stale")
	}
	asksOfList := p.Doubts.Has(articlelist.CostsUnsaid)
	asksOfShop := p.Doubts.Has(articlelist.WayUnsaid)
	asksCosts := asksOfList || asksOfShop
	if !p.Applied && (asksCosts || opt.Costs != "") {
		view.Costs = &importCosts{Question: l.Say("articles_import.costs"), Answers: askCosts(opt.Costs), IsOpen: asksCosts}
		hasNoCosts := list.Layout.Found()["cost"] == ""
		if hasNoCosts || (asksOfShop && !asksOfList) {
			view.Costs.Question = l.Say("article.costs")
		}
	}
	if len(p.Skipped) > 0 && !view.HasFaults {
		view.Skipped = &skippedRows{Count: len(p.Skipped), Remarks: l.Remarks(p.Skipped)}
	}
	if p.Applied || p.Changes.Len() == 0 {
		return view
	}
	view.Summary = l.Say("articles_import.preview", "New", p.New, "Changed", p.Changed, "Same", p.Unchanged, "Skipped", len(p.Skipped))
	if p.WithoutStock > 0 {
		view.Stock = &stockQuestion{Count: p.WithoutStock, KeepsNone: opt.Stock == articlelist.KeepNoStock}
	}
	if !asksCosts {
		view.Save = &importSave{Digest: p.Digest(), Count: p.Changes.Len()}
	}
	for c := range p.Changes.All() {
		if len(view.Changes.Rows) == importRowsShown {
			break
		}
		view.Changes.Rows = append(view.Changes.Rows, viewChange(l, c))
	}
	view.Changes.More = p.Changes.Len() - len(view.Changes.Rows)
	return view
}

func viewChoices(l *page.Language, list page.ListView[articlelist.Plan], opt articlelist.Options, shops []string) importChoices {
	p := list.Plan
	hasQuestion := slices.ContainsFunc(articleQuestions, slices.Concat(p.Odd, p.Notes).Has)
	choices := importChoices{
		IsOpen:     !p.Applied && (hasQuestion || len(p.Faults) > 0),
		Currency:   opt.Currency,
		Tax:        l.Decimal(opt.Tax),
		Decimal:    opt.Decimal,
		AddsTax:    opt.AddTax,
		HasColumns: len(list.Layout.Header) > 0,
	}
	if len(shops) > 1 {
		for _, shop := range shops {
			choices.Shops = append(choices.Shops, option{shop, page.Visible(shop), shop == opt.Shop})
		}
	}
	idsContradict := p.Faults.Has(articlelist.OtherShop) || p.Faults.Has(articlelist.IDOfAnother)
	if idsContradict || opt.IDs != "" {
		for _, answer := range []string{articlelist.FollowIDs, articlelist.IgnoreIDs} {
			choices.IDs = append(choices.IDs, option{answer, l.Say("articles_import.ids." + answer), answer == opt.IDs})
		}
	}
	return choices
}

func viewChange(l *page.Language, c articlelist.Change) changeRow {
	row := changeRow{
		Name:  c.Name,
		SKU:   c.SKU,
		IsNew: c.Was == nil,
		Price: l.ArticlePrice(c.Article),
		Tax:   l.Shelf(c.TaxRate, ""),
		Stock: quantity(l, c.Stock, c.Unit),
	}
	if !c.FirstTaxRate.IsZero() {
		row.Tax = l.Shelf(c.FirstTaxRate, "") + " + " + row.Tax
	}
	if c.Was != nil {
		row.OldPrice = l.ArticlePrice(*c.Was)
	}
	for _, d := range c.Differences() {
		shown := difference{Label: fieldLabel(l, d.Field), After: differenceText(l, d, d.After)}
		if c.Was != nil {
			shown.Before = differenceText(l, d, d.Before)
		} else if !d.HasNoColumn() {
			continue
		}
		row.Differences = append(row.Differences, shown)
	}
	return row
}

func differenceText(l *page.Language, d articlelist.Difference, text string) string {
	if d.Field == till.FieldUnit {
		return l.Say("article.unit." + text)
	}
	return valueText(l, d.Kind, text)
}
