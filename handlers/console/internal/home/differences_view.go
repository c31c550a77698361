package home

import (
	"fmt"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

// differencesView lists what the file that a restore has replaced knew better.
type differencesView struct{ Kinds []differenceKindView }

type differenceKindView struct {
	Kind            outbox.DifferenceKind
	Heading, Advice string
	Gap             string
	Rows            []differenceRow
	MoreHref        string // "" on the last page
	OffersAll       bool   // to dismiss them at once
}

type differenceRow struct {
	ID, At int64
	Gap    string
	Text   string
	Href   string // of what it concerns; "" if this database lacks that

	LogLine *outbox.OperatorAction // in place of Text

	IsAwaited                                bool // it holds something that has not arrived again
	OffersEnter, OffersDismiss, OffersReason bool
}

func newDifferencesView(v *page.Visit, lists ...differenceList) *differencesView {
	l := v.Lang
	view := &differencesView{}
	for _, list := range lists {
		kind := differenceKindView{
			Kind:      list.Kind,
			Heading:   l.Locale().CountDifferences(outbox.DifferenceCounts{list.Kind: list.N}),
			Advice:    l.Say("differences.do." + string(list.Kind)),
			Gap:       list.Gap,
			OffersAll: list.Kind.IsOnlyListed() && list.N > 1 && v.MayOperate(),
		}
		for _, d := range list.Items {
			kind.Rows = append(kind.Rows, newDifferenceRow(v, d, list.Gap))
		}
		if list.HasMore {
			last := list.Items[len(list.Items)-1]
			kind.MoreHref = differencesPath + "?" + string(page.QueryWith("kind", string(list.Kind), "after", last.ID))
		}
		view.Kinds = append(view.Kinds, kind)
	}
	return view
}

func newDifferenceRow(v *page.Visit, d acts.Difference, gap string) differenceRow {
	row := differenceRow{ID: d.ID, At: d.At, Gap: gap, Href: pathOfSubject(d), IsAwaited: d.Holds && !d.IsHere()}
	row.LogLine = d.LogLine()
	row.Text = page.AsSentence(d.In(v.Lang.Locale()))
	if v.MayOperate() {
		row.OffersEnter = d.CanEnter
		row.OffersDismiss = d.Kind.IsOnlyListed()
		row.OffersReason = !d.Kind.IsOnlyListed() // folded away; money too may have been noted again by hand
	}
	return row
}

func pathOfSubject(d acts.Difference) string {
	switch {
	case d.RunID != 0:
		return page.RunPath(d.RunID)
	case d.TicketID != 0:
		return fmt.Sprint("/tickets/", d.TicketID)
	case d.OrderID != "":
		return page.OrderPath(d.OrderID)
	case d.CustomerID != "":
		return page.CustomerPath(d.CustomerID)
	}
	return ""
}
