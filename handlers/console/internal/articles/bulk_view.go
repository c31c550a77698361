package articles

import (
	"slices"

	"comanda/handlers/console/internal/page"
)

// changesShown is how many rows a preview has.
const changesShown = 200

// bulkView is the page of a bulk edit, which bulk_parts.html shows.
type bulkView struct {
	Title    string
	Action   string // the path of both forms
	BackHref string

	Stale    string
	Problem  string
	Reminder string // of a question that is not answered

	Selection    selectionView
	Hidden       []hiddenField
	Fields       any // for the page's own template "bulkfields"
	PreviewLabel string

	Preview        *bulkPreview
	ChangesNothing bool
}

type bulkPreview struct {
	Heading   string
	Notes     []string
	BelowCost int
	Rows      []bulkRow
	Hidden    []hiddenField
	SaveLabel string
}

type bulkRow struct {
	Name   string
	Cells  any // for the page's own template "bulkcells"
	Margin *marginView
}

// bulkWording is what one kind of bulk edit says on its page.
type bulkWording struct {
	title, stale, preview, unchanged, save string // ids of messages
}

// pageView has all but what depends on the form's own fields.
func (e *bulkEdit) pageView(l *page.Language, action string, wording bulkWording) bulkView {
	view := bulkView{
		Title:        l.Say(wording.title),
		Action:       action,
		BackHref:     e.Path(e.After),
		Problem:      e.Problem,
		Selection:    e.describe(l, e.Selected),
		Hidden:       e.hidden(),
		PreviewLabel: l.Say(wording.preview),
	}
	if e.IsStale {
		view.Stale = l.Say(wording.stale)
	}
	return view
}

// previewView lacks its Heading. asked are the fields that the confirmation sends again.
func (e *bulkEdit) previewView(l *page.Language, wording bulkWording, asked []hiddenField, cells func(bulkChange) any) *bulkPreview {
	preview := &bulkPreview{
		Hidden:    slices.Concat(e.hidden(), asked, []hiddenField{{"digest", e.digest()}}),
		SaveLabel: l.Say(wording.save, "N", len(e.Changes)),
	}
	if unchanged := e.Selected - len(e.Changes); unchanged > 0 {
		preview.Notes = append(preview.Notes, l.Say(wording.unchanged, "N", unchanged))
	}
	if len(e.Changes) > changesShown {
		preview.Notes = append(preview.Notes, l.Say("percent.cut", "Shown", changesShown))
	}

	// The changes that end below their cost come first, since the preview may not have room for all.
	var below, others []bulkChange
	for _, c := range e.Changes {
		if c.now.SellsAtLoss() {
			below = append(below, c)
		} else if len(others) < changesShown {
			others = append(others, c)
		}
	}
	preview.BelowCost = len(below)
	shown := append(below, others...)
	for _, c := range shown[:min(len(shown), changesShown)] {
		preview.Rows = append(preview.Rows, bulkRow{Name: c.now.Name, Cells: cells(c), Margin: marginOf(l, c.now.Margin())})
	}
	return preview
}
