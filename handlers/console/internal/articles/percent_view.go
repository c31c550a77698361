package articles

import (
	"slices"

	"comanda/handlers/console/internal/page"
)

// changesShown is how many rows a preview has.
const changesShown = 200

// percentView is the page that changes prices by a percentage.
type percentView struct {
	BackHref  string
	IsStale   bool
	Problem   string
	Selection selectionView
	Hidden    []hiddenField

	Lowers  bool
	Percent string
	Steps   []option

	Preview        *percentPreview
	ChangesNothing bool
}

type percentPreview struct {
	Heading   string
	Count     int
	Unchanged int
	CutAfter  int // 0 if Rows are all
	BelowCost int
	Rows      []percentRow
	Hidden    []hiddenField
}

type percentRow struct {
	Name     string
	Old, New string
	Margin   *marginView
}

func (s percentForm) view(l *page.Language) percentView {
	view := percentView{
		BackHref:  s.Path(s.After),
		IsStale:   s.Stale,
		Problem:   s.Problem,
		Selection: s.describe(l, s.Selected),
		Hidden:    append(s.hidden(), hiddenField{"id", s.ID}),
		Lowers:    s.Lowers,
		Percent:   s.Percent,
	}
	for _, step := range s.Steps {
		view.Steps = append(view.Steps, option{step.String(), l.Shelf(step, ""), step.String() == s.Step})
	}
	if len(s.Changes) > 0 {
		view.Preview = s.preview(l, view.Hidden)
	} else {
		view.ChangesNothing = s.Percent != "" && s.Problem == ""
	}
	return view
}

func (s percentForm) preview(l *page.Language, selection []hiddenField) *percentPreview {
	way, heading := "raise", "percent.raised"
	if s.Lowers {
		way = "lower"
		heading = "percent.lowered"
	}
	asked := []hiddenField{{"way", way}, {"percent", s.Percent}, {"step", s.Step}, {"digest", s.digest()}}
	preview := &percentPreview{
		Heading:   l.Say(heading, "N", len(s.Changes), "Percent", s.Percent),
		Count:     len(s.Changes),
		Unchanged: s.Selected - len(s.Changes),
		BelowCost: s.BelowCost,
		Hidden:    slices.Concat(selection, asked),
	}
	if len(s.Changes) > changesShown {
		preview.CutAfter = changesShown
	}
	for _, c := range firstShown(s.Changes, func(c percentChange) bool { return c.BelowCost }) {
		preview.Rows = append(preview.Rows, percentRow{
			Name:   c.Name,
			Old:    quantity(l, c.Old, ""),
			New:    l.Amount(c.New.String(), string(c.Currency)) + perUnit(c.Unit),
			Margin: marginOf(l, c.Margin),
		})
	}
	return preview
}

// firstShown are the changes that a preview has room for. Those that end below their cost come first.
func firstShown[C any](changes []C, isBelowCost func(C) bool) []C {
	var below, others []C
	for _, c := range changes {
		if isBelowCost(c) {
			below = append(below, c)
		} else if len(others) < changesShown {
			others = append(others, c)
		}
	}
	all := append(below, others...)
	return all[:min(len(all), changesShown)]
}
