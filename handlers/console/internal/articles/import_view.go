package articles

import (
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/internal/articlelist"
	"comanda/handlers/spreadsheet"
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
	IsStale   bool
	Summary   string

	Costs   *importCosts
	Choices importChoices
	Save    *importSave // nil if nothing can be saved yet

	Skipped *skippedRows
	Changes page.Clipped[changeRow]
}

// importCosts asks whether the list's costs include tax.
type importCosts struct {
	Answers *costsQuestion
	IsOpen  bool // nothing is saved before it is answered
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
	Fields          []changedField // none for a new article
	OldPrice, Price string
	Tax, Stock      string
}

type changedField struct {
	Label          string
	Was            string // of a name or a code
	FollowsAnother bool
}

// articleQuestions are the notes, and the faults of odd rows, that the form of choices answers.
var articleQuestions = []spreadsheet.Phrase{articlelist.FirstShop, articlelist.NoTax, spreadsheet.AmbiguousNumber}

func viewPreview(l *page.Language, list page.ListView[articlelist.Plan], opt articlelist.Options, shops []string) *importPreview {
	p := list.Plan
	view := &importPreview{
		List:      list,
		HasFaults: len(p.Faults) > 0,
		IsStale:   list.Stale && p.Saved == 0,
		Summary:   l.Say("articles_import.nothing"),
		Choices:   viewChoices(l, list, opt, shops),
	}
	asksCosts := p.Doubts.Has(articlelist.CostsUnsaid) && !p.Applied
	if asksCosts || (opt.Costs != "" && !p.Applied) {
		view.Costs = &importCosts{Answers: askCosts(opt.Costs), IsOpen: asksCosts}
	}
	if len(p.Skipped) > 0 && !view.HasFaults {
		view.Skipped = &skippedRows{Count: len(p.Skipped), Remarks: l.Remarks(p.Skipped)}
	}
	if p.Applied || len(p.Changes) == 0 {
		return view
	}
	view.Summary = l.Say("articles_import.preview", "New", p.New, "Changed", p.Changed, "Same", p.Unchanged, "Skipped", len(p.Skipped))
	if !asksCosts {
		view.Save = &importSave{Digest: p.Digest(), Count: len(p.Changes)}
	}
	shown := page.Clip(p.Changes)
	view.Changes.More = shown.More
	for _, c := range shown.Rows {
		view.Changes.Rows = append(view.Changes.Rows, viewChange(l, c))
	}
	return view
}

func viewChoices(l *page.Language, list page.ListView[articlelist.Plan], opt articlelist.Options, shops []string) importChoices {
	p := list.Plan
	hasQuestion := slices.ContainsFunc(articleQuestions, slices.Concat(p.Odd, p.Notes).Has)
	choices := importChoices{
		IsOpen:     !p.Applied && (hasQuestion || len(p.Faults) > 0),
		Currency:   opt.Currency,
		Tax:        opt.Tax,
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
		Price: l.ArticlePrice(c.Article),
		Tax:   l.Shelf(c.TaxRate, ""),
		Stock: quantity(l, c.Stock, c.Unit),
	}
	if !c.FirstTaxRate.IsZero() {
		row.Tax = l.Shelf(c.FirstTaxRate, "") + " + " + row.Tax
	}
	if c.Was == nil {
		return row
	}
	row.OldPrice = l.ArticlePrice(*c.Was)
	for i, name := range c.Fields {
		field := changedField{Label: l.Say("articles_import.field." + name), FollowsAnother: i > 0}
		switch name {
		case till.FieldName:
			field.Was = c.Was.Name
		case till.FieldSKU:
			field.Was = c.Was.SKU
		}
		row.Fields = append(row.Fields, field)
	}
	return row
}
