package customers

import (
	"cmp"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/creditlist"
	"comanda/handlers/text/spreadsheet"
)

// sentList is a list of limits as the parts that all imports share take it.
type sentList = page.ListView[creditlist.Plan]

// importView is the page that imports credit limits.
type importView struct {
	List sentList

	// At most one of these three is shown, and none before a list was sent.
	HasFaults bool
	Done      string
	Preview   *previewView

	ChoicesForm *choicesFormView // nil without a list that has headings
	UploadForm  *uploadFormView  // nil unless the visitor may import
}

// previewView is what a list would change.
type previewView struct {
	IsStale  bool // the limits have changed since the last preview
	FileName string
	Summary  string
	Changes  page.Clipped[changeRow]
}

type changeRow struct {
	Name          string
	ID            string // "" if it is the name too
	Before, After string
}

// choicesFormView is the form that says how to read the list, and saves its changes.
type choicesFormView struct {
	List              sentList
	ShowsReading      bool
	Notes             page.Clipped[string]
	IsOpen            bool
	Sources           []option // none if the shop has no source
	Currency, Decimal string
	MustReadAgain     bool   // the list has faults as it was read
	SaveLabel         string // "" without changes
	Digest            string // of the changes that are shown
}

type uploadFormView struct {
	Label     string
	IsPrimary bool
}

func newEmptyImportView(v *page.Visit) importView {
	if !v.MayOperate() {
		return importView{}
	}
	return importView{UploadForm: &uploadFormView{Label: v.Lang.Say("import.file"), IsPrimary: true}}
}

func newImportView(v *page.Visit, list sentList, choices creditlist.Choices) importView {
	view := importView{List: list}
	switch {
	case list.Faults.Count() > 0:
		view.HasFaults = true
	case list.Done != "":
		view.Done = list.Done
	default:
		view.Preview = newPreviewView(v.Lang, list)
	}
	if len(list.Columns.Header) > 0 {
		view.ChoicesForm = newChoicesFormView(v.Lang, list, choices)
	}
	if v.MayOperate() {
		view.UploadForm = &uploadFormView{Label: v.Lang.Say("upload.another")}
	}
	return view
}

func importedText(l *page.Language, changes int) string {
	if changes == 0 {
		return l.Say("import.nothing")
	}
	return l.Say("import.done", "N", changes)
}

func newPreviewView(l *page.Language, list sentList) *previewView {
	preview := &previewView{IsStale: list.Stale, FileName: list.File.Name, Summary: l.Say("import.nothing")}
	changes := page.Clip(list.Plan.Changes)
	if changes.Count() > 0 {
		preview.Summary = l.Say("import.preview", "N", changes.Count(), "Same", list.Plan.Unchanged)
	}
	preview.Changes.More = changes.More
	for _, c := range changes.Rows {
		preview.Changes.Rows = append(preview.Changes.Rows, newChangeRow(l, c))
	}
	return preview
}

func newChangeRow(l *page.Language, c creditlist.Change) changeRow {
	row := changeRow{Name: cmp.Or(c.Name, c.CustomerID), Before: l.Say("import.new"), After: l.Amount(c.Limit, c.Currency)}
	if row.Name != c.CustomerID {
		row.ID = c.CustomerID
	}
	if c.LimitBefore != "" {
		row.Before = l.Amount(c.LimitBefore, c.Currency)
	}
	return row
}

func newChoicesFormView(l *page.Language, list sentList, choices creditlist.Choices) *choicesFormView {
	plan := list.Plan
	hasFaults := list.Faults.Count() > 0
	form := &choicesFormView{
		List:          list,
		Sources:       sourceOptions(l, plan, choices.Source),
		Currency:      choices.Currency,
		Decimal:       choices.Decimal,
		MustReadAgain: hasFaults,
	}
	if plan.Applied {
		return form
	}
	doubtsIDs := plan.Doubts.Has(creditlist.OwnIDs) || plan.Doubts.Has(creditlist.NoIDs)
	form.IsOpen = hasFaults || doubtsIDs || plan.Odd.Has(spreadsheet.AmbiguousNumber)
	form.ShowsReading = true
	if !hasFaults {
		form.Notes = list.Notes
	}
	if len(plan.Changes) > 0 {
		form.SaveLabel = l.Say("import.apply", "N", len(plan.Changes))
		form.Digest = plan.Digest()
	}
	return form
}

func sourceOptions(l *page.Language, plan creditlist.Plan, chosen string) []option {
	if len(plan.Sources) == 0 {
		return nil
	}
	byFile := l.Say("upload.by_file")
	if chosen == "" {
		byFile += ": " + cmp.Or(plan.Source, "–")
	}
	options := []option{{Label: byFile}}
	for _, source := range plan.Sources {
		options = append(options, option{Value: source, Label: source, IsSelected: source == chosen})
	}
	return append(options, option{Value: spreadsheet.None, Label: l.Say("import.no_source"), IsSelected: chosen == spreadsheet.None})
}
