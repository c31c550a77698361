package console

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"comanda/handlers/internal/sales"
	"comanda/schema/till"
	"comanda/store"
)

const (
	cardRows     = 5
	mostLow      = 500  // are counted and ranked; the page of low articles has all
	mostBalances = 2000 // are added up and ranked; the report of debts has all
	closingsRead = 200
	mostClosings = 20 // are told
	// closingsToldFor lets the owner see last night's closings in the morning.
	closingsToldFor = 24 * time.Hour
	// lastClosingToldFor outlasts a weekend or a holiday, and lets a till that was retired be forgotten.
	lastClosingToldFor = 14 * 24 * time.Hour
)

// tillPart is the first page of a counter.
type tillPart struct {
	reportWords
	Sales    []sales.Today
	Behind   bool   // the sums are catching up
	WeekAgo  string // the id of the word for last week's figure
	Drawers  []till.Drawer
	Closings []till.Entry // newest first

	Debts     []debtSum
	Debtors   []debtor // those who owe most
	MoreDebts bool     // than were added up

	KeepsStock bool
	Low        []till.Article // those that have run out first
	LowCount   int
	MoreLow    bool // than were counted
}

// debtor is a balance with its customer's name.
type debtor struct {
	store.Balance
	Name string
}

// weekAgoWords are in the order of time.Weekday.
var weekAgoWords = []string{"home.last_sunday", "home.last_monday", "home.last_tuesday", "home.last_wednesday", "home.last_thursday",
	"home.last_friday", "home.last_saturday"}

func (p *tillPart) read(tx *store.Tx, zone *time.Location, costs bool) error {
	p.WeekAgo = weekAgoWords[time.UnixMilli(tx.Now()).In(zone).Weekday()]
	return tx.Together(store.Into(&p.Behind, tx.SalesBehind), store.Into(&p.Drawers, tx.Drawers), store.Into(&p.KeepsStock, tx.KeepsStock),
		func() (err error) { p.Sales, err = sales.ReadToday(tx, zone, costs, cardRows); return err },
		func() error { return p.readClosings(tx) },
		func() error { return p.readDebts(tx) },
		func() error { return p.readLow(tx) })
}

func (p *tillPart) readClosings(tx *store.Tx) error {
	all, err := tx.TillEntries(store.JournalFilter{Kind: till.Closing, From: tx.Now() - lastClosingToldFor.Milliseconds(), Limit: closingsRead})
	p.Closings = closingsToTell(all, tx.Now())
	return err
}

// closingsToTell keeps the closings of the last day, and the last one of each drawer. Both lists have the newest first.
func closingsToTell(all []till.Entry, now int64) (told []till.Entry) {
	for _, e := range all {
		hasLaterOne := slices.ContainsFunc(told, func(later till.Entry) bool { return later.Till == e.Till && later.Currency == e.Currency })
		if !hasLaterOne || now-e.At <= closingsToldFor.Milliseconds() {
			told = append(told, e)
		}
	}
	return told[:min(len(told), mostClosings)]
}

func (p *tillPart) readDebts(tx *store.Tx) error {
	all, err := tx.Balances(mostBalances + 1)
	if err != nil {
		return err
	}
	p.MoreDebts = len(all) > mostBalances
	sums := map[string]debtSum{}
	for _, b := range all {
		had := sums[b.Currency]
		sums[b.Currency] = debtSum{Currency: b.Currency, Customers: had.Customers + 1, Owed: had.Owed.Add(b.Owes)}
	}
	for _, code := range slices.Sorted(maps.Keys(sums)) {
		p.Debts = append(p.Debts, sums[code])
	}
	p.Debtors, err = store.Map(tx, owingMost(all), func(b store.Balance) (debtor, error) {
		name, err := labelOf(tx, b.CustomerID, "")
		return debtor{b, cmp.Or(name, b.CustomerID)}, err
	})
	return err
}

// owingMost ranks the debts. It gives none of a list that was cut, since the largest may be missing.
func owingMost(all []store.Balance) []store.Balance {
	if len(all) > mostBalances {
		return nil
	}
	slices.SortFunc(all, func(a, b store.Balance) int {
		return cmp.Or(b.Owes.Cmp(a.Owes), cmp.Compare(a.CustomerID, b.CustomerID))
	})
	return all[:min(len(all), cardRows)]
}

// runOutFirst ranks the low articles. Like owingMost it gives none of a list that was cut.
func runOutFirst(all []till.Article) []till.Article {
	if len(all) > mostLow {
		return nil
	}
	slices.SortStableFunc(all, func(a, b till.Article) int { return rank(a.Stock.Sign() > 0) - rank(b.Stock.Sign() > 0) })
	return all[:min(len(all), cardRows)]
}

func (p *tillPart) readLow(tx *store.Tx) error {
	all, err := tx.Articles(store.ArticleFilter{Low: true, Limit: mostLow + 1})
	p.Low, p.LowCount, p.MoreLow = runOutFirst(all), min(len(all), mostLow), len(all) > mostLow
	return err
}

// HasSold reports whether any article was sold today.
func (p *tillPart) HasSold() bool {
	return slices.ContainsFunc(p.Sales, func(t sales.Today) bool { return len(t.Best) > 0 })
}

// HasGivenAway reports whether any cashier has given something away today.
func (p *tillPart) HasGivenAway() bool {
	return slices.ContainsFunc(p.Sales, func(t sales.Today) bool { return len(t.GivenAway) > 0 })
}

// Paper is the address of a closing's paper.
func (*tillPart) Paper(closing till.Entry) string { return paperPath(closing.Number) }

// LowText says how many articles are low.
func (p *tillPart) LowText() string {
	text := p.lang.say("home.n_low", "N", p.LowCount)
	if p.MoreLow {
		return capitalized(p.lang.say("say.at_least", "Text", text))
	}
	return text
}

// shortSentences tells of the drawers that lacked cash when they were counted.
func (p *tillPart) shortSentences(now int64) (all []sentence) {
	l := p.lang
	for _, e := range p.Closings {
		if e.Closing.Difference.Sign() >= 0 {
			continue
		}
		lacks := l.amount(e.Closing.Difference.Neg().String(), string(e.Currency))
		all = append(all, sentence{"warn", l.say("say.short", "Name", visible(e.Till), "Sum", lacks, "Time", l.near(e.At, now)), "", paperPath(e.Number)})
	}
	return all
}
