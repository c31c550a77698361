package console

import (
	"slices"
	"strings"

	"comanda/handlers/acts"
	"comanda/store"
)

// patience is how long tickets may wait without a relay pass before the counter warns, in milliseconds.
const patience = int64(60 * 1000)

// sentence is one line of the counter's status, with its severity.
type sentence struct {
	Level string // "bad", "warn" or "good"
	Text  string
	Said  string // the program's own explanation in English, or ""
	Link  string // the page with details, or ""
}

// sentences returns the status lines. The first holds a stop of everything and all that needs a person; without those,
// the worst other news and the customers that it keeps waiting.
func (v *visit) sentences(s *counterSheet, reasons, warnings []string) (all []sentence) {
	l, stop := v.lang, v.stopSentence(s, reasons)
	waiting := l.series(l.owedClauses("say.waiting.", sumOwed(s.Waiting)))
	needed := v.neededClauses(s, s.Stuck)
	switch {
	case stop.Text != "":
		stop.Text = joined(": ", stop.Text, l.series(v.neededClauses(s, slices.Concat(s.Stuck, s.Waiting))))
		all, waiting = append(all, stop), ""
	case len(needed) > 0:
		all = append(all, sentence{"bad", l.say("say.need_you", "N", subjects(needed), "Text", l.series(needed)), "", "/attention"})
	}
	calm := len(all) == 0
	for _, r := range reasons {
		all = append(all, sentence{"bad", "", r, "/truth"})
	}
	ofSources, warnings := v.sourceSentences(s, warnings)
	all = slices.Concat(all, v.targetSentences(s), ofSources, v.unreadSentences(s))
	if calm {
		if len(all) == 0 {
			all = append(all, v.calmSentence(s, warnings))
		}
		all[0].Text = joined(" · ", all[0].Text, waiting)
	} else if waiting != "" {
		link := "/orders"
		if !slices.ContainsFunc(s.Waiting, store.OpenTicket.OfOrder) {
			link = "/rail"
		}
		all = append(all, sentence{"good", l.say("say.under_way", "Text", waiting), "", link})
	}
	if s.AtTarget > 0 {
		all = append(all, sentence{"good", l.say("say.at_target", "N", s.AtTarget), "", "/orders?state=waits_gateway"})
	}
	if s.Unbacked {
		all = append(all, sentence{"warn", l.say("backups.missing"), "", backupsPath})
	}
	for _, w := range warnings {
		all = append(all, sentence{"warn", "", w, "/truth"})
	}
	return append(all, v.centreSentences(s)...)
}

// subjects is 1 if the clauses speak of a single customer or order, and otherwise 2: a Spanish verb agrees with them.
func subjects(clauses []string) int {
	if len(clauses) == 1 && strings.HasPrefix(clauses[0], "1 ") {
		return 1
	}
	return 2
}

func joined(by, text, more string) string {
	if more == "" {
		return text
	}
	return text + by + more
}

// stopSentence says that no ticket moves at all; its text is "" if they do.
func (v *visit) stopSentence(s *counterSheet, reasons []string) sentence {
	switch {
	case s.Paused:
		return sentence{"warn", v.lang.say("say.paused"), "", "/attention"}
	case len(reasons) > 0:
		return sentence{"bad", v.lang.say("say.not_ready"), "", "/attention"}
	case len(s.Waiting) > 0 && s.Oldest > patience && (s.LastPass == nil || *s.LastPass > patience):
		return sentence{"bad", v.lang.say("say.nobody"), "", "/relay"}
	}
	return sentence{}
}

func (v *visit) calmSentence(s *counterSheet, warnings []string) sentence {
	switch {
	case len(warnings) > 0:
		return sentence{"warn", v.lang.say("say.warning"), "", ""}
	case s.First:
		return sentence{"good", v.lang.say("say.first"), "", ""}
	}
	return sentence{"good", v.lang.say("say.well"), "", ""}
}

// neededClauses lists the people and money behind tickets, and the orders that need a person.
func (v *visit) neededClauses(s *counterSheet, tickets []store.OpenTicket) []string {
	tickets = slices.DeleteFunc(slices.Clone(tickets), func(t store.OpenTicket) bool { return t.Asked })
	all := append(v.lang.askedClauses(s.Needs), v.lang.owedClauses("say.stuck.", sumOwed(tickets))...)
	for _, c := range []struct {
		word string
		n    int64
	}{{"say.refused", s.Needs.Refused}, {"say.held", s.Needs.Held}, {"say.changed", s.Needs.Noticed + s.Needs.Differ}, {"say.aside", s.Needs.Aside}} {
		if c.n > 0 {
			all = append(all, v.lang.say(c.word, "N", c.n))
		}
	}
	return all
}

// targetSentences reports targets that are not being sent to. If several real targets are all offline, it blames the network.
func (v *visit) targetSentences(s *counterSheet) (all []sentence) {
	l, real := v.lang, 0
	var offline []sentence
	line := func(level, word string, t acts.Target, at int64) sentence {
		return sentence{level, capitalized(l.say(word, "Target", l.party(t.Name), "Time", l.near(at, s.Now))), "", "/attention"}
	}
	since := s.Now
	for _, t := range s.Targets {
		if t.Name == store.Centre {
			continue
		}
		if t.Real() && t.Address != store.SeveralGateways {
			real++
		}
		switch {
		case t.Paused != nil && *t.Paused == "answer":
			all = append(all, line("bad", "say.target_refuses", t, 0))
		case t.Paused != nil:
			all = append(all, line("warn", "say.target_paused", t, 0))
		case t.OfflineSince != nil:
			offline, since = append(offline, line("warn", "say.target_offline", t, *t.OfflineSince)), min(since, *t.OfflineSince)
		case t.Until > 0 && t.HeldLong(s.Now):
			all = append(all, line("warn", "say.target_held", t, t.Until))
		}
	}
	if len(offline) == real && real > 1 {
		return append([]sentence{line("warn", "say.internet_down", acts.Target{}, since)}, all...)
	}
	return slices.Compact(append(all, offline...)) // the warehouse has two targets
}

// unreadWords are the messages for refunds that go out without looking, by their cause.
var unreadWords = map[store.ReadCause]string{store.ReadDenied: "say.unread_denied", store.ReadNoList: "say.unread_no_list",
	store.ReadFailed: "say.unread_failed", store.ReadLate: "say.unread_late"}

// unreadSentences reports the gateways and shops whose refunds can't be read before a send.
func (v *visit) unreadSentences(s *counterSheet) (all []sentence) {
	l := v.lang
	for _, t := range s.Unread {
		name := t.Name
		if !t.OfSource() {
			name = l.party(t.Name)
		}
		all = append(all, sentence{"warn", l.say(unreadWords[t.Cause], "Name", name, "Time", l.near(t.Since, s.Now)) + ". " + l.say("say.unread_ends"), "", "/settings"})
	}
	return all
}

// near is a time of day, with its date unless that is today's.
func (l *language) near(ms, now int64) string {
	text := l.time(ms, l.region.hours)
	if day := l.time(ms, l.region.day); day != l.time(now, l.region.day) {
		text += " (" + day + ")"
	}
	return text
}
