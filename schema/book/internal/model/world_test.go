package model

import (
	"fmt"
	"strconv"
	"time"

	"comanda/schema/book"
)

// Times are Unix milliseconds.
const (
	second  = int64(1000)
	minute  = 60 * second
	hour    = 60 * minute
	year    = 365 * 24 * hour
	opening = 1_800_000_000*second + 2*hour // ten in the morning
)

// world is one order with all who deal with its money.
type world struct {
	setup
	now int64 // the true time

	promises  []*promise
	payouts   []*payout
	records   []*record
	mail      []*report // all webhooks so far; each may arrive at any time, again, or never
	cancelled bool      // at the shop
	newTotal  int       // after an edit at the shop; 0 without one
	version   int       // counts the changes of the shop's records
	changedAt int64     // the last of them, by the shop's clock

	store
	remembered
	counts *counts // nil unless the history is counted

	broken  *breach
	telling bool
	story   []string
}

// promise is a return with its ticket.
type promise struct {
	key    string
	amount int
	goods  goods
	first  *promise // the return that a rest completes, or else itself
	seq    int64    // of its row
	index  int      // in the facts' returns and tickets

	keys       int     // how many keys it has had
	wireKey    string  // the present one
	made       *payout // the refund under that key, if the gateway has made one
	accepted   bool    // the gateway has said that it is pending
	began      moment  // the first send that is not known to have made nothing
	firstTried moment  // the first send under the key
	givenUp    bool

	saidNo []int64 // the rows of which the staff have said that they were not paid in place of it
}

// way is how money goes back to the customer.
type way int

const (
	inCash way = iota
	atDashboard
	inShopAdmin // the shop has the gateway make it, and keeps a record
	byComanda
	byDispute
)

// payout is money that has truly gone to the customer, or is on its way.
type payout struct {
	way       way
	amount    int
	goods     goods
	pays      *promise // the first return that it is meant to pay; nil for goodwill and disputes
	madeAt    int64
	state     book.Progress
	gatewayID string
	record    *record // the shop's, if one was ever made

	// Of a refund of ours.
	ticket     *promise
	wireKey    string
	firstTried moment        // the first send under its key
	began      moment        // the send that made it
	answered   moment        // when comanda learnt that it was made
	receipt    string        // the id with which it was answered
	booked     book.Progress // the state of our own last row of it

	datedInResponse bool

	// What comanda has been told.
	heard      int64         // the first row that tells of it in any way
	named      int64         // the first row that has its id at the gateway, or our key
	heardState book.Progress // the furthest state that was reported under a name
	stoodFirst bool          // it counted before its failure was known
	failureRow int64
	keyed      bool  // a report of it had our key
	noted      int64 // the row of the staff's note
	notedByID  bool
	credited   bool // the staff have said which return it pays
}

func (p *payout) stands() bool    { return p.state != book.Failed }
func (p *payout) atGateway() bool { return p.way != inCash }
func (p *payout) isOurs() bool    { return p.way == byComanda }

// standsAsHeard reports whether comanda has heard of it, and not of its failure. A shop's record with our key is no proof
// that our send has made it.
func (p *payout) standsAsHeard() bool {
	onlyRecorded := p.isOurs() && p.keyed && p.heardState == book.Reported
	return p.heard != 0 && p.heardState != book.Failed && !onlyRecorded
}

// knownAsOurs reports whether a name ties it to a ticket.
func (p *payout) knownAsOurs() bool { return p.isOurs() && p.answered.seq != 0 }

// moment is a point of comanda's history, with the reading of its own clock.
type moment struct {
	seq    int64
	at     int64
	uptime book.Uptime
	truly  int64 // the true time
}

// begin starts a history. It keeps the room of the lists, since millions of histories are played.
func (w *world) begin(s setup) {
	*w = world{setup: s, now: opening, counts: w.counts, telling: w.telling, store: w.store.emptied(),
		promises: w.promises[:0], payouts: w.payouts[:0], records: w.records[:0], mail: w.mail[:0]}
	w.ordinary = true
	w.clockOff = s.boxOff
	w.clockWasWrong = s.boxOff != 0
	w.openOrder()
}

// payOut moves money.
func (w *world) payOut(how way, amount int, pays *promise) *payout {
	p := &payout{way: how, amount: amount, pays: pays, madeAt: w.now, state: book.Done}
	w.payouts = append(w.payouts, p)
	if pays != nil {
		p.goods = pays.goods
	}
	if !p.isOurs() {
		w.ordinary = false
	}
	if p.atGateway() {
		w.makeAtGateway(p)
	}
	return p
}

// sum adds up the payouts that fit.
func (w *world) sum(fits func(*payout) bool) (amount int) {
	for _, p := range w.payouts {
		if fits(p) {
			amount += p.amount
		}
	}
	return amount
}

// paidFor is the money that the customer has truly got for a first return.
func (w *world) paidFor(r *promise) int {
	return w.sum(func(p *payout) bool { return p.pays == r && p.stands() })
}

// tell adds a line to the story.
func (w *world) tell(format string, args ...any) {
	if w.telling {
		w.story = append(w.story, timeOfDay(w.now)+"  "+fmt.Sprintf(format, args...))
	}
}

func timeOfDay(at int64) string { return time.UnixMilli(at).UTC().Format("15:04:05.0") }

func (r *promise) String() string { return "return " + r.key + r.goods.String() }

func (p *payout) String() string {
	amount := strconv.Itoa(p.amount) + p.goods.String()
	switch p.way {
	case inCash:
		return "the cash of " + amount
	case byComanda:
		return "our refund " + p.gatewayID + " of " + amount
	case byDispute:
		return "the dispute " + p.gatewayID + " of " + amount
	}
	return "the outside refund " + p.gatewayID + " of " + amount
}

// wholeSeconds rounds a time down, as vendors do.
func wholeSeconds(at int64) int64 { return at - at%second }
