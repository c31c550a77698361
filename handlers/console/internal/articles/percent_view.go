package articles

import "comanda/handlers/console/internal/page"

var percentWording = bulkWording{
	title:     "articles_percent.title",
	stale:     "percent.stale",
	preview:   "percent.preview",
	unchanged: "percent.unchanged",
	save:      "percent.save",
}

type percentFields struct {
	Lowers   bool
	Percent  string
	HasFocus bool
	Steps    []option
}

type percentCells struct{ Old, New string }

func (s *percentForm) view(l *page.Language) (string, bulkView) {
	fields := percentFields{Lowers: s.Lowers, Percent: s.Percent, HasFocus: len(s.Changes) == 0}
	for _, step := range s.Steps {
		fields.Steps = append(fields.Steps, option{step.String(), l.Shelf(step, ""), step.String() == s.Step})
	}
	view := s.pageView(l, "/articles/prices", percentWording)
	view.Hidden = append(view.Hidden, hiddenField{"id", s.ID})
	view.Fields = fields
	if len(s.Changes) > 0 {
		view.Preview = s.preview(l)
	} else {
		view.ChangesNothing = s.Percent != "" && s.Problem == ""
	}
	return "articles_percent", view
}

func (s *percentForm) preview(l *page.Language) *bulkPreview {
	way, heading := "raise", "percent.raised"
	if s.Lowers {
		way = "lower"
		heading = "percent.lowered"
	}
	asked := []hiddenField{{"id", s.ID}, {"way", way}, {"percent", s.Percent}, {"step", s.Step}}
	preview := s.previewView(l, percentWording, asked, func(c bulkChange) any {
		return percentCells{
			Old: quantity(l, c.was.Price, ""),
			New: l.Amount(c.now.Price.String(), string(c.now.Currency)) + perUnit(c.now.Unit),
		}
	})
	preview.Heading = l.Say(heading, "N", len(s.Changes), "Percent", s.Percent)
	return preview
}
