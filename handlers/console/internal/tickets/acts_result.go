package tickets

import (
	"fmt"
	"net/url"
	"strconv"

	"comanda/handlers/acts"
	"comanda/handlers/acts/ticketact"
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

// thingsText names tickets as a shop does: "2 refunds and 1 delivery".
func thingsText(l *page.Language, tickets []acts.One) string {
	counts := map[string]int{}
	for _, t := range tickets {
		if t.Effect == outbox.TicketInventoryRelease {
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
func (a *askedAct) result(v *page.Visit, r acts.Report) *page.Flash {
	l := v.Lang
	f := &page.Flash{Text: l.Say("result.nothing"), Notes: l.WaitTexts(r.Waits), Next: a.Next, Releases: l.Releases("result.releases", r.Releases)}
	f.AddLeftAlone(l, l.LeftAlone(r.Refused))
	if len(r.LeftOut) > 0 {
		f.Notes = append(f.Notes, l.LeftOutRuns(r.LeftOutRuns()))
	}
	if len(r.Tickets) == 0 {
		return f
	}
	if a.Happened == "retry" {
		f.Text = l.Say("result.resolved_retried", "Things", page.Joined(", ", thingsText(l, r.Tickets), l.SumsText(r.Sums)))
		if r.NotRetried() > 0 {
			f.Text = l.Say("result.resolved_held", "Things", thingsText(l, r.Tickets), "Held", r.NotRetried())
			f.Warn = true
		}
		return f
	}
	word := "result." + a.Kind.Name
	if a.Kind.AsksIfHappened() {
		word = map[string]string{"done": "result.happened", "dead": "result.not_happened", "discarded": "result.discard"}[r.Tickets[0].State]
	}
	f.Text = l.Say(word, "Things", page.Joined(", ", thingsText(l, r.Tickets), l.SumsText(r.Sums)))
	if r.InDoubtDiscarded() > 0 {
		f.Text = l.Say("result.given_up", "Things", thingsText(l, r.Tickets))
	}
	if !a.Kind.Sends || len(r.Waits) > 0 { // otherwise it leaves at once
		f.Undo = undoForm(v, r.Tickets, a.Back)
	}
	return f
}

// undoForm returns the button that takes the act back, or nil if it would not help.
func undoForm(v *page.Visit, tickets []acts.One, back string) *page.Undo {
	fields := url.Values{"back": {back}}
	undo := askedAct{Kind: ticketact.Undo, Seen: map[int64]string{}}
	for _, t := range tickets {
		fields.Add("id", strconv.FormatInt(t.ID, 10))
		fields.Add("seen", fmt.Sprint(t.ID, " ", t.Version))
		undo.IDs = append(undo.IDs, t.ID)
		undo.Seen[t.ID] = t.Version
	}
	undo.IDs = undo.IDs[:min(len(undo.IDs), page.PageRows)] // a sample is enough to offer the button
	r, err := undo.act(v).Preview(v.Request().Context(), v.Site.DB)
	if err != nil { // the act itself is done, so its page is shown without the button
		return nil
	}
	if len(r.Tickets) == 0 {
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
	a := askedAct{Kind: ticketact.Undo}
	if a.IDs, err = readIDs(f); err != nil {
		return err
	}
	a.Seen = readSeen(f, a.IDs)
	r, err := a.act(v).Carry(v.Request().Context(), c.DB)
	if err != nil {
		return page.ActRefusal(err)
	}
	return v.TellUndone(page.OwnPath(f.Get("back")), len(r.Tickets), len(a.IDs))
}
