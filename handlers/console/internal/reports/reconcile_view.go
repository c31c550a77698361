package reports

import (
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/reconcile"
	"comanda/handlers/text/spreadsheet"
)

// reconcileView is the page that compares a gateway's statement with the refunds.
type reconcileView struct {
	FileName string

	// At most one of these two is shown, and none before a statement was sent.
	Faults page.Clipped[string]
	Result *reconcileResult

	ChoicesForm *statementForm // nil without a statement that has headings
	UploadForm  *uploadForm    // nil unless the visitor may send a statement
}

type reconcileResult struct {
	Headline  string
	Level     string // the headline's class
	HasBooked bool
	From, To  string
	Groups    []findingGroup
	Totals    []comparedTotal
	Notes     page.Clipped[string]
}

// findingGroup is the differences of one kind.
type findingGroup struct {
	Title, Advice string
	Count         int64
	Findings      page.Clipped[findingRow]
}

type findingRow struct {
	Order     string
	OrderHref string // "" if the order is unknown
	Ours      *ourRefund
	Theirs    *statementLine
	Book      string // the value of the button that books the difference; "" for no button
	BookLabel string
}

type ourRefund struct {
	Customer, Amount, Receipt string
	IsPart                    bool
	DoneAt                    int64 // 0 unless it was made
}

type statementLine struct{ Amount, Day, Reference, Place string }

type comparedTotal struct{ Ours, Theirs string }

// statementForm says how to read the statement.
type statementForm struct {
	File                                   *page.Upload
	IsOpen                                 bool
	Columns                                page.ColumnChoice
	DateOrders                             []option
	Decimal, RefundType, Gateway, From, To string
	HasDownload                            bool
}

type uploadForm struct {
	Label     string
	IsPrimary bool
}

func newEmptyReconcileView(v *page.Visit) reconcileView {
	if !v.MayOperate() {
		return reconcileView{}
	}
	return reconcileView{UploadForm: &uploadForm{Label: v.Lang.Say("reconcile.file"), IsPrimary: true}}
}

func newReconcileView(v *page.Visit, file *page.Upload, r *reconcile.Report) reconcileView {
	view := reconcileView{FileName: file.Name, Faults: v.Lang.Remarks(r.Faults)}
	if len(r.Faults) == 0 {
		view.Result = newReconcileResult(v.Lang, r)
	}
	if len(r.Header) > 0 {
		view.ChoicesForm = newStatementForm(v.Lang, file, r)
	}
	if v.MayOperate() {
		view.UploadForm = &uploadForm{Label: v.Lang.Say("upload.another")}
	}
	return view
}

func newReconcileResult(l *page.Language, r *reconcile.Report) *reconcileResult {
	result := &reconcileResult{
		HasBooked: r.Booked > 0,
		From:      regionalDay(l, r.From),
		To:        regionalDay(l, r.To),
		Notes:     l.Remarks(r.Notes),
	}
	agreed := l.Say("reconcile.agreed", "N", r.Agreed)
	switch {
	case len(r.Findings) > 0:
		result.Level = "bad"
		result.Headline = l.Say("reconcile.differences", "N", len(r.Findings)) + " " + agreed
	case r.Agreed > 0:
		result.Level = "good"
		result.Headline = l.Say("reconcile.fine") + " " + agreed
	default:
		result.Level = "warn"
		result.Headline = l.Say("reconcile.empty")
	}
	for _, findings := range r.Groups() {
		result.Groups = append(result.Groups, newFindingGroup(l, findings))
	}
	for _, t := range r.Totals {
		result.Totals = append(result.Totals, comparedTotal{Ours: l.Amount(t.Ours, t.Currency), Theirs: l.Amount(t.Theirs, t.Currency)})
	}
	return result
}

// regionalDay writes a day of the report as the visitor's region does.
func regionalDay(l *page.Language, day string) string {
	t, err := time.ParseInLocation(time.DateTime, day+" 12:00:00", l.Zone)
	if err != nil {
		return day
	}
	return l.Time(t.UnixMilli(), l.Region.Day)
}

func newFindingGroup(l *page.Language, findings []reconcile.Finding) findingGroup {
	kind := findings[0].Kind
	group := findingGroup{Title: kind.Title(l.Code), Advice: kind.Advice(l.Code), Count: int64(len(findings))}
	shown := page.Clip(findings)
	group.Findings.More = shown.More
	for _, f := range shown.Rows {
		group.Findings.Rows = append(group.Findings.Rows, newFindingRow(l, f))
	}
	return group
}

func newFindingRow(l *page.Language, f reconcile.Finding) findingRow {
	row := findingRow{Order: f.Order(), Book: f.Book}
	if f.OrderID != "" {
		row.OrderHref = page.OrderPath(f.OrderID)
	}
	if f.Ours != nil {
		row.Ours = &ourRefund{
			Customer: f.Ours.Customer,
			Amount:   l.Amount(f.Ours.Amount, f.Ours.Currency),
			Receipt:  f.Ours.Receipt,
			IsPart:   f.Ours.Part,
			DoneAt:   f.Ours.DoneAt,
		}
	}
	if f.Theirs != nil {
		row.Theirs = &statementLine{
			Amount:    l.Amount(f.Theirs.Amount, f.Theirs.Currency),
			Day:       regionalDay(l, f.Theirs.Day),
			Reference: f.Theirs.Reference,
			Place:     f.Theirs.In(l.Code),
		}
	}
	if f.Book != "" {
		row.BookLabel = l.Say("reconcile.book." + string(f.Kind))
	}
	return row
}

func newStatementForm(l *page.Language, file *page.Upload, r *reconcile.Report) *statementForm {
	return &statementForm{
		File:   file,
		IsOpen: len(r.Faults) > 0 || r.Notes.Has(reconcile.NoRefundRows),
		Columns: page.ColumnChoice{
			Words:  "reconcile.field.",
			Fields: reconcile.Fields,
			Header: r.Header,
			Chosen: r.Layout.Columns,
			Found:  r.Columns,
		},
		DateOrders: []option{
			{Label: l.Say("upload.by_file")},
			{Value: spreadsheet.DayFirst, Label: l.Say("reconcile.dmy"), IsSelected: r.Layout.Dates == spreadsheet.DayFirst},
			{Value: spreadsheet.MonthFirst, Label: l.Say("reconcile.mdy"), IsSelected: r.Layout.Dates == spreadsheet.MonthFirst},
		},
		Decimal:     r.Layout.Decimal,
		RefundType:  r.Layout.RefundType,
		Gateway:     r.Layout.Gateway,
		From:        file.Fields.Get("from"),
		To:          file.Fields.Get("to"),
		HasDownload: len(r.Findings) > 0,
	}
}
