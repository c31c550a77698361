//go:build integration

package simulation

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// The judge's own drawers, shelves and debts. They follow from what people did at the shop's own tills.

type (
	cents  int
	micros int // millionths of a peso, for a cost from which a tax was taken out
	grams  int // thousandths of a kilo, or of a piece
	rate   int // tenths of a per cent
)

const (
	peso    cents = 100
	piece   grams = 1000
	perCent rate  = 10

	accountLimit = 400 // pesos
)

func (c cents) String() string               { return fmt.Sprintf("%.2f", float64(c)/float64(peso)) }
func (g grams) String() string               { return fmt.Sprint(float64(g) / float64(piece)) }
func (r rate) String() string                { return fmt.Sprint(float64(r) / float64(perCent)) }
func (c cents) MarshalText() ([]byte, error) { return []byte(c.String()), nil }
func (g grams) MarshalText() ([]byte, error) { return []byte(g.String()), nil }
func (r rate) MarshalText() ([]byte, error)  { return []byte(r.String()), nil }

func (c *cents) UnmarshalJSON(text []byte) error { return readScaled(text, c, peso) }
func (g *grams) UnmarshalJSON(text []byte) error { return readScaled(text, g, piece) }
func (r *rate) UnmarshalJSON(text []byte) error  { return readScaled(text, r, perCent) }

const microsInCent = 10_000

func (c cents) micros() micros { return micros(c) * microsInCent }

// cents is for the cost of an article that is being sold, which the steps keep round.
func (m micros) cents() cents { return cents(m / microsInCent) }

func (m micros) String() string {
	if m%microsInCent == 0 {
		return m.cents().String()
	}
	return fmt.Sprintf("%.6f", float64(m)/float64(peso.micros()))
}

func (m micros) MarshalText() ([]byte, error)     { return []byte(m.String()), nil }
func (m *micros) UnmarshalJSON(text []byte) error { return readScaled(text, m, peso.micros()) }

func readScaled[T ~int](text []byte, into *T, one T) error {
	n, err := strconv.ParseFloat(strings.Trim(string(text), `"`), 64)
	if *into = T(math.Round(n * float64(one))); math.Abs(float64(*into)-n*float64(one)) > 0.001 {
		return fmt.Errorf("%s has too many decimals", text)
	}
	return err
}

// share is n × times ÷ over, halves up.
func share[N, T ~int](n N, times, over T) N { return (2*n*N(times) + N(over)) / (2 * N(over)) }

// The articles. Web orders have mugs too, and a real warehouse rejects GONE.
var skus = [...]string{"MUG", "GONE", "SOAP", "RICE", "HAM"}

const (
	mug = iota
	soldOutWare
	firstByKilo = 3
	withoutCost = 4
	freeLine    = -1
	tinLine     = -2
)

var tills = []string{"1", "door"}

// counter is all that a restore takes back. A copy of it stays as it was.
type counter struct {
	deeds     []*deed
	judged    int // so many of them, at the last calm
	articles  [len(skus)]article
	tins      map[string]stocked // by their codes; a change replaces the map
	shelves   [len(skus)]grams
	histories [len(skus)]stockHistory
	counting  [len(skus)]*shelfCount
	resting   [len(skus)]*grams // the level at which an article's stock ceased to be kept; nil if tickets may have waited then
	coin      cents             // cash is rounded to it
	customers []string          // all but those who have left; a change replaces the slice
	forgotten []string          // those of them whom the program has agreed to forget
	newLimit  cents             // of a customer whom a cashier adds
	mugsRead  int               // the last movement of mugs that the walk has seen

	costsSaid, costsWithTax bool // the owner has said how she types costs, and with tax
}

// article is what the owner has said of one.
type article struct {
	price                 cents  // of a unit
	cost                  micros // of a unit, without tax; 0 is none
	taxRate, firstTaxRate rate   // the tax is due on the first tax too
	department            string
	untracked             bool
}

