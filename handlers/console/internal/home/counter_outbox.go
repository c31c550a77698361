package home

import (
	"cmp"
	"slices"
	"time"

	"comanda/handlers/acts"
	"comanda/store"
)

const (
	MostEffects = 24   // have a card
	endsOfAll   = 2000 // tickets are read for the charts of all effects together, and as many again behind a backlog
	endsSpan    = 24 * time.Hour
	EndsColumns = 24
	endsHigh    = 40 // in units of the template's viewBox
	endsPitch   = 10
)

// outboxPart is what is read for the first page of an outbox.
type outboxPart struct {
	Effects []effectCard
	More    int // effects without a card

	types []string // of all effects
}

// effectCard is how an own effect stands.
type effectCard struct {
	Type         string
	Service      *acts.Target // nil if the settings have no such effect
	Waiting      int64
	Retrying     int64 // of Waiting
	MoreWait     bool  // than were counted
	Oldest       int64 // how long a ticket has waited for its turn, in milliseconds
	Done, Failed int64 // that the outbox still has
	Chart        endsChart
	store.NotYetDue
}

// hasTickets reports whether the card counts any ticket.
func (e effectCard) hasTickets() bool { return e.Waiting+e.Scheduled+e.Done+e.Failed > 0 }

// counted is a number that stops growing at some point.
type counted struct {
	N      int64
	IsMore bool
}

// countedOf is a count of NotYetDue as a card shows it.
func countedOf(n int64) counted {
	return counted{N: min(n, store.MostCounted), IsMore: n > store.MostCounted}
}

// endsChart shows when an effect's newest tickets were done or have failed.
type endsChart struct {
	From         int64
	Columns      []endsColumn
	Done, Failed int64
	IsCut        bool // more may have ended in the last day
}

// endsColumn stacks the failed tickets of a span of time on the done ones.
type endsColumn struct{ X, DoneY, DoneHeight, FailedY, FailedHeight int64 }

func (p *outboxPart) read(tx *store.Tx, types []string) error {
	p.types = types
	shown, err := typesWithCards(tx, types)
	if err != nil {
		return err
	}
	p.More = len(types) - len(shown)
	most := endsOfAll / max(2, len(shown))
	var finished []store.Depth
	err = tx.Together(store.Into(&finished, tx.Finished), func() (err error) {
		p.Effects, err = store.Map(tx, shown, func(effectType string) (effectCard, error) {
			return readCard(tx, effectType, most)
		})
		return err
	})
	for _, d := range finished {
		card := p.cardOf(d.EffectType)
		switch {
		case card == nil:
		case d.Status == store.StatusDone:
			card.Done += d.N
		case d.Status == store.StatusDead, d.Status == store.StatusReview:
			card.Failed += d.N
		}
	}
	return err
}

// readCard reads what only the card shows. Its chart is of at most so many tickets.
func readCard(tx *store.Tx, effectType string, mostEnds int) (effectCard, error) {
	card := effectCard{Type: effectType}
	readChart := func() error {
		ends, isCut, err := tx.EndsSince(effectType, tx.Now()-endsSpan.Milliseconds(), mostEnds)
		card.Chart = NewEndsChart(ends, isCut, tx.Now())
		return err
	}
	readNotYetDue := func() (err error) {
		card.NotYetDue, err = tx.NotYetDue(effectType)
		return err
	}
	err := tx.Together(readChart, readNotYetDue)
	return card, err
}

// typesWithCards chooses among too many effects: first those that fail, then those with tickets that wait.
func typesWithCards(tx *store.Tx, types []string) ([]string, error) {
	if len(types) <= MostEffects {
		return types, nil
	}
	var stuck, waiting []store.OpenTicket
	err := tx.Together(store.Into(&stuck, tx.StuckTickets), store.Into(&waiting, tx.WaitingTickets))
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
		card.Waiting++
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
			if s.Targets[found].State != store.TargetUp { // its state says why they wait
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
	return slices.Contains(p.types, t.Name) && t.State == store.TargetUp && t.Rate == ""
}

// NewEndsChart begins at the first end. It spans at least an hour, unless ends of that hour were not read.
func NewEndsChart(ends []store.End, isCut bool, now int64) endsChart {
	if len(ends) == 0 {
		return endsChart{IsCut: isCut}
	}
	c := endsChart{From: now - time.Hour.Milliseconds(), IsCut: isCut}
	if isCut {
		c.From = now
	}
	for _, e := range ends {
		c.From = min(c.From, e.At)
	}
	var done, failed [EndsColumns]int64
	var most int64
	for _, e := range ends {
		i := (min(e.At, now) - c.From) * EndsColumns / (now - c.From + 1)
		if e.Failed {
			failed[i]++
			c.Failed++
		} else {
			done[i]++
			c.Done++
		}
		most = max(most, done[i]+failed[i])
	}
	const least = 2 // so that one ticket shows beside a thousand
	height := func(n int64) int64 {
		if n == 0 {
			return 0
		}
		return max(least, n*(endsHigh-least)/most)
	}
	for i := range int64(EndsColumns) {
		d, f := height(done[i]), height(failed[i])
		c.Columns = append(c.Columns, endsColumn{i * endsPitch, endsHigh - d, d, endsHigh - d - f, f})
	}
	return c
}
