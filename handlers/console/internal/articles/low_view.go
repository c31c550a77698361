package articles

import (
	"comanda/handlers/console/internal/page"
	"comanda/handlers/till/articlelist"
)

// lowShown is how many rows the page has. The download has all.
const lowShown = 1000

// lowView is the list of what is running low.
type lowView struct {
	Head                 headView
	KeepsStock           bool
	Department, Searched string
	Now                  int64
	Count                int // of all that are low
	ExportHref           string
	SoldHeading          string
	Rows                 []lowRow
	CutAfter             int // 0 if Rows are all
}

type lowRow struct {
	articleName
	Stock, Minimum, Sold string
	DaysLeft             string
	IsOut                bool
}

func viewLow(v *page.Visit, head listingHead, all []articlelist.Low) lowView {
	l := v.Lang
	view := lowView{
		Head:        head.view(v),
		KeepsStock:  head.KeepsStock,
		Department:  head.Department,
		Searched:    head.Text,
		Now:         v.Site.DB.Now().UnixMilli(),
		Count:       len(all),
		ExportHref:  href("/articles/export", "show", "low", "q", head.Text, "department", head.Department),
		SoldHeading: l.Say("low.sold", "Days", articlelist.RecentDays),
	}
	if len(all) > lowShown {
		all = all[:lowShown]
		view.CutAfter = lowShown
	}
	for _, a := range all {
		view.Rows = append(view.Rows, lowRow{
			articleName: nameOf(a.Article),
			Stock:       quantity(l, a.Stock, a.Unit),
			Minimum:     quantity(l, a.Minimum, a.Unit),
			Sold:        l.Shelf(a.Sold, a.Unit),
			DaysLeft:    quantity(l, a.Lasts, ""),
			IsOut:       a.IsOut(),
		})
	}
	return view
}
