package home

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/reports"
	"comanda/handlers/till/articlelist"
	"comanda/handlers/till/sales"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
	"comanda/store/views"
)

const (
	CardRows     = 5
	MostLow      = 500  // are counted and ranked; the page of low articles has all
	MostBalances = 2000 // are added up and ranked; the report of debts has all
	closingsRead = 200
	mostClosings = 20 // are told
	// closingsToldFor lets the owner see last night's closings in the morning.
	closingsToldFor = 24 * time.Hour
	// lastClosingToldFor outlasts a weekend or a holiday, and lets a till that was retired be forgotten.
	lastClosingToldFor = 14 * 24 * time.Hour
)

// TillPart is what is read for the first page of a counter.
type TillPart struct {
	reports.ReportWords
	Sales     []sales.Today
	Behind    bool   // the sums are catching up
	WeekAgo   string // the id of the word for last week's figure
	Drawers   []till.Drawer
	Closings  []till.Entry // newest first
	Handovers []till.Entry // the floats that have counted what a closing left, newest first

	Debts     []reports.DebtSum
	Debtors   []debtor // those who owe most
	MoreDebts bool     // than were added up

	KeepsStock bool
	Low        []articlelist.Low // the most urgent
	LowCount   int
	MoreLow    bool // than were counted
}

// debtor is a balance with its customer's name.
type debtor struct {
	views.Balance
	Name string
}

// weekAgoWords are in the order of time.Weekday.
var weekAgoWords = []string{"home.last_sunday", "home.last_monday", "home.last_tuesday", "home.last_wednesday", "home.last_thursday",
	"home.last_friday", "home.last_saturday"}

func (p *TillPart) read(tx *outbox.Tx, zone *time.Location, costs bool, ranked *lowCache) error {
	p.WeekAgo = weekAgoWords[time.UnixMilli(tx.Now()).In(zone).Weekday()]
	return tx.Together(db.Into(&p.Behind, views.In(tx).SalesBehind), db.Into(&p.Drawers, journal.In(tx).Drawers), db.Into(&p.KeepsStock, stock.In(tx).KeepsStock),
		func() (err error) { p.Sales, err = sales.ReadToday(tx, zone, costs, CardRows); return err },
		func() error { return p.readClosings(tx) },
		func() error { return p.readHandovers(tx) },
		func() error { return p.readDebts(tx) },
		func() error { return p.readLow(tx, ranked) })
}

func (p *TillPart) readClosings(tx *outbox.Tx) error {
	all, err := journal.In(tx).TillEntries(journal.JournalFilter{Kind: till.Closing, From: tx.Now() - lastClosingToldFor.Milliseconds(), Limit: closingsRead})
	p.Closings = ClosingsToTell(all, tx.Now())
	return err
}

// readHandovers reads the floats themselves, so that a shortage shows before their shifts are closed.
func (p *TillPart) readHandovers(tx *outbox.Tx) error {
	floats, err := journal.In(tx).TillEntries(journal.JournalFilter{Kind: till.Float, From: tx.Now() - lastClosingToldFor.Milliseconds(), Limit: closingsRead})
	floats = slices.DeleteFunc(floats, func(e till.Entry) bool { return e.Current().Handover == nil })
	p.Handovers = ClosingsToTell(floats, tx.Now())
	return err
}

// ClosingsToTell keeps the closings of the last day, and the last one of each drawer. Both lists have the newest first.
func ClosingsToTell(all []till.Entry, now int64) (told []till.Entry) {
	for _, e := range all {
		hasLaterOne := slices.ContainsFunc(told, func(later till.Entry) bool { return later.Till == e.Till && later.Currency == e.Currency })
		if !hasLaterOne || now-e.At <= closingsToldFor.Milliseconds() {
			told = append(told, e)
		}
	}
	return told[:min(len(told), mostClosings)]
}

func (p *TillPart) readDebts(tx *outbox.Tx) error {
	all, err := views.In(tx).Balances(MostBalances + 1)
	if err != nil {
		return err
	}
	p.MoreDebts = len(all) > MostBalances
	sums := map[string]reports.DebtSum{}
	for _, b := range all {
		had := sums[b.Currency]
		sums[b.Currency] = reports.DebtSum{Currency: b.Currency, Customers: had.Customers + 1, Owed: had.Owed.Add(b.Owes)}
	}
	for _, code := range slices.Sorted(maps.Keys(sums)) {
		p.Debts = append(p.Debts, sums[code])
	}
	p.Debtors, err = outbox.Map(tx, OwingMost(all), func(b views.Balance) (debtor, error) {
		name, err := page.LabelOf(tx, b.CustomerID, "")
		return debtor{b, cmp.Or(name, b.CustomerID)}, err
	})
	return err
}

// OwingMost ranks the debts. It gives none of a list that was cut, since the largest may be missing.
func OwingMost(all []views.Balance) []views.Balance {
	if len(all) > MostBalances {
		return nil
	}
	slices.SortFunc(all, func(a, b views.Balance) int {
		return cmp.Or(b.Owes.Cmp(a.Owes), cmp.Compare(a.CustomerID, b.CustomerID))
	})
	return all[:min(len(all), CardRows)]
}

// lowText says how many articles are low.
func (p *TillPart) lowText() string {
	text := p.Lang.Say("home.n_low", "N", p.LowCount)
	if p.MoreLow {
		return page.Capitalized(p.Lang.Say("say.at_least", "Text", text))
	}
	return text
}

// shortSentences tells of the drawers that lacked cash when they were counted.
func (p *TillPart) shortSentences(now int64) (all []page.Sentence) {
	l := p.Lang
	tell := func(word string, e till.Entry, difference money.Amount) {
		if difference.Sign() >= 0 {
			return
		}
		lacks := l.Amount(difference.Neg().String(), string(e.Currency))
		text := l.Say(word, "Name", bareTillName(l, e.Till), "Sum", lacks, "Time", l.Near(e.At, now))
		all = append(all, page.Sentence{Level: "warn", Text: text, Link: page.PaperPath(e.Number)})
	}
	for _, closing := range p.Closings {
		tell("say.short", closing, closing.Current().Closing.Difference)
	}
	for _, float := range p.Handovers {
		tell("say.short_handover", float, float.Current().Handover.Difference)
	}
	return all
}
