package articles

import (
	"cmp"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/stock"
)

// unmatchedView has either the list of lines or one line.
type unmatchedView struct {
	List *linesView
	Line *lineView
}

type linesView struct {
	Tabs      []link
	Rows      []lineRow
	OlderHref string
}

// lineFacts say where a line comes from, and what it has missed.
type lineFacts struct {
	Source, SKU    string
	IsMissing      bool
	Sold, Returned string
}

type lineRow struct {
	Name              string
	Facts             lineFacts
	Order             link
	Matched, Proposed *articleName
	Acts              *lineActs // nil for a viewer
}

type lineActs struct {
	ID            string
	ProposedSKU   string
	Choose        link
	CanSayNoStock bool
}

// lineView is the search for the article of one line.
type lineView struct {
	ID, Name    string
	Facts       lineFacts
	MatchedName string
	Searched    string
	Missing     string // was searched for in vain
	Found       []articleName

	CanMatch      bool
	CanSayNoStock bool
	AddHref       string
}

func (s unmatchedLines) view(v *page.Visit) unmatchedView {
	if s.Line != nil {
		return unmatchedView{Line: s.lineView(v, *s.Line)}
	}
	list := &linesView{}
	for _, state := range []stock.LineState{stock.LineOpen, stock.LineMatched, stock.LineNoStock} {
		label := v.Lang.Say("unmatched.state." + string(state))
		list.Tabs = append(list.Tabs, link{Label: label, Href: href(UnmatchedPath, "state", state), IsCurrent: state == s.State})
	}
	for _, u := range s.Rows {
		list.Rows = append(list.Rows, s.rowOf(v, u))
	}
	if s.Older != 0 {
		list.OlderHref = href(UnmatchedPath, "state", s.State, "before", s.Older)
	}
	return unmatchedView{List: list}
}

func factsOf(l *page.Language, u stock.UnmatchedLine) lineFacts {
	facts := lineFacts{SKU: u.SKU, IsMissing: u.State != stock.LineMatched, Sold: l.Shelf(u.Sold, ""), Returned: l.Shelf(u.Returned, "")}
	if u.Source != "" {
		facts.Source = l.Source(u.Source)
	}
	return facts
}

// optionalName is nil for no article.
func optionalName(a *till.Article) *articleName {
	if a == nil {
		return nil
	}
	return new(nameOf(*a))
}

func (s unmatchedLines) rowOf(v *page.Visit, u stock.UnmatchedLine) lineRow {
	row := lineRow{
		Name:     cmp.Or(u.Name, u.SKU),
		Facts:    factsOf(v.Lang, u),
		Order:    link{Label: cmp.Or(s.Names[u.OrderID].Number, u.OrderID), Href: page.OrderPath(u.OrderID)},
		Matched:  optionalName(u.Article),
		Proposed: optionalName(u.Proposed),
	}
	if !v.MayOperate() {
		return row
	}
	row.Acts = &lineActs{
		ID:            u.ID,
		Choose:        link{Label: v.Lang.Say("unmatched.find"), Href: href(UnmatchedPath, "line", u.ID)},
		CanSayNoStock: u.State == stock.LineOpen,
	}
	if u.Proposed != nil {
		row.Acts.ProposedSKU = u.Proposed.SKU
	}
	if u.Proposed != nil || u.Article != nil {
		row.Acts.Choose.Label = v.Lang.Say("unmatched.another")
	}
	return row
}

func (s unmatchedLines) lineView(v *page.Visit, u stock.UnmatchedLine) *lineView {
	name := cmp.Or(u.Name, u.SKU)
	view := &lineView{
		ID:            u.ID,
		Name:          page.Visible(name),
		Facts:         factsOf(v.Lang, u),
		Searched:      s.Text,
		CanMatch:      v.MayOperate(),
		CanSayNoStock: u.State != stock.LineNoStock,
		AddHref:       href("/article", "q", name, "back", href(UnmatchedPath, "line", u.ID)),
	}
	if u.Article != nil {
		view.MatchedName = page.Visible(u.Article.Name)
	}
	for _, a := range s.Found {
		view.Found = append(view.Found, nameOf(a))
	}
	if len(s.Found) == 0 {
		view.Missing = page.Visible(s.Text)
	}
	return view
}
