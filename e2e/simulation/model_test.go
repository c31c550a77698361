//go:build integration

package simulation

import (
	"net/url"
	"slices"
	"strings"
	"time"
)

const (
	price = 1000 // of every order
	mugs  = 5    // in every order

	mugPrice = 170 // at the web shop, with tax
	shipping = price - mugs*mugPrice
)

// order is what the staff know of a sale: what they have promised, and why. The money itself is in its payment.
type order struct {
	id        string
	door      string // woo, stripe, kiosk or till
	payment   *payment
	standing  standing
	promises  []*promise
	whole     *promise            // the rest of the money, once the order is refused, taken back or cancelled
	byID      map[string]*promise // by the ids of the acts that made or completed them
	mugsBack  int                 // into the stock
	mugsKept  int                 // given back, and not into the stock
	cancelled bool                // by the staff, in the program
	soldOut   bool                // one of its lines is
	takenBack bool                // for that line
	twinned   bool                // another order names its payment
	twin      bool                // its payment is another order's
	customer  string              // "" unless no other order has it
	soldAt    time.Time
	mugCosts  []cents  // that it may have been decided with
	wanted    standing // by the settings, if the program has held it for a cause of its own

	onDelivery bool   // it was sold to be collected
	edited     int    // off its price, before it was
	parcel     parcel // the last version that the courier has

	account *account // nil unless it was sold on credit
	deposit int
	paidUp  bool

	acknowledged  bool      // its webhook was answered, or a list that has it was read
	eventful      bool      // more has happened than ordinary refunds
	misnoted      bool      // the staff have noted cash that never went back
	shaken        bool      // a fault has struck while its tickets were on their way
	misdated      bool      // something has happened to it while the box's clock was wrong
	adrift        bool      // or while the box could not know that its clock agreed with the vendors'
	beforeGateway bool      // it is older than the gateway
	compared      bool      // it is older than a restore
	onlyLooksOld  bool      // it counts as that only because two clocks differ
	replacedRead  bool      // the latest restore had the file that it replaced
	decisionLost  bool      // by a restore, and it was not decided again
	pruned        bool      // its done tickets may be gone
	forgotten     bool      // its customer is
	stopped       bool      // the program knows that no goods may leave
	taken         bool      // mugs have left
	out           int       // mugs that are not in the warehouse
	goodsDropped  bool      // the staff have discarded a line that the program had stopped
	mugsAtShop    int       // the staff have discarded their way back, since the shop's cancellation has restocked them
	mustAsk       string    // what a person has yet to be told
	doubles       []double  // of which that is still to be judged
	warnedAt      time.Time // the program last said that too much has gone back
	warnedOfMugs  bool      // it has said that too many mugs were paid back
	misread       int       // the program's sum of its refunds less the true one, as far as that is pardoned
	pardoned      map[pardon]bool
	sighted       map[string]bool // its questions that are counted, and its figures that are compared
	confirmed     map[string]bool // the refunds that a person has let go; nil unless it is older than a loss of rows about money
	faulty        bool            // it has broken a rule
	story         []string
	touched       int // the step of the story's last line

	// A restore that had the replaced file has listed a difference for it.
	decisionDiffered bool
	moneyDiffered    bool

	// The program's side, when it was last at rest.
	arrived   bool
	changed   bool
	unjudged  bool // news of it was still on its way
	stated    bool
	statement statement
	tickets   []ticket
	handovers []ticket // for the courier, which tickets leaves out
	listed    listedSale
}

type standing string

const (
	held     standing = "held"
	accepted standing = "accepted"
	refused  standing = "refused"
)

// promise is money that the staff have promised a customer.
type promise struct {
	id      string
	amount  int // to be paid out; unused for the whole
	offDebt int
	mugs    int
	kept    int       // of its mugs
	dropped int       // given up or undone
	undone  bool      // also one that only lowered a debt
	at      time.Time // zero for the whole

	afterCancellation bool // the program knew by then that the shop had cancelled the order; set only with kept
}

// account is a customer who buys on credit.
type account struct {
	id          string
	orders      []*order
	instalments []*instalment
}

// instalment is a payment of debt.
type instalment struct {
	id     string
	amount int
	order  *order // nil if it names none
}

func (o *order) path(rest string) string { return "/api/orders/" + url.PathEscape(o.id) + rest }

// judged reports whether the order is one of the shop's own, and has not gone wrong.
func (o *order) judged() bool { return !o.twin && !o.faulty }

func every(*payout) bool { return true }

// got is all that the customer has got back, or is getting.
func (o *order) got() int { return o.payment.back(every) }

