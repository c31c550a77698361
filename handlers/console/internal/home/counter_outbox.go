package home

import (
	"cmp"
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/trends"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/views"
)

// MostEffects have a card.
const MostEffects = 24

// outboxPart is what is read for the first page of an outbox.
type outboxPart struct {
	Effects []effectCard
	More    int // effects without a card

	types []string      // of all effects
	hours []trends.Hour // of the same
}

// effectCard is how an own effect stands.
type effectCard struct {
	Type         string
	Service      *acts.Target // nil if the settings have no such effect
	Waiting      int64
	Retrying     int64 // of Waiting, and of those that are being sent
	MoreWait     bool  // than were counted
	Oldest       int64 // how long a ticket has waited for its turn, in milliseconds
	Done         int64 // that the outbox still has
	Dead, Review int64
	Hour         trends.Hour
	views.NotYetDue
}

// hasTickets reports whether the card counts any ticket.
func (e effectCard) hasTickets() bool { return e.Waiting+e.Scheduled+e.Done+e.Dead+e.Review > 0 }

// counted is a number that stops growing at some point.
type counted struct {
	N      int64
	IsMore bool
}

// countedOf is a count of NotYetDue as a card shows it.
func countedOf(n int64) counted {
	return counted{N: min(n, views.MostCounted), IsMore: n > views.MostCounted}
}

func (p *outboxPart) read(tx *outbox.Tx, types []string, ledgerTypes map[string]string) (err error) {
	p.types = types
	p.hours, err = outbox.Map(tx, types, func(effectType string) (trends.Hour, error) {
		return trends.ReadHour(tx, cmp.Or(ledgerTypes[effectType], effectType))
	})
	if err != nil {
		return err
	}
	shown, err := typesWithCards(tx, types)
	if err != nil {
		return err
	}
	p.More = len(types) - len(shown)
	var finished []views.Depth
	err = tx.Together(db.Into(&finished, views.In(tx).Finished), func() (err error) {
		p.Effects, err = outbox.Map(tx, shown, func(effectType string) (effectCard, error) {
			later, err := views.In(tx).NotYetDue(effectType)
			return effectCard{Type: effectType, NotYetDue: later, Hour: p.hours[slices.Index(types, effectType)]}, err
		})
		return err
	})
	for _, d := range finished {
		card := p.cardOf(d.EffectType)
		switch {
		case card == nil:
		case d.Status == outbox.StatusDone:
			card.Done += d.N
		case d.Status == outbox.StatusDead:
			card.Dead += d.N
		case d.Status == outbox.StatusReview:
			card.Review += d.N
		}
	}
	return err
}

// typesWithCards chooses among too many effects: first those that fail, then those with tickets that wait.
func typesWithCards(tx *outbox.Tx, types []string) ([]string, error) {
	if len(types) <= MostEffects {
		return types, nil
	}
	var stuck, waiting []views.OpenTicket
	err := tx.Together(db.Into(&stuck, views.In(tx).StuckTickets), db.Into(&waiting, views.In(tx).WaitingTickets))
	if err != nil {
		return nil, err
	}
	const waits, fails = 1, 2
	urgency := map[string]int{}
	for _, t := range waiting {
		urgency[t.EffectType] = max(urgency[t.EffectType], waits)
		if t.Retrying {
			urgency[t.EffectType] = fails
		}
	}
	for _, t := range stuck {
		urgency[t.EffectType] = fails
	}
	sorted := slices.Clone(types)
	slices.SortStableFunc(sorted, func(a, b string) int { return cmp.Compare(urgency[b], urgency[a]) })
	return sorted[:MostEffects], nil
}

func (p *outboxPart) cardOf(effectType string) *effectCard {
	i := slices.IndexFunc(p.Effects, func(e effectCard) bool { return e.Type == effectType })
	if i < 0 {
		return nil
	}
	return &p.Effects[i]
}

// add gives the cards what the page has read for its sentences: the waiting tickets, and the services.
func (p *outboxPart) add(s *CounterSheet, ledgerTypes map[string]string) {
	for _, t := range s.Waiting {
		card := p.cardOf(t.EffectType)
		if card == nil {
			continue
		}
		if t.Status == outbox.StatusPending {
			card.Waiting++
		}
		if t.Retrying && !s.Paused {
			card.Retrying++
		}
		card.MoreWait = card.MoreWait || t.Partial
		card.Oldest = max(card.Oldest, t.Waited(s.Now))
	}
	for i := range p.Effects {
		name := cmp.Or(ledgerTypes[p.Effects[i].Type], p.Effects[i].Type)
		found := slices.IndexFunc(s.Targets, func(t acts.Target) bool { return t.Name == name })
		if found >= 0 {
			p.Effects[i].Service = &s.Targets[found]
			if s.Targets[found].State != outbox.TargetUp { // its state says why they wait
				p.Effects[i].Retrying = 0
			}
		}
	}
}

// shows reports whether a target has a card.
func (p *outboxPart) shows(target string) bool {
	return slices.ContainsFunc(p.Effects, func(e effectCard) bool { return e.Service != nil && e.Service.Name == target })
}

// isQuiet reports whether a target is one of the outbox's effects, and has nothing to report.
func (p *outboxPart) isQuiet(t acts.Target) bool {
	return slices.Contains(p.types, t.Name) && t.State == outbox.TargetUp && t.Rate == ""
}

// symptomSentences tell of the effects that get worse, with a card or without. A target that is not up has its own sentence.
func (p *outboxPart) symptomSentences(l *page.Language, targets []acts.Target) (all []page.Sentence) {
	isStopped := StoppedFamilies(targets)
	for _, hour := range p.hours {
		if !isStopped[hour.Name] {
			all = append(all, hour.Symptoms().Sentences(l)...)
		}
	}
	const mostTold = 5
	if len(all) > mostTold {
		return append(all[:mostTold], page.Sentence{Level: "warn", Text: l.Say("attention.more", "N", len(all)-mostTold), Link: "/trends"})
	}
	return all
}
