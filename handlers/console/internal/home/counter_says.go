package home

import (
	"cmp"
	"slices"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/articles"
	"comanda/handlers/console/internal/backup"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/schema/health"
	"comanda/schema/till"
	"comanda/store/centre"
	"comanda/store/outbox"
	"comanda/store/views"
)

// patience is how long tickets may wait without a relay pass before the counter warns, in milliseconds.
const patience = int64(60 * 1000)

// StatusSentences returns the status lines. The first holds a stop of everything and all that needs a person; without those,
// the worst other news and the customers that it keeps waiting.
func StatusSentences(v *page.Visit, s *CounterSheet, troubles health.List) (all []page.Sentence) {
	l := v.Lang
	others := troubles.Without(page.InOwnWords...).Without(health.ListFails, health.ListGap, health.WebhookSilent)
	faults, warnings := others.AtLeast(health.Fault), others.Below(health.Fault)
	spikes := warnings.Only(health.RejectionsSpike, health.RollbacksSpike)
	warnings = warnings.Without(health.RejectionsSpike, health.RollbacksSpike)
	stop := stopSentence(v, s, faults)
	waiting := l.Series(orders.OwedClauses(l, "say.waiting.", orders.SumOwed(s.Waiting)))
	needed := neededClauses(v, s, s.Stuck)
	switch {
	case stop.Text != "":
		stop.Text = page.Joined(": ", stop.Text, l.Series(neededClauses(v, s, slices.Concat(s.Stuck, s.Waiting))))
		all, waiting = append(all, stop), ""
	case len(needed) > 0:
		all = append(all, page.Sentence{Level: "bad", Text: l.Say("say.need_you", "N", subjects(s.Needs, orders.SumOwed(unasked(s.Stuck))), "Text", l.Series(needed)), Link: "/attention"})
	}
	calm := len(all) == 0
	all = slices.Concat(all, l.TroubleSentences(faults), targetSentences(v, s, troubles), orders.SourceSentences(v, troubles), unreadSentences(v, s, troubles),
		settings.PaidRefundSentences(l, s.PaidRefunds), belowZeroSentences(l, s.BelowZero), l.TroubleSentences(spikes))
	if stop.Text == "" {
		all = append(all, retryingSentences(v, s)...)
	}
	if s.Workflows != nil {
		all = append(all, s.Workflows.signalSentences(l)...)
	}
	if s.Outbox != nil {
		all = append(all, s.Outbox.symptomSentences(l, s.Targets)...)
	}
	later := slices.Concat(LaterSentences(v, s, warnings), s.Risks.Sentences(v.Lang, troubles))
	if len(all) == 0 {
		worst := slices.IndexFunc(later, func(one page.Sentence) bool { return one.Level != "good" })
		if worst >= 0 && len(warnings) == 0 && !s.First { // "All is well" never stands beside a trouble
			all, calm = append(all, later[worst]), false
			later = slices.Delete(later, worst, worst+1)
		} else {
			all = append(all, CalmSentence(v, s, warnings))
		}
	}
	if calm {
		all[0].Text = page.Joined(" · ", all[0].Text, waiting)
	} else if waiting != "" {
		link := "/orders"
		if !slices.ContainsFunc(s.Waiting, views.OpenTicket.OfOrder) {
			link = "/rail?status=pending"
		}
		all = append(all, page.Sentence{Level: "good", Text: l.Say("say.under_way", "Text", waiting), Link: link})
	}
	return append(all, later...)
}

// StoppedFamilies are those with a target that is not up, unless another of their gateways is.
func StoppedFamilies(targets []acts.Target) map[string]bool {
	isStopped := map[string]bool{}
	for _, t := range targets {
		if t.State != outbox.TargetUp {
			isStopped[outbox.Family(t.Name)] = true
		}
	}
	for _, t := range targets {
		sends := t.Real() && t.Address != outbox.SeveralGateways
		if sends && t.State == outbox.TargetUp {
			delete(isStopped, outbox.Family(t.Name))
		}
	}
	return isStopped
}

