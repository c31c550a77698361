package articles

import (
	"cmp"
	"slices"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/shop"
)

// articleView is the page of an article, or of a new one.
type articleView struct {
	Title        string
	IsFirstStep  bool // of the shop's set-up
	Problem      string
	Facts        *articleFacts    // nil for a new one
	Form         *articleFormView // nil for a viewer
	HasWarehouse bool
	Costs        *costsView // nil if it has never had a cost
	Moves        *movesView // nil for a new one, and with a warehouse
}

// articleFacts has "" for what an article lacks, and for what the visitor may not see.
type articleFacts struct {
	IsArchived, SellsAtLoss bool

	Price           string
	CostLabel, Cost string
	Profit          string
	IsTaxed         bool

	IsUntracked bool
	Level       string
	IsLow       bool
	Minimum     string

	SKU                   string
	Plain                 []plainField
	FirstTax, Tax         string
	Barcodes, FormerCodes []string
	IDs                   []shownID

	StockActs []link
}

// plainField is a field that needs no place of its own on the page. Its label is the message "article." and its name.
type plainField struct {
	Name, Label, Value string
	IsTicked           bool   // of a flag
	Suggestions        string // the id of their list
}

// placedFields have their own places in article.html. A new field of text, a number or a flag needs none.
var placedFields = []string{till.FieldSKU, till.FieldName, till.FieldPrice, till.FieldCost, till.FieldUnit, till.FieldTaxRate,
	till.FieldFirstTaxRate, till.FieldCurrency, till.FieldBarcodes, till.FieldMinimum, till.FieldArchived}

func plainFields(l *page.Language, values formValues) (texts, flags []plainField) {
	for _, f := range articleFields {
		if slices.Contains(placedFields, f.Name) {
			continue
		}
		field := plainField{Name: f.Name, Label: l.Say("article." + f.Name), Value: values[f.Name]}
		if f.Name == till.FieldDepartment {
			field.Suggestions = "departments"
		}
		if f.Kind == till.FlagField {
			field.IsTicked = field.Value == "true"
			flags = append(flags, field)
		} else {
			texts = append(texts, field)
		}
	}
	return texts, flags
}

type shownID struct {
	till.VendorID
	FollowsAnother bool
}

type articleFormView struct {
	IsNew     bool
	IsRefused bool
	Hidden    []hiddenField

	Name, Price, Cost string
	CostLabel         string
	ShopsCosts        string // see costField.Shops
	Units             []option
	Tax, FirstTax     string
	Currency          string
	Texts, Flags      []plainField
	Departments       []string
	Barcodes          string
	AsksStock         bool
	Stock, Minimum    string
	Code              string
	FormerCodes       []option

	// The question on costs stands beside the cost until it is answered, and then with the first tax.
	OpenQuestion, AnsweredQuestion *costsQuestion
	ShowsMoreTax                   bool

	CanArchive, CanRestore bool
}

type movesView struct {
	Rows      []moveRow
	OlderHref string
}

type moveRow struct {
	Href       string // of its order, or of the form that corrects it
	CanCorrect bool
	Kind       string
	Change     string
	At         int64
	Remarks    []string // its order, its person and its note
	IsInCount  bool
}

func viewArticle(v *page.Visit, r articleRecord, s articleEdit) articleView {
	view := articleView{Title: v.Lang.Say("article.new"), IsFirstStep: s.Back == page.TillPath, Problem: s.Problem, HasWarehouse: !r.keepsStock}
	if v.MayOperate() {
		view.Form = viewForm(v.Lang, r, s)
	}
	if r.article == nil {
		return view
	}
	view.Title = page.Visible(r.article.Name)
	view.Facts = viewFacts(v, r)
	if r.keepsStock {
		view.Moves = viewMoves(v, r)
	}
	view.Costs = viewCosts(v, r)
	return view
}

func viewFacts(v *page.Visit, r articleRecord) *articleFacts {
	l := v.Lang
	a := *r.article
	facts := &articleFacts{
		IsArchived:  a.Archived,
		Price:       l.ArticlePrice(a),
		IsTaxed:     isTaxed(a),
		IsUntracked: a.Untracked,
		Level:       quantity(l, a.Stock, a.Unit),
		IsLow:       a.Low,
		SKU:         a.SKU,
		Tax:         l.Shelf(a.TaxRate, ""),
		Barcodes:    a.Barcodes,
		FormerCodes: a.FormerCodes,
	}
	if access.VisitorOf(v.Context).SeesCosts() && a.Cost != nil {
		facts.SellsAtLoss = a.SellsAtLoss()
		facts.CostLabel = costLabel(l, r.shop.CostsWithTax)
		facts.Cost = l.Amount(string(r.shop.TypedCost(a)), string(a.Currency))
		if profit, known := a.Profit(); known {
			facts.Profit = l.Amount(profit.String(), string(a.Currency))
		}
	}
	texts, _ := plainFields(l, valuesOf(a, false))
	facts.Plain = slices.DeleteFunc(texts, func(f plainField) bool { return f.Value == "" })
	if !a.FirstTaxRate.IsZero() {
		facts.FirstTax = l.Shelf(a.FirstTaxRate, "")
	}
	if !a.Untracked {
		facts.Minimum = quantity(l, a.Minimum, a.Unit)
	}
	for i, id := range r.ids {
		facts.IDs = append(facts.IDs, shownID{id, i > 0})
	}
	if a.Stock != nil && v.MayOperate() {
		facts.StockActs = stockActs(l, a.SKU)
	}
	return facts
}

