package page

import (
	"strings"

	"comanda/handlers/acts/compensation"
)

// Compensation says what an act does to the steps of runs. It is "" for an act that stops no run.
func (l *Language) Compensation(s compensation.Summary) string {
	var sentences []string
	if s.RolledBack > 0 {
		sentences = append(sentences, l.Say("compensation.rolled_back", "N", s.RolledBack))
	}
	for _, outcome := range compensation.Outcomes {
		names := s.Names(outcome)
		if names != "" {
			sentences = append(sentences, l.Say("compensation."+string(outcome), "Steps", names))
		}
	}
	if len(s.MayAsk) > 0 {
		sentences = append(sentences, l.Say("compensation.may_ask", "Steps", s.MayAskNames()))
	}
	if len(s.OnEnd) > 0 {
		sentences = append(sentences, l.Say("compensation.on_end", "Names", strings.Join(s.OnEnd, ", ")))
	}
	if s.Unexamined > 0 {
		sentences = append(sentences, l.Say("compensation.unexamined", "Count", s.Unexamined))
	}
	return strings.Join(sentences, " ")
}
