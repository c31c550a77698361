package home

import (
	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/runs"
	"comanda/handlers/console/internal/trends"
	"comanda/schema/workflow"
	"comanda/store/outbox"
)

// figureView is one number on the card of an effect or a workflow.
type figureView struct {
	Label, Value string
	Href         string // "" for no link
	IsBad        bool
}

// railPath is the address of the list of tickets. pairs are the names and values of its filters.
func railPath(pairs ...any) string { return "/rail?" + string(page.QueryWith(pairs...)) }

func countedText(l *page.Language, c counted) string {
	if c.IsMore {
		return l.Number(c.N) + "+"
	}
	return l.Number(c.N)
}

// outboxView has a card for each effect.
type outboxView struct {
	OffersSearch bool
	Effects      []effectView
	More         int // effects without a card
}

type effectView struct {
	Type, Href string
	Service    *serviceView // nil if the settings have no such effect
	Retrying   int64
	Figures    []figureView
	NextAt     int64 // when the next scheduled ticket is due; 0 without one

	Chart        *trends.Sparkline // nil without a request in the last hour
	NoChartText  string
	OffersManual bool // beside NoChartText
}

// serviceView is the target to which an effect's tickets go.
type serviceView struct {
	Target               acts.Target
	ShowsName, ShowsMode bool
}

func newOutboxView(v *page.Visit, p *outboxPart) *outboxView {
	view := &outboxView{OffersSearch: !v.Uses.NoShop(), More: p.More}
	for _, card := range p.Effects {
		view.Effects = append(view.Effects, newEffectView(v.Lang, card))
	}
	return view
}

func newEffectView(l *page.Language, card effectCard) effectView {
	view := effectView{
		Type:     card.Type,
		Href:     page.TrendPath(card.Type),
		Chart:    card.Hour.Sparkline(l),
		Retrying: card.Retrying,
		Figures:  effectFigures(l, card),
		NextAt:   card.NextAt,
	}
	if t := card.Service; t != nil {
		view.Service = &serviceView{Target: *t, ShowsName: t.Name != card.Type, ShowsMode: !t.Real()}
	}
	view.NoChartText = l.Say("home.no_requests")
	if !card.hasTickets() {
		view.NoChartText = l.Say("home.no_tickets")
		view.OffersManual = true
	}
	return view
}

func effectFigures(l *page.Language, card effectCard) []figureView {
	waiting := figureView{
		Label: l.Say("home.waiting"),
		Value: countedText(l, counted{N: card.Waiting, IsMore: card.MoreWait}),
		Href:  railPath("status", "pending", "type", card.Type, "waits", "now"),
	}
	oldest := figureView{Label: l.Say("home.oldest"), Value: "–"}
	if card.Oldest != 0 {
		oldest.Value = l.Age(card.Oldest)
	}
	done := figureView{Label: l.Say("home.done"), Value: l.Number(card.Done), Href: railPath("status", "done", "type", card.Type)}
	figures := append([]figureView{waiting, oldest, done}, stuckFigures(l, card)...)
	if card.Scheduled != 0 {
		figures = append(figures, figureView{
			Label: l.Say("home.scheduled"),
			Value: countedText(l, countedOf(card.Scheduled)),
			Href:  railPath("status", "pending", "type", card.Type, "waits", "time"),
		})
	}
	if card.HeldBack != 0 {
		figures = append(figures, figureView{
			Label: l.Say("home.held_back"),
			Value: countedText(l, countedOf(card.HeldBack)),
			Href:  railPath("status", "pending", "type", card.Type, "waits", "turn"),
		})
	}
	return figures
}

// stuckFigures has one figure for each list of tickets that need a person.
func stuckFigures(l *page.Language, card effectCard) (figures []figureView) {
	add := func(status string, n int64) {
		if n > 0 {
			href := railPath("status", status, "type", card.Type)
			figures = append(figures, figureView{Label: page.Capitalized(l.Say("status." + status)), Value: l.Number(n), Href: href, IsBad: true})
		}
	}
	add(outbox.StatusReview, card.Review)
	add(outbox.StatusDead, card.Dead)
	if len(figures) == 0 {
		return []figureView{{Label: l.Say("home.stuck"), Value: l.Number(0)}}
	}
	return figures
}

// workflowsView has a card for each workflow.
type workflowsView struct {
	Cards []workflowView
	More  int // workflows without a card
}

type workflowView struct {
	Name, Href string
	IsRemoved  bool              // no run can start any more
	Stopped    *acts.Target      // nil while it is up
	Chart      *trends.Sparkline // nil unless a run has ended in the last hour
	Figures    []figureView
}

func newWorkflowsView(l *page.Language, p *workflowsPart) *workflowsView {
	view := &workflowsView{More: p.More}
	for _, card := range p.Cards {
		one := workflowView{
			Name:      card.Name,
			Href:      page.TrendPath(card.Name),
			Chart:     card.Hour.Sparkline(l),
			IsRemoved: card.Target == nil,
			Figures:   workflowFigures(l, card),
		}
		if card.Target != nil && card.Target.State != outbox.TargetUp {
			one.Stopped = card.Target
		}
		view.Cards = append(view.Cards, one)
	}
	return view
}

func workflowFigures(l *page.Language, card workflowCard) (figures []figureView) {
	if card.NotStarted.N != 0 {
		figures = append(figures, figureView{
			Label: l.Say("home.not_started"),
			Value: countedText(l, card.NotStarted),
			Href:  railPath("status", "pending", "type", card.Name),
		})
	}
	if card.Queued > 0 {
		figures = append(figures, figureView{Label: l.Say("runs.queued"), Value: l.Number(card.Queued), Href: runs.ListPath("workflow", card.Name, "cause", "queued")})
	}
	for _, count := range card.States {
		filters := []any{"workflow", card.Name, "state", count.State}
		if count.State == workflow.Running && card.Queued > 0 {
			filters = append(filters, "queued", "no")
		}
		figures = append(figures, figureView{Label: l.Say("runs.in_state." + string(count.State)), Value: l.Number(count.N), Href: runs.ListPath(filters...)})
	}
	return append(figures, figureView{
		Label: l.Say("runs.need_person"),
		Value: l.Number(card.NeedPerson),
		Href:  runs.ListPath("workflow", card.Name, "waiting", "1"),
		IsBad: card.NeedPerson != 0,
	})
}
