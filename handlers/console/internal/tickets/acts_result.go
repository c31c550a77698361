package tickets

import (
	"fmt"
	"net/url"
	"strconv"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/store"
)

// thingsText names tickets as a shop does: "2 refunds and 1 delivery".
func thingsText(l *page.Language, tickets []acts.One) string {
	counts := map[string]int{}
	for _, t := range tickets {
		if t.Effect == store.TicketInventoryRelease {
			counts["release"]++
		} else {
			counts[page.PartyOf(t.Effect)]++
		}
	}
	var parts []string
	for _, kind := range []string{"gateway", "warehouse", "release", "other"} {
		if counts[kind] > 0 {
			parts = append(parts, l.Say("things."+kind, "N", counts[kind]))
		}
	}
	return l.Series(parts)
}

// result is the word after an act on tickets.
func (s *actSheet) result(v *page.Visit) *page.Flash {
	l, r := v.Lang, s.Report
	f := &page.Flash{Text: l.Say("result.nothing"), Notes: l.WaitTexts(r.Waits), Next: s.Next, Releases: l.Releases("result.releases", r.Releases)}
	f.AddLeftAlone(l, l.LeftAlone(r.Refused))
	if len(r.Tickets) == 0 {
		return f
	}
	word := "result." + s.Do
	if s.Do == store.ActSettle || s.Do == store.ActResolve {
		word = map[string]string{"done": "result.happened", "dead": "result.not_happened", "discarded": "result.discard"}[r.Tickets[0].State]
	}
	f.Text = l.Say(word, "Things", page.Joined(", ", thingsText(l, r.Tickets), l.SumsText(r.Sums)))
	if r.InDoubtDiscarded() > 0 {
		f.Text = l.Say("result.given_up", "Things", thingsText(l, r.Tickets))
	}
	if s.Do != store.ActRetry || len(r.Waits) > 0 { // otherwise it leaves at once
		f.Undo = s.undoForm(v)
	}
	return f
}

// undoForm returns the button that takes the act back, or nil if it would not help.
func (s *actSheet) undoForm(v *page.Visit) *page.Undo {
	fields := url.Values{"back": {s.Back}}
	back := actSheet{Do: store.ActUndo, Seen: map[int64]string{}}
	for _, t := range s.Report.Tickets {
		fields.Add("id", strconv.FormatInt(t.ID, 10))
		fields.Add("seen", fmt.Sprint(t.ID, " ", t.Version))
		back.IDs, back.Seen[t.ID] = append(back.IDs, t.ID), t.Version
	}
	back.IDs = back.IDs[:min(len(back.IDs), page.PageRows)] // a sample is enough to offer the button
	if r, err := back.act(v).Preview(v.Request().Context(), v.Site.DB); err != nil || len(r.Tickets) == 0 {
		return nil
	}
	return &page.Undo{Path: "/rail/undo", Fields: fields}
}

// undoAct is POST /rail/undo.
func (c *Pages) undoAct(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	s := actSheet{Do: store.ActUndo}
	if s.IDs, err = readIDs(f); err != nil {
		return err
	}
	s.Seen = readSeen(f, s.IDs)
	r, err := s.act(v).Carry(v.Request().Context(), c.DB)
	if err != nil {
		return page.ActRefusal(err)
	}
	return v.TellUndone(page.OwnPath(f.Get("back")), len(r.Tickets), len(s.IDs))
}