// taxesIn finds both taxes in an amount, and the first of them.
func (a article) taxesIn(total cents) (both, first cents) {
	second := share(total, a.taxRate, 100*perCent+a.taxRate)
	first = share(total-second, a.firstTaxRate, 100*perCent+a.firstTaxRate)
	return first + second, first
}

// shelfCount is a count that is not saved yet.
type shelfCount struct {
	mark           int
	found, missing grams
}

// deed is something that was done at a till or a shelf.
type deed struct {
	kind, till, number string // of its entry in the journal, if it has one
	path               string
	body               object
	drawer             int
	order, customer    string
	of                 *deed // the sale of a return, or the payment that is taken back
	items              []item
	restock            bool

	// The total is the sum of card, debt and cash before its rounding. The direction follows from the kind.
	total, card, debt, cash, change cents
	otherWay                        cents // of a return: the cash beyond what its sale has brought in cash
	limit                           cents // of a new account, whose debt is the old one

	who, approver string
	at            int64 // on its paper
	seq           int   // of a charge, a movement of stock or a cost

	// total and stays are what was typed, and these what was really moved, counted and left.
	really, reallyStays cents
	stays               *cents // nil unless a closing says what stays; of its correction, the right figure

	toCount          bool   // it is the one free opening for the next count
	mark, standsWith string // of a void: its kind in the cashiers' report, and who had the cart

	move        stockMove // of a correction of stock, it has the right figure
	corrects    typedFigure
	rightAmount cents // of a correction of cash or of a charge
}

// item is a line of a sale or a return.
type item struct {
	line, ware int
	tin        string // the code of a tinLine
	quantity   grams
	total      cents

	tax, firstTax    cents // the first is a part of the other
	cost             cents // of one unit at that moment
	costBy           *deed // has typed that cost, if it can be corrected
	each, listed     cents // the price of a unit as it is sold, and the one to compare with; 0 if no right depends on them
	discount         cents
	priceChange      cents // of the whole line, if it is repriced
	repriced, raised bool
}

func (it item) isWare() bool { return it.ware >= 0 }

func (d *deed) paysOut() bool    { return d.kind == "return" || d.kind == "unpayment" || d.kind == "out" }
func (d *deed) exactCash() cents { return d.total - d.card - d.debt }

func (c *counter) all(kind string) []*deed {
	return those(c.deeds, func(d *deed) bool { return d.kind == kind })
}

// after are the returns of a sale, or the taking back of a payment.
func (c *counter) after(first *deed) []*deed {
	return those(c.deeds, func(d *deed) bool { return d.of == first })
}

func (c *counter) round(amount cents) cents { return share(amount, 1, c.coin) * c.coin }

// debts are what a customer owes in all, and on each sale. A payment goes to the oldest debt. A balance in the customer's
// favour is below 0.
func (c *counter) debts(customer string) (owes cents, open map[*deed]cents) {
	deeds, paid := those(c.deeds, func(d *deed) bool { return d.customer == customer }), cents(0)
	open = map[*deed]cents{}
	all := c.corrections()
	for _, d := range deeds {
		switch d.kind {
		case "sale":
			open[d] = d.debt
		case "account", "charge":
			open[d] = all.amountOf(d)
		case "return":
			open[d.of] -= d.debt
		case "payment", "advance":
			paid += d.total
		case "unpayment":
			paid -= d.total
		}
	}
	for _, d := range deeds {
		part := min(paid, open[d])
		open[d], paid = open[d]-part, paid-part
		owes += open[d]
	}
	return owes - paid, open
}

func (c *counter) limitOf(customer string) cents {
	return those(c.all("account"), func(d *deed) bool { return d.customer == customer })[0].limit
}

// regulars are the customers who still come, so that much happens on each account.
func (c *counter) regulars() []string { return c.customers[max(0, len(c.customers)-3):] }

// partOf is what a quantity has of an amount of a line, after so much has come back before. All parts add up to the amount.
func (it item) partOf(amount cents, before, quantity grams) cents {
	return share(amount, before+quantity, it.quantity) - share(amount, before, it.quantity)
}

