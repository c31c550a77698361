// Package uses finds out what a box is used for: as a counter, for a web shop, or as an application's outbox. It reads that
// from the database and the settings, so there is no mode to set. The console's menu and first page follow it, and so does
// the banner of `comanda serve`.
package uses

import (
	"maps"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
	"comanda/store/stock"
	"comanda/store/views"
)

// Lapse is how long a box may go on working without a use before that use ends. It is counted back from the box's last
// work and not from now, so a shop that was closed for a season finds its menu as it left it.
const Lapse = 45 * 24 * time.Hour

// The ways that an owner may choose on the welcome page.
const (
	AtCounter = "counter"
	Online    = "online"
)

// Set is the uses of a box. It may have several, or none.
type Set struct {
	Counter bool
	WebShop bool
	Outbox  bool

	Sells      bool     // it has an article for sale
	Currency   string   // that of its articles, if it has lately sold in no other; else ""
	HasSources bool     // it has, or once had, a source of orders
	HasBoxes   bool     // it is the centre of a chain
	Effects    []string // the ticket types of the outbox, sorted; those that only follow orders are the web shop's
	Workflows  []string // those that are set up or still have a run, sorted
}

// Lesson reports that the box has no use yet. It may have orders, whose effects are all simulated.
func (s Set) Lesson() bool { return !s.Counter && !s.WebShop && !s.Outbox }

// NoShop reports that the box is an outbox and nothing else.
func (s Set) NoShop() bool { return s.Outbox && !s.Counter && !s.WebShop }

// facts are all that the uses follow from.
type facts struct {
	views.Traces
	now         int64
	setUp       shop.SetUp
	sells       bool
	currency    string // of the articles
	targets     []outbox.Target
	runs        []runs.RunCount
	ledgerTypes map[string]string
}

// Read finds the uses of a database. ledgerTypes has the target of each ticket type that the program knows.
func Read(tx *outbox.Tx, ledgerTypes map[string]string) (Set, error) {
	f := facts{now: tx.Now(), ledgerTypes: map[string]string{}}
	err := tx.Together(db.Into(&f.Traces, views.In(tx).Traces), db.Into(&f.setUp, shop.In(tx).SetUp), db.Into(&f.targets, tx.Targets),
		db.Into(&f.runs, runs.In(tx).RunCounts),
		func() error {
			currency, err := stock.In(tx).ArticlesCurrency()
			f.sells = currency != ""
			f.currency = string(currency)
			return err
		})
	if err != nil {
		return Set{}, err
	}
	maps.Copy(f.ledgerTypes, ledgerTypes)
	for _, t := range f.targets {
		if t.InLibrary() {
			f.ledgerTypes[t.Name] = t.Name
		}
	}
	return f.uses(), nil
}

// OfSettings is the uses as far as they are known before the database has been read.
func OfSettings(ledgerTypes map[string]string) Set { return facts{ledgerTypes: ledgerTypes}.uses() }

func (f facts) uses() Set {
	since := min(f.lastWork(), f.now) - Lapse.Milliseconds()
	isRecent := func(at int64) bool { return at > 0 && at > since }
	hasChosen := func(way string) bool { return f.setUp.Way == way && isRecent(f.setUp.At) }

	s := Set{Sells: f.sells, HasSources: f.SourceAt > 0, HasBoxes: f.HasBoxes, Effects: f.unusedEffects(), Workflows: f.workflows()}
	hasOtherCurrency := slices.ContainsFunc(f.Currencies, func(code string) bool { return code != f.currency })
	if !hasOtherCurrency {
		s.Currency = f.currency
	}
	hasUnusedEffect := len(s.Effects) > 0
	s.Counter = isRecent(f.TillAt) || hasChosen(AtCounter)
	s.WebShop = isRecent(f.SourceAt) || hasChosen(Online) || f.isReal(outbox.LedgerRefund) || f.HasBoxes
	for _, e := range f.Effects {
		if e.OfOrder {
			continue
		}
		isInUse := e.Waits || isRecent(e.At)
		s.Outbox = s.Outbox || isInUse
		if isInUse || f.isSetUp(e.Type) {
			s.Effects = append(s.Effects, e.Type)
		}
	}
	slices.Sort(s.Effects)

	// Preparations count only where nothing else does: a web shop has articles too, and a courier is an effect.
	if s.Lesson() {
		switch {
		case f.sells && f.TillAt == 0:
			s.Counter = true
		case f.isReal(outbox.LedgerInventory), f.IsNamed && isRecent(f.OrderAt): // the lesson names no shop
			s.WebShop = true
		case hasUnusedEffect:
			s.Outbox = true
		}
	}
	// Orders alone are the lesson. Beside a use they need their pages, unless they were trials before a counter was set up.
	onlyTrials := f.setUp.Way == AtCounter && f.OrderAt < f.setUp.At
	if !s.Lesson() && isRecent(f.OrderAt) && !onlyTrials {
		s.WebShop = true
	}
	return s
}

// lastWork is the time of the newest act, order or ticket. A source shows life, and a ticket waits, in a closed shop too.
func (f facts) lastWork() int64 {
	last := max(f.TillAt, f.OrderAt, f.setUp.At)
	for _, e := range f.Effects {
		last = max(last, e.At)
	}
	return last
}

func (f facts) workflows() (names []string) {
	for _, t := range f.targets {
		if t.Address == outbox.InWorkflow {
			names = append(names, t.Name)
		}
	}
	for _, count := range f.runs {
		names = append(names, count.Workflow)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (f facts) isReal(target string) bool {
	return slices.ContainsFunc(f.targets, func(t outbox.Target) bool { return t.Name == target && t.Real() })
}

func (f facts) isSetUp(ticketType string) bool {
	return f.ledgerTypes[ticketType] != "" || f.isReal(ticketType)
}

// unusedEffects lists the own effects that are set up and have no ticket, or no longer have one.
func (f facts) unusedEffects() []string {
	var all []string
	targetsOfProgram := map[string]bool{}
	for ticketType, target := range f.ledgerTypes {
		all = append(all, ticketType)
		targetsOfProgram[target] = true
	}
	for _, t := range f.targets { // another server may have an effect that this one lacks
		if t.Real() && !targetsOfProgram[t.Name] && !slices.Contains(all, t.Name) {
			all = append(all, t.Name)
		}
	}
	return slices.DeleteFunc(all, func(name string) bool {
		hasTicket := slices.ContainsFunc(f.Effects, func(e views.EffectTrace) bool { return e.Type == name })
		return hasTicket || !outbox.IsOwnEffect(name)
	})
}
