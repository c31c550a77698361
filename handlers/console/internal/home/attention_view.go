package home

import (
	"net/url"
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	runpages "comanda/handlers/console/internal/runs"
	"comanda/handlers/console/internal/settings"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// attentionView is the page Attention, from top to bottom. A section with nothing to show is nil.
type attentionView struct {
	Missing           []settings.MissingTarget
	IsClear           bool // nothing needs a person
	IsPaused          bool // all relays are
	Reasons           []page.Sentence
	Questions         *questionsView
	Differences       *differencesView
	Restored          *restoredView
	Causes            []causeView
	RunsBehindTickets []runsLink // runs that wait for one of the tickets of Causes
	RunGroups         []runGroupView
	Held              []orders.CauseSheet
	Notices           *noticesView
	Groups            []itemGroupView
	Paused            []stoppedTargetView

	Count string // the badge, which counts the sections from IsPaused to here; "" for none

	SetsNotesApart bool                // by a heading above the next two
	Waiting        []stoppedTargetView // they go on by themselves
	Warnings       []page.Sentence
}

type runsLink struct{ Text, Href string }

// questionsView is a page of the orders with open questions.
type questionsView struct {
	N         int64 // listed or not
	Orders    []askedOrder
	OlderHref string // "" on the last page
}

// causeView is the card of the tickets that are stuck for one cause.
type causeView struct {
	Reason, Owed string
	Since        int64
	Lines        []orders.OrderLine
	More         int // tickets without a line
	Advice       string
	Key          string
	Acts         []actButton
	AtLeastOnce  string // how to have such tickets sent again without a person, or ""
	Why          outbox.Reason
}

type actButton struct {
	Do, Label string
	IsPrimary bool
}

// runGroupView is the card of the runs that wait for one cause.
type runGroupView struct {
	Cause, Heading     string
	Runs               []runs.Run
	Messages           []runsLink // in which their services say what an operator must do
	More               int64      // runs without a line
	AllHref            string
	Advice             string
	OffersRestoredActs bool
	OffersDismissal    bool
}

// noticesView lists the decided orders that their shop has changed.
type noticesView struct {
	N         int64 // listed or not
	Items     []item
	OffersAll bool // to settle them at once
}

// itemGroupView lists the items of one kind.
type itemGroupView struct {
	Kind, Heading, Advice string
	N                     int64 // listed or not
	Cards                 []itemCard
	SettleAllHref         string // "" unless there are several, and the visitor may settle them
}

type itemCard struct {
	Item        item
	SettleHref  string // "" unless the visitor may act on it
	OffersRetry bool
}

// stoppedTargetView is the card of a target that is not being sent to.
type stoppedTargetView struct {
	Target            acts.Target
	Meanwhile, Advice string
	Action, Button    string // of its form; no Button means no form
}

func newAttentionView(v *page.Visit, s *attentionSheet) attentionView {
	l := v.Lang
	view := attentionView{
		IsClear:  s.isEmpty() && v.Site.Hold() == "" && v.Site.Damage() == "",
		IsPaused: s.Paused,
		Reasons:  s.Reasons,
		Count:    s.badge(),
		Held:     s.Held,
		Warnings: s.Warnings,
	}
	if v.MayOperate() {
		view.Missing = s.Missing
	}
	if s.Asked != 0 {
		view.Questions = &questionsView{N: s.Asked, Orders: s.Questions}
		if s.Older != 0 {
			view.Questions.OlderHref = "/attention?" + string(page.QueryWith("before", s.Older))
		}
	}
	if len(s.DifferenceLists) > 0 {
		view.Differences = newDifferencesView(v, s.DifferenceLists...)
	}
	if s.Restored != nil {
		view.Restored = newRestoredView(v, s.Restored)
	}
	for _, cause := range s.Causes {
		view.Causes = append(view.Causes, newCauseView(l, cause))
	}
	for _, cause := range runpages.CausesOfATicket {
		if n := runpages.CountWaiting(s.waitingRuns, "", cause); n > 0 {
			text := l.Say("runs.behind_tickets", "N", n, "Cause", l.RunCause(string(cause)))
			view.RunsBehindTickets = append(view.RunsBehindTickets, runsLink{Text: text, Href: runpages.ListPath("cause", cause)})
		}
	}
	for _, group := range s.RunGroups {
		view.RunGroups = append(view.RunGroups, newRunGroupView(v, group))
	}
	if len(s.Notices) > 0 {
		view.Notices = &noticesView{N: s.Noticed, Items: s.Notices, OffersAll: s.Noticed > 1}
	}
	for _, group := range s.Groups {
		view.Groups = append(view.Groups, newItemGroupView(v, group))
	}
	for _, target := range s.Targets {
		card := newStoppedTargetView(l, target)
		if slices.Contains(s.pausedByGuards, target.Name) {
			card.Advice = l.Say("attention.do.paused_by_guards")
		}
		if target.Paused != nil {
			view.Paused = append(view.Paused, card)
		} else {
			view.Waiting = append(view.Waiting, card)
		}
	}
	view.SetsNotesApart = view.Count != "" && len(view.Waiting)+len(view.Warnings) > 0
	return view
}

func newCauseView(l *page.Language, c stuckCause) causeView {
	view := causeView{
		Reason:      l.Reason(c.EffectType, c.Reason(), c.Stopped()),
		Owed:        page.Capitalized(l.Series(orders.OwedClauses(l, "say.stuck.", orders.SumOwed(c.Tickets)))),
		Since:       c.Tickets[len(c.Tickets)-1].CreatedAt,
		Lines:       c.Lines,
		More:        len(c.Tickets) - len(c.Lines),
		Advice:      l.Say("attention.do."+c.Advice, "Party", l.Party(c.EffectType)),
		Key:         c.Key(),
		AtLeastOnce: c.AtLeastOnce,
		Why:         c.Reason(),
	}
	for i, do := range c.Acts {
		view.Acts = append(view.Acts, actButton{Do: do, Label: l.Say("attention.act." + do), IsPrimary: i == 0})
	}
	return view
}

func newRunGroupView(v *page.Visit, g waitingGroup) runGroupView {
	view := runGroupView{
		Cause:              g.Cause,
		Heading:            v.Lang.Say("runs.n_wait."+g.Cause, "N", g.N),
		More:               g.More,
		AllHref:            runpages.ListPath("waiting", g.Cause),
		Advice:             v.Lang.Say("runs.advice." + g.Cause),
		OffersRestoredActs: g.Cause == string(workflow.WaitsRestored) && v.MayOperate(),
		OffersDismissal:    g.Cause == string(workflow.WaitsUncompensated) && v.MayOperate(),
	}
	for _, r := range g.Runs {
		view.Runs = append(view.Runs, r.Run)
		if r.WaitsFor == workflow.WaitsBlocked {
			view.Messages = append(view.Messages, runsLink{Text: runpages.RunTitle(v.Lang, r.Run) + ": " + page.Visible(r.Fault.Message), Href: page.RunPath(r.ID)})
		}
	}
	return view
}

func newItemGroupView(v *page.Visit, g itemGroup) itemGroupView {
	view := itemGroupView{
		Kind:    g.Kind,
		Heading: v.Lang.Say("attention."+g.Kind, "N", g.N),
		Advice:  v.Lang.Say("attention.do." + g.Kind),
		N:       g.N,
	}
	for _, one := range g.Items {
		card := itemCard{Item: one}
		if v.MayOperate() {
			card.SettleHref = "/attention/confirm?" + string(page.QueryWith("kind", g.Kind, "id", one.ID))
			card.OffersRetry = g.Kind == "aside"
		}
		view.Cards = append(view.Cards, card)
	}
	if g.N > 1 && v.MayOperate() {
		view.SettleAllHref = "/attention/confirm?" + string(page.QueryWith("kind", g.Kind))
	}
	return view
}

func newStoppedTargetView(l *page.Language, t acts.Target) stoppedTargetView {
	view := stoppedTargetView{
		Target:    t,
		Meanwhile: l.Say("attention.meanwhile." + page.PartyOf(t.Name)),
		Advice:    l.Say("attention.do." + t.State),
		Action:    "/targets/" + url.PathEscape(t.Name),
		Button:    l.ResumeLabel(t, l.Say("attention.resume")),
	}
	isOffline := t.State == outbox.TargetOffline
	switch {
	case t.IsPausedByAnswer():
		view.Advice = l.Say("attention.do.denied")
	case isOffline && t.IsTooSlow():
		view.Advice = l.Say("attention.do.slow")
	case t.Cautious():
		view.Advice = l.Say("attention.do.cautious")
	case isOffline && t.Response.ID != 0:
		view.Advice, view.Button = l.Say("attention.do.failing"), ""
	case isOffline:
		view.Button = ""
	}
	return view
}
