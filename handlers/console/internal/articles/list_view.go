package articles

import (
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
)

// headView is the search and the tabs above a list.
type headView struct {
	Unsaved     int // see unsavedArticles
	Hidden      []hiddenField
	Departments []option
	CanAdd      bool
	StockActs   []link
	Tabs        []link
}

func (h listingHead) view(v *page.Visit) headView {
	view := headView{Unsaved: h.Unsaved, Hidden: hiddenIfSet("show", h.Show), CanAdd: v.MayOperate()}
	for _, department := range h.Departments {
		view.Departments = append(view.Departments, option{department, page.Visible(department), department == h.Department})
	}
	if h.KeepsStock && !h.Empty {
		view.StockActs = stockActs(v.Lang, "")
	}
	addTab := func(show, word string) {
		view.Tabs = append(view.Tabs, link{Label: v.Lang.Say(word), Href: h.Tab(show), IsCurrent: h.Show == show})
	}
	addTab("", "articles.all")
	if h.KeepsStock {
		addTab("low", "articles.low")
		view.Tabs = append(view.Tabs, link{Label: v.Lang.Say("value.tab"), Href: "/reports/stock"})
	}
	addTab("archived", "articles.archived")
	return view
}

// hidden carries the query to the next page.
func (q articleQuery) hidden() []hiddenField {
	return hiddenIfSet("q", q.Text, "department", q.Department, "after", q.After)
}

// listView is a page of the list of articles.
type listView struct {
	Head     headView
	Problem  string
	Searched string

	IsEdited    bool // prices can be typed, and rows be ticked
	Query       []hiddenField
	KeepsStock  bool
	CostHeading string // "" if no row has a cost
	Rows        []listRow

	EmptyText string // in place of Rows, if nothing was searched for
	AddHref   string // adds what was searched for in vain
	Pages     *listPages

	CanImport, CanMatch, CanExport bool
}

type listRow struct {
	articleName
	Stock  string
	IsLow  bool
	Cost   string // with or without tax, as the shop types it
	Margin *marginView

	Price      string
	PriceField *priceField // in place of Price
}

type priceField struct {
	SKU, Name string
	Per       string // such as $/kg
	Shown     string // the price as it is stored, which the form sends back
	Text      string
	IsRefused bool
}

type listPages struct{ FirstHref, NextHref string }

func (s listing) view(v *page.Visit) listView {
	l := v.Lang
	view := listView{
		Head:       s.listingHead.view(v),
		Searched:   page.Visible(s.Text),
		IsEdited:   v.MayOperate() && s.Show == "",
		Query:      s.hidden(),
		KeepsStock: s.KeepsStock,
		EmptyText:  l.Say("articles.none_here"),
		Pages:      s.pages(),
		CanImport:  v.MayOperate(),
		CanMatch:   !s.Empty && s.KeepsStock,
		CanExport:  !s.Empty,
	}
	if s.Empty {
		view.EmptyText = l.Say("articles.none")
	}
	if v.MayOperate() {
		view.AddHref = href("/article", "q", s.Text)
	}
	if slices.ContainsFunc(s.Found, func(a till.Article) bool { return a.Cost != nil }) {
		view.CostHeading = costLabel(l, s.Shop.CostsWithTax)
	}
	for _, a := range s.Found {
		row := listRow{
			articleName: nameOf(a),
			Stock:       quantity(l, a.Stock, a.Unit),
			IsLow:       a.Low,
			Cost:        typedCost(l, s.Shop, a),
			Margin:      marginOf(l, a.Margin()),
		}
		if view.IsEdited {
			row.PriceField = priceFieldOf(l, a)
		} else {
			row.Price = l.ArticlePrice(a)
		}
		view.Rows = append(view.Rows, row)
	}
	return view
}

func priceFieldOf(l *page.Language, a till.Article) *priceField {
	field := &priceField{SKU: a.SKU, Name: page.Visible(a.Name), Per: l.CurrencySign(string(a.Currency)) + perUnit(a.Unit), Text: quantity(l, a.Price, "")}
	if a.Price != nil {
		field.Shown = a.Price.String()
	}
	return field
}

// pages is nil if the list has only one.
func (s listing) pages() *listPages {
	if s.After == "" && s.More == "" {
		return nil
	}
	var pages listPages
	if s.After != "" {
		pages.FirstHref = s.Path("")
	}
	if s.More != "" {
		pages.NextHref = s.Path(s.More)
	}
	return &pages
}