func viewForm(l *page.Language, r articleRecord, s articleEdit) *articleFormView {
	a := r.article
	values := s.Values
	form := &articleFormView{
		IsNew:       a == nil,
		IsRefused:   s.Problem != "",
		Hidden:      hiddenIfSet("namesake", s.NameSeen),
		Name:        values[till.FieldName],
		Price:       values[till.FieldPrice],
		Cost:        values[till.FieldCost],
		CostLabel:   l.Say("article.cost"),
		ShopsCosts:  s.Cost.Shops,
		Tax:         values[till.FieldTaxRate],
		FirstTax:    values[till.FieldFirstTaxRate],
		Currency:    values[till.FieldCurrency],
		Departments: r.departments,
		Barcodes:    values[till.FieldBarcodes],
		AsksStock:   r.keepsStock && (a == nil || a.Untracked),
		Stock:       s.First,
		Minimum:     values[till.FieldMinimum],
	}
	form.Texts, form.Flags = plainFields(l, values)
	for _, unit := range []string{string(till.Piece), string(till.Kilo)} {
		form.Units = append(form.Units, option{unit, l.Say("article.unit." + unit), unit == values[till.FieldUnit]})
	}
	form.ShowsMoreTax = form.FirstTax != "" || form.IsRefused
	if r.shop.CostsSaid {
		form.CostLabel = costLabel(l, r.shop.CostsWithTax)
		form.AnsweredQuestion = askCosts(s.Cost.Way)
	} else {
		form.OpenQuestion = askCosts(s.Cost.Way)
	}
	if a == nil {
		form.Hidden = append(form.Hidden, hiddenField{"id", s.ID}, hiddenField{"back", s.Back})
		form.Code = s.SKU
		return form
	}

	form.Hidden = append(form.Hidden, hiddenField{"sku", a.SKU}, hiddenField{"count", s.CountID}, hiddenField{"shown", s.Shown.carried()})
	if a.Archived {
		form.Hidden = append(form.Hidden, hiddenField{"archived", "1"})
	}
	form.Code = cmp.Or(s.NewSKU, a.SKU)
	for _, code := range a.FormerCodes {
		form.FormerCodes = append(form.FormerCodes, option{Value: code, Label: l.Say("article.forget_code", "Code", page.Visible(code))})
	}
	form.CanArchive = !a.Archived
	form.CanRestore = a.Archived
	return form
}

func viewMoves(v *page.Visit, r articleRecord) *movesView {
	view := &movesView{}
	moves, hasOlder := shop.Page(r.moves, articlesOnAPage)
	if hasOlder {
		view.OlderHref = href("/article", "sku", r.article.SKU, "before", moves[len(moves)-1].Seq) + "#moves"
	}
	for _, m := range moves {
		row := viewMove(v.Lang, m, r.article.Unit, r.orders[m.OrderID].Number)
		row.CanCorrect = m.OrderID == "" && v.MayOperate() && r.article.Stock != nil
		if row.CanCorrect {
			row.Href = correctionHref(m.SKU, till.OfQuantity, cmp.Or(m.Corrects, m.Seq))
		}
		view.Rows = append(view.Rows, row)
	}
	return view
}

// viewMove takes the number under which a shop knows the movement's order, or "".
func viewMove(l *page.Language, m till.Move, unit till.Unit, number string) moveRow {
	row := moveRow{Kind: l.Say("stock.kind." + string(m.Kind)), Change: l.Shelf(m.Change, unit), At: m.At}
	isOfOrder := m.OrderID != ""
	if isOfOrder {
		row.Href = page.OrderPath(m.OrderID)
	}
	switch {
	case m.Corrects != 0:
		row.Kind = l.Say("correct.of_move", "Kind", row.Kind, "Quantity", signed(l, m.Quantity, unit))
		row.IsInCount = m.Change.IsZero()
	case m.AddsTo != 0:
		row.Kind = l.Say("recount.part", "Quantity", l.Shelf(m.Quantity, unit))
	case m.Kind == till.Counted && isOfOrder:
		row.IsInCount = true
	case m.Kind == till.Counted:
		row.Kind += ": " + l.Shelf(m.Quantity, unit)
	}
	if isOfOrder && m.Change.IsZero() { // no stock was kept then
		row.Change = l.Shelf(m.Quantity, unit)
	} else if m.Change.Sign() > 0 {
		row.Change = "+" + row.Change
	}
	order := m.OrderID
	if sale, isSale := till.NumberOf(m.OrderID); isSale {
		order = sale.String()
	}
	for _, remark := range []string{cmp.Or(number, order), l.Who(m.Who), m.Note} {
		if remark != "" {
			row.Remarks = append(row.Remarks, remark)
		}
	}
	return row
}