// retryingSentences reports the tickets that fail again and again at a target that is up. A target that is not has its own sentence.
func retryingSentences(v *page.Visit, s *CounterSheet) (all []page.Sentence) {
	isStopped := StoppedFamilies(s.Targets)
	var refunds, others []views.OpenTicket
	for _, t := range s.Waiting {
		target := cmp.Or(v.Site.LedgerTypes[t.EffectType], t.EffectType)
		switch {
		case !t.Retrying, isStopped[target]:
		case t.EffectType == outbox.TicketIssueRefund, t.EffectType == outbox.TicketPartRefund:
			refunds = append(refunds, t)
		default:
			others = append(others, t)
		}
	}
	tell := func(word string, tickets []views.OpenTicket, link string) {
		if len(tickets) == 0 {
			return
		}
		text := v.Lang.Say(word, "N", len(tickets))
		if slices.ContainsFunc(tickets, func(t views.OpenTicket) bool { return t.Partial }) {
			text = page.Capitalized(v.Lang.Say("say.at_least", "Text", text))
		}
		all = append(all, page.Sentence{Level: "warn", Text: text, Link: link})
	}
	tell("say.retrying_refunds", refunds, "/orders?state=waits_gateway")
	tell("say.retrying", others, "/rail?status=pending")
	return all
}

// LaterSentences are the lines that keep no customer waiting. The first warning among them leads the page if nothing else does.
func LaterSentences(v *page.Visit, s *CounterSheet, warnings health.List) (all []page.Sentence) {
	l := v.Lang
	if s.AtTarget > 0 {
		link := "/orders?state=waits_gateway"
		if s.Orders == nil {
			link = "/rail?status=pending"
		}
		all = append(all, page.Sentence{Level: "good", Text: l.Say("say.at_target", "N", s.AtTarget), Link: link})
	}
	if s.Till != nil {
		all = append(all, s.Till.shortSentences(s.Now)...)
	}
	if s.ByCode {
		all = append(all, page.Sentence{Level: "warn", Text: l.Say("code.no_user"), Link: "/sessions#accounts"})
	}
	if n := s.Needs.number(health.LinesUnmatched, "N"); n > 0 {
		all = append(all, page.Sentence{Level: "warn", Text: l.Say("unmatched.waiting", "N", n), Link: articles.UnmatchedPath})
	}
	all = append(all, l.TroubleSentences(warnings)...)
	return slices.Concat(all, backupSentences(l, s), centreSentences(v, s))
}

// backupSentences give the age of the newest copy and of the off-site one, in one line if those are the same.
func backupSentences(l *page.Language, s *CounterSheet) (all []page.Sentence) {
	now := time.UnixMilli(s.Now)
	if s.Backup != nil {
		isOffsite := s.Offsite != nil && *s.Backup == s.Offsite.Newest && s.Backup.Counts(now)
		if !isOffsite {
			all = append(all, backup.BackupSentence(l, *s.Backup, now))
		}
	}
	if s.Offsite != nil {
		all = append(all, backup.OffsiteSentence(l, *s.Offsite, now))
	}
	return all
}

func belowZeroSentences(l *page.Language, drawers []till.Drawer) (all []page.Sentence) {
	for _, d := range drawers {
		lacks := l.Amount(d.Cash().Neg().String(), string(d.Currency))
		all = append(all, page.Sentence{Level: "warn", Text: l.Say("say.below_zero", "Name", bareTillName(l, d.Till), "Sum", lacks), Link: "/till/drawer"})
	}
	return all
}

// subjects is 1 if neededClauses speaks of a single customer or order, and otherwise 2: a Spanish verb agrees with them.
func subjects(n Needs, o orders.Owed) int {
	orders := n.Asked + n.Refused + n.Held + n.Noticed + n.Differ + n.Aside + n.Runs + n.Differences
	behindTickets := o.Customers + o.Warehouse + o.Others + o.Tickets
	if orders+int64(behindTickets) == 1 && !o.Partial {
		return 1
	}
	return 2
}

// stopSentence says that no ticket moves at all; its text is "" if they do.
func stopSentence(v *page.Visit, s *CounterSheet, faults health.List) page.Sentence {
	switch {
	case s.Paused:
		return page.Sentence{Level: "warn", Text: v.Lang.Say("say.paused"), Link: "/attention"}
	case len(faults) > 0:
		return page.Sentence{Level: "bad", Text: v.Lang.Say("say.not_ready"), Link: "/attention"}
	case len(s.Waiting) > 0 && s.Oldest > patience && (s.LastPass == nil || *s.LastPass > patience):
		return page.Sentence{Level: "bad", Text: v.Lang.Say("say.nobody"), Link: "/relay"}
	}
	return page.Sentence{}
}

// vitalSteps are the owner's steps without which orders, refunds or backups are missing.
var vitalSteps = []string{"shop", "gateway", "trial", "backups"}