// cameBack is the quantity of a sale's line that has been returned.
func (c *counter) cameBack(sale *deed, line int) (back grams) {
	for _, r := range c.after(sale) {
		for _, it := range those(r.items, func(it item) bool { return it.line == line }) {
			back += it.quantity
		}
	}
	return back
}

// paidOnDebt is the cash and the card money that the tills have taken for a sale's debt since the sale. All payments that
// stand are laid on all debts in turn.
func (c *counter) paidOnDebt(sale *deed) (cash, card cents) {
	if sale.customer == "" || slices.Contains(c.forgotten, sale.customer) {
		return 0, 0
	}
	deeds, all := those(c.deeds, func(d *deed) bool { return d.customer == sale.customer }), c.corrections()
	debtOf := func(d *deed) cents {
		_, offDebt := c.givenBack(d)
		return d.debt - offDebt
	}
	at := slices.Index(deeds, sale)
	var older, paid cents
	for _, d := range deeds[:at] {
		if d.is("sale") {
			older += debtOf(d)
		} else if d.is("account", "charge") {
			older += all.amountOf(d)
		}
	}
	for i, d := range deeds {
		if !d.is("payment", "advance") || len(c.after(d)) > 0 {
			continue
		}
		part := max(0, min(paid+d.total, older+debtOf(sale))-max(paid, older))
		paid += d.total
		hasMovedUp := slices.ContainsFunc(deeds[i:], func(later *deed) bool { return later.is("unpayment") && slices.Contains(deeds[:i], later.of) })
		switch {
		case i < at || d.is("advance") || hasMovedUp:
		case d.card > 0:
			card += part
		default:
			cash += part
		}
	}
	return cash, card
}

// payBack shares a return out: open debt first, then the card unless the customer wants cash, and then cash. A sale's
// returns are rounded together, and its own cash goes back as it came.
func (c *counter) payBack(r *deed, inCash bool) {
	_, open := c.debts(r.customer)
	debtInCash, debtOnCard := c.paidOnDebt(r.of)
	onCard, exact, paid := r.of.card+debtOnCard, cents(0), cents(0)
	for _, earlier := range c.after(r.of) {
		onCard, exact, paid = onCard-earlier.card, exact+earlier.exactCash(), paid+earlier.cash
	}
	r.debt = min(r.total, open[r.of])
	if !inCash {
		r.card = min(r.total-r.debt, max(0, onCard))
	}
	r.otherWay = max(0, r.exactCash()-max(0, r.of.exactCash()+debtInCash-exact))
	exact += r.exactCash()
	due := c.round(exact)
	if exact == r.of.exactCash() {
		due = r.of.cash
	} else if exact < r.of.exactCash() {
		due = min(due, r.of.cash)
	}
	if r.exactCash() > 0 {
		r.cash = max(0, due-paid)
	}
}

// givenBack is the money that has gone back of a sale, and what was taken off its debt.
func (c *counter) givenBack(sale *deed) (money, offDebt cents) {
	for _, r := range c.after(sale) {
		money, offDebt = money+r.total-r.debt, offDebt+r.debt
	}
	return money, offDebt
}

// sums leave out the cash for web orders, which is in their payments.
func (c *counter) sums() (s sums) {
	for _, d := range c.deeds {
		switch {
		case d.kind == "sale":
			s.sold += d.total
		case d.kind == "return" && d.of != nil:
			s.returned += d.total
		case d.kind == "payment", d.kind == "advance":
			s.collected += d.total
		case d.kind == "unpayment":
			s.collected -= d.total
		}
	}
	return s
}

// stockLines are the quantities that a warehouse must get for a deed, by the keys of their tickets.
func (d *deed) stockLines() map[string]grams {
	lines := map[string]grams{}
	for _, it := range those(d.items, func(it item) bool { return it.isWare() && it.ware != soldOutWare }) {
		if d.kind == "sale" {
			lines["inventory:"+d.order+":"+skus[it.ware]] += it.quantity
		} else if d.restock {
			lines["release:"+d.order+":"+skus[it.ware]+":"+d.number] -= it.quantity
		}
	}
	return lines
}

func soldAtTill(orderID string) bool { return strings.HasPrefix(orderID, "sale-") }