func (o *order) promise(id string, amount int) *promise {
	p := &promise{id: id, amount: amount, at: time.Now()}
	if o.onCredit() {
		p.offDebt = min(amount, price-o.deposit-o.offDebt())
		p.amount -= p.offDebt
	}
	o.promises, o.byID[id] = append(o.promises, p), p
	return p
}

// oweAll promises all that is left.
func (o *order) oweAll() {
	if o.whole == nil {
		o.whole = &promise{}
		if o.onCredit() {
			o.whole.offDebt = price - o.deposit - o.offDebt()
		}
	}
}

// forgetDecision makes an order one that was never decided. Its refunds pay no promise any more.
func (o *order) forgetDecision() {
	o.standing, o.whole, o.promises, o.takenBack = held, nil, nil, false
	for _, r := range o.payment.payouts {
		r.pays = nil
	}
}

// cancel stops the goods, or has them put back.
func (o *order) cancel(id string) {
	o.oweAll()
	o.byID[id], o.cancelled, o.stopped, o.mugsBack = o.whole, true, true, mugs-o.mugsKept
}

func (o *order) allPromises() []*promise {
	if o.whole == nil {
		return o.promises
	}
	return append(slices.Clip(o.promises), o.whole)
}

// lacks is what a promise still asks for, whether or not the payment covers it.
func (o *order) lacks(p *promise) int {
	if p != o.whole {
		return max(0, p.amount-p.dropped-o.payment.back(func(r *payout) bool { return r.pays == p }))
	}
	rest := o.payment.charged - o.got() - p.dropped
	for _, part := range o.promises {
		rest -= o.lacks(part)
	}
	return max(0, rest)
}

// owed is what the customer is still to get.
func (o *order) owed() (sum int) {
	for _, p := range o.allPromises() {
		sum += o.lacks(p)
	}
	return min(sum, o.covered())
}

// covered is the money that has not gone back.
func (o *order) covered() int { return max(0, o.payment.charged-o.got()) }

// free is the money that has neither gone back nor is promised.
func (o *order) free() int {
	if o.whole != nil {
		return 0
	}
	return o.covered() - o.owed()
}

// giveUp drops what the staff were shown as lacking under a key; "" is the rest of the order. An order that is owed all its
// money never pays that. Giving up a second try at a promise leaves the promise.
func (o *order) giveUp(key string) {
	p, lacks := o.whole, int(o.statement.Left)
	for _, r := range o.statement.Returns {
		if r.Key == key && r.Completes != "" {
			return
		} else if r.Key == key {
			p, lacks = o.promiseOf(key), int(r.Lacks)
		}
	}
	p.dropped += lacks
	if o.whole != nil && p != o.whole {
		o.whole.dropped += lacks
	}
}

// promiseOf finds the promise that the program pays under a key.
func (o *order) promiseOf(key string) *promise {
	if key == "refund:"+o.id {
		return o.whole
	}
	return o.byID[key[strings.LastIndex(key, ":")+1:]]
}

func (o *order) onCredit() bool { return o.account != nil && !o.paidUp }

func (o *order) offDebt() (sum int) {
	for _, p := range o.allPromises() {
		sum += p.offDebt
	}
	return sum
}

func (o *order) debt() int { return price - o.deposit - o.offDebt() }

func (a *account) balance() (sum int) {
	for _, o := range a.orders {
		sum += o.debt()
	}
	for _, i := range a.instalments {
		sum -= i.amount
	}
	return sum
}

// open is what is still to pay of each order. An instalment that names none goes to the oldest debt.
func (a *account) open() map[*order]int {
	open, loose := map[*order]int{}, 0
	for _, o := range a.orders {
		open[o] = o.debt()
	}
	for _, i := range a.instalments {
		if i.order == nil {
			loose += i.amount
		} else {
			open[i.order] -= i.amount
		}
	}
	for _, o := range a.orders {
		loose, open[o] = loose+max(0, -open[o]), max(0, open[o])
	}
	for _, o := range a.orders {
		share := min(loose, open[o])
		open[o], loose = open[o]-share, loose-share
	}
	return open
}

// inFavour reports whether more was paid for an order than it costs by now. That lowers the balance, and no person has said
// which other order it is for.
func (a *account) inFavour() bool {
	return slices.ContainsFunc(a.orders, func(o *order) bool {
		open := o.debt()
		for _, i := range those(a.instalments, func(i *instalment) bool { return i.order == o }) {
			open -= i.amount
		}
		return open < 0
	})
}