// CalmSentence leads a page that has no bad news. It says "All is well" only if no card or chip below shows otherwise.
func CalmSentence(v *page.Visit, s *CounterSheet, warnings health.List) page.Sentence {
	hasBusyTarget := slices.ContainsFunc(s.Targets, func(t acts.Target) bool { return t.State != outbox.TargetUp || t.Rate != "" })
	hasStepLeft := slices.ContainsFunc(s.Left, func(step string) bool { return slices.Contains(vitalSteps, step) })
	simulatesOnPurpose := v.Site.IsDemo || v.Uses.Lesson()
	lacksConnection := s.showsUnconnected() && !simulatesOnPurpose
	switch {
	case len(warnings) > 0:
		return page.Sentence{Level: "warn", Text: v.Lang.Say("say.warning")}
	case s.First && slices.Contains(s.Left, "shop"):
		return page.Sentence{Level: "note", Text: v.Lang.Say("say.no_shop_yet")}
	case s.First && !s.noOrders:
		return page.Sentence{Level: "good", Text: v.Lang.Say("say.first")}
	case s.Till != nil && s.Till.LowCount > 0: // most days something is low, so it is no warning
		return page.Sentence{Level: "note", Text: s.Till.lowText(), Link: "/articles?show=low"}
	case hasBusyTarget, hasStepLeft, lacksConnection, s.Till != nil && s.Till.Behind:
		return page.Sentence{Level: "note", Text: v.Lang.Say("say.running")}
	}
	return page.Sentence{Level: "good", Text: v.Lang.Say("say.well")}
}

// unasked leaves out the tickets whose order has a question, which is told in their place.
func unasked(tickets []views.OpenTicket) []views.OpenTicket {
	return slices.DeleteFunc(slices.Clone(tickets), func(t views.OpenTicket) bool { return t.Asked })
}

// neededClauses lists the people and money behind tickets, and the orders that need a person.
func neededClauses(v *page.Visit, s *CounterSheet, tickets []views.OpenTicket) []string {
	all := append(askedClauses(v.Lang, s.Needs), orders.OwedClauses(v.Lang, "say.stuck.", orders.SumOwed(unasked(tickets)))...)
	for _, c := range []struct {
		word string
		n    int64
	}{
		{"say.refused", s.Needs.Refused},
		{"say.held", s.Needs.Held},
		{"say.changed", s.Needs.Noticed + s.Needs.Differ},
		{"say.aside", s.Needs.Aside},
		{"say.runs", s.Needs.Runs},
		{"say.differences", s.Needs.Differences},
	} {
		if c.n > 0 {
			all = append(all, v.Lang.Say(c.word, "N", c.n))
		}
	}
	return all
}

// targetSentences reports targets that are not being sent to. Several real targets that are all offline share one
// sentence. It names no cause, since they may as well be one stopped service as a broken network.
func targetSentences(v *page.Visit, s *CounterSheet, troubles health.List) (all []page.Sentence) {
	l, real := v.Lang, 0
	var offline []page.Sentence
	line := func(level, word string, t acts.Target, at int64) page.Sentence {
		return page.Sentence{Level: level, Text: page.Capitalized(l.Say(word, "Target", l.PartyAt(t), "Time", l.Near(at, s.Now))), Link: "/attention"}
	}
	var since int64
	for _, t := range s.Targets {
		if t.Name == outbox.Centre {
			continue
		}
		if t.Real() && t.Address != outbox.SeveralGateways && !page.IsWorkflow(t) {
			real++
		}
		switch first := firstOfTarget(troubles, t.Name); first.Code {
		case health.TargetRefuses:
			all = append(all, line("bad", "say.target_refuses", t, 0))
		case health.TargetPaused:
			all = append(all, line("warn", "say.target_paused", t, 0))
		case health.TargetOffline:
			if t.IsTooSlow() {
				all = append(all, line("warn", "say.target_slow", t, first.Number("Since")))
				continue
			}
			if t.Response.ID != 0 {
				text := l.Say("say.target_fails", "Target", l.PartyAt(t), "Time", l.Near(first.Number("Since"), s.Now), "Status", t.Response.HTTPStatus)
				all = append(all, page.Sentence{Level: "warn", Text: page.Capitalized(text), Link: "/attention"})
				continue
			}
			offline = append(offline, line("warn", "say.target_offline", t, first.Number("Since")))
			since = max(since, first.Number("Since"))
		case health.TargetHeld:
			until := first.Number("Until")
			switch {
			case until > 0 && t.NamedItsWait():
				all = append(all, line("warn", "say.target_held", t, until))
			case until > 0:
				all = append(all, line("warn", "say.target_busy", t, until))
			}
		}
	}
	if len(offline) == real && real > 1 {
		return append([]page.Sentence{line("warn", "say.all_offline", acts.Target{}, since)}, all...)
	}
	return slices.Compact(append(all, offline...)) // the warehouse has two targets
}

