package console

import (
	"cmp"
	"fmt"
	"net/url"
	"strconv"

	"comanda/handlers/acts"
	"comanda/store"
)

// mostNotes is how many of the items that an act left alone are explained after it.
const mostNotes = 5

// things names tickets as a shop does: "2 refunds and 1 delivery".
func (l *language) things(tickets []acts.One) string {
	counts := map[string]int{}
	for _, t := range tickets {
		if t.Effect == store.TicketInventoryRelease {
			counts["release"]++
		} else {
			counts[partyOf(t.Effect)]++
		}
	}
	var parts []string
	for _, kind := range []string{"gateway", "warehouse", "release", "other"} {
		if counts[kind] > 0 {
			parts = append(parts, l.say("things."+kind, "N", counts[kind]))
		}
	}
	return l.series(parts)
}

// waitTexts says why retried tickets do not go out now.
func (l *language) waitTexts(waits []acts.Wait) (all []string) {
	for _, w := range waits {
		all = append(all, l.waitText(w))
	}
	return all
}

func (l *language) waitText(w acts.Wait) string {
	word := "waits.away"
	if w.Target == "" {
		word = "waits.relays"
	} else if w.State == store.TargetPaused {
		word = "waits.paused"
	}
	return capitalized(l.say(word, "Target", l.party(w.Target)))
}

// leftAlone says for each refused ticket why.
func (l *language) leftAlone(refused []acts.One) (all []string) {
	for _, t := range refused {
		all = append(all, visible(cmp.Or(t.OrderID, fmt.Sprint("#", t.ID)))+": "+l.sayOr("refused."+string(t.Objection), t.Why, "ID", fmt.Sprint(t.ID)))
	}
	return all
}

// releases tells of the tickets that go out because an act ends those before them.
type releases struct {
	Text    string
	Tickets []acts.Released // the first few
	More    int
}

// releases returns nil if there are no tickets. word is the id of the sentence.
func (l *language) releases(word string, all []acts.Released) *releases {
	if len(all) == 0 {
		return nil
	}
	shown := all[:min(len(all), mostNotes)]
	return &releases{Text: l.say(word, "N", len(all)), Tickets: shown, More: len(all) - len(shown)}
}

// addLeftAlone adds the items that an act did not change.
func (f *flash) addLeftAlone(l *language, reasons []string) {
	if len(reasons) > 0 {
		f.Warn = true
		f.Notes = append(append(f.Notes, l.say("result.refused", "N", len(reasons))), reasons[:min(len(reasons), mostNotes)]...)
	}
}

// result is the word after an act on tickets.
func (s *actSheet) result(v *visit) *flash {
	l, r := v.lang, s.Report
	f := &flash{Text: l.say("result.nothing"), Notes: l.waitTexts(r.Waits), Next: s.Next, Releases: l.releases("result.releases", r.Releases)}
	f.addLeftAlone(l, l.leftAlone(r.Refused))
	if len(r.Tickets) == 0 {
		return f
	}
	word := "result." + s.Do
	if s.Do == store.ActSettle || s.Do == store.ActResolve {
		word = map[string]string{"done": "result.happened", "dead": "result.not_happened", "discarded": "result.discard"}[r.Tickets[0].State]
	}
	f.Text = l.say(word, "Things", joined(", ", l.things(r.Tickets), l.sumsText(r.Sums)))
	if r.InDoubtDiscarded() > 0 {
		f.Text = l.say("result.given_up", "Things", l.things(r.Tickets))
	}
	if s.Do != store.ActRetry || len(r.Waits) > 0 { // otherwise it leaves at once
		f.Undo = s.undoForm(v)
	}
	return f
}

// undoForm returns the button that takes the act back, or nil if it would not help.
func (s *actSheet) undoForm(v *visit) *undo {
	fields := url.Values{"back": {s.Back}}
	back := actSheet{Do: store.ActUndo, Seen: map[int64]string{}}
	for _, t := range s.Report.Tickets {
		fields.Add("id", strconv.FormatInt(t.ID, 10))
		fields.Add("seen", fmt.Sprint(t.ID, " ", t.Version))
		back.IDs, back.Seen[t.ID] = append(back.IDs, t.ID), t.Version
	}
	back.IDs = back.IDs[:min(len(back.IDs), pageRows)] // a sample is enough to offer the button
	if r, err := back.act(v).Preview(v.Request().Context(), v.console.opt.DB); err != nil || len(r.Tickets) == 0 {
		return nil
	}
	return &undo{"/rail/undo", fields}
}

// undoAct is POST /rail/undo.
func (c *Console) undoAct(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	s := actSheet{Do: store.ActUndo}
	if s.IDs, err = readIDs(f); err != nil {
		return err
	}
	s.Seen = readSeen(f, s.IDs)
	r, err := s.act(v).Carry(v.Request().Context(), c.opt.DB)
	if err != nil {
		return actRefusal(err)
	}
	return v.tellUndone(ownPath(f.Get("back")), len(r.Tickets), len(s.IDs))
}