// firstOfTarget is the trouble that says most about a target, or the zero value. A paused family is told once, by its own name.
func firstOfTarget(troubles health.List, name string) health.Problem {
	for _, t := range troubles.Only(health.TargetRefuses, health.TargetPaused, health.TargetOffline, health.TargetHeld) {
		if t.Subject == name {
			return t
		}
	}
	return health.Problem{}
}

// unreadSentences reports the gateways and shops whose refunds can't be read before a send.
func unreadSentences(v *page.Visit, s *CounterSheet, troubles health.List) (all []page.Sentence) {
	l := v.Lang
	for _, t := range troubles {
		var word, name string
		switch t.Code {
		case health.ReadDenied:
			word, name = "say.unread_denied", l.Party(t.Subject)
		case health.ReadNoList:
			word, name = "say.unread_no_list", l.Party(t.Subject)
		case health.ReadFailed:
			word, name = "say.unread_failed", t.Subject
		case health.ReadLate:
			word, name = "say.unread_late", t.Subject
		default:
			continue
		}
		text := l.Say(word, "Name", name, "Time", l.Near(t.Number("Since"), s.Now)) + ". " + l.Say("say.unread_ends")
		all = append(all, page.Sentence{Level: "warn", Text: text, Link: "/settings"})
	}
	return all
}

// centreSentences are the counter's lines about this box's centre, and about this centre's boxes. No customer waits for either.
func centreSentences(v *page.Visit, s *CounterSheet) (all []page.Sentence) {
	for _, t := range s.Targets {
		switch {
		case t.Name != outbox.Centre:
		case t.Paused != nil:
			all = append(all, page.Sentence{Level: "warn", Text: v.Lang.Say("centre.say_paused"), Link: "/attention"})
		case t.OfflineSince != nil:
			all = append(all, page.Sentence{Level: "good", Text: v.Lang.Say("centre.say_offline", "Time", v.Lang.Near(*t.OfflineSince, s.Now)), Link: "/relay"})
		}
	}
	if slices.ContainsFunc(s.Boxes, func(b centre.Box) bool { return b.Silent }) {
		return append(all, page.Sentence{Level: "warn", Text: v.Lang.Say("centre.say_silent"), Link: "/centre"})
	}
	if len(s.Boxes) > 0 {
		all = append(all, page.Sentence{Level: "good", Text: v.Lang.Say("centre.say_boxes"), Link: "/centre"})
	}
	return all
}

// sentencesAfterRestore is sentences, led by the owner's next steps after a restore.
func sentencesAfterRestore(v *page.Visit, s *CounterSheet, troubles health.List) (all []page.Sentence) {
	l, a, hold := v.Lang, &s.Restore, v.Site.Hold()
	if hold != "" {
		s.Paused, s.Oldest = false, 0 // no relay is to blame
		all = append(all, page.Sentence{Level: "bad", Text: l.Say("hold.is." + hold), Link: "/restore"})
	}
	if damage := v.Site.Damage(); damage != "" {
		all = append(all, page.Sentence{Level: "bad", Text: l.Say("damage.is." + damage), Link: "/restore"})
	}
	if unread := v.Site.Recovery.UnreadSettings(); unread != nil {
		all = append(all, backup.UnreadSettingsSentence(l, unread))
	}
	if v.Site.DB.Held() { // nothing can be mended yet
		a.Missing, s.Left = nil, nil
	}
	for _, m := range a.Missing {
		all = append(all, page.Sentence{Level: "bad", Text: l.Say("missing.say", "Party", l.Party(m.Name)), Link: "#missing"})
	}
	if a.unfinished() && hold == "" {
		text := a.nextStep(l)
		if len(a.waiting) > 0 {
			text += " " + l.Say("restored.waiting", "N", len(a.waiting), "Sums", l.Sums(a.waiting))
			s.Stuck = a.withoutListed(s.Stuck)
		}
		all = append(all, page.Sentence{Level: "warn", Text: text, Link: "/attention#restored"})
	}
	others := StatusSentences(v, s, troubles)
	if len(all) > 0 && others[0].Level != "bad" && others[0].Link == "" { // "all is well"
		others = others[1:]
	}
	return append(all, others...)
}
