package model

import "math/rand/v2"

// history is all that is needed to play one order's story again.
type history struct {
	setup setup
	steps []step
}

// setup is the order and its vendors. Each zero value is the plainest choice, towards which a story is shrunk.
type setup struct {
	total   int
	refused bool // the order was refused, so all its money is promised from the start

	keyless     bool // the gateway's reports never have our key
	throughShop bool // we have the shop make our refunds, and are answered with the shop's id
	pends       bool // a refund is pending before it is done
	noWebhooks  bool
	lists       bool // the gateway's refunds are read before a send
	undated     bool // the gateway's reports have no date

	plugIn   plugIn
	sums     bool // the shop's webhooks have the sum of its records, and not the records
	readable bool // the shop's records are read before a send
	dates    dates
	byLine   bool // returns and the staff's records name articles

	boxOff, gatewayOff        int64 // their clocks, less the true time; the box calls its own synchronised
	shopHeader, gatewayHeader header
}

// plugIn is how a gateway's refund gets a record at the shop.
type plugIn int

const (
	copiesNameless   plugIn = iota // a plug-in or the staff copy it, without the gateway's id
	copiesNamed                    // the copy has the gateway's id
	namesInListAlone               // the shop's list has that id, and its webhooks do not
	copiesNothing                  // it gets none, and the source is set to say so
)

// step is one thing that happens. The numbers choose among what is possible then, so a step keeps a meaning when others
// are taken away.
type step struct {
	do       int  // an index of actions
	which    int  // the return, refund, record, report or question
	how      int  // the amount, the way or the outcome
	pause    int  // an index of pauses
	recorded bool // the shop's record of the money that moves is made at once
	late     bool // the reports that it causes stay on their way
}

// pauses are the times before a step.
var pauses = [...]int64{5 * minute, 300, 20 * second, 3 * hour}

// action is a kind of step. It reports false, and changes nothing, if it is not possible now.
type action struct {
	name         string
	calm, stormy int // its weight in a history without and with trouble
	play         func(*world, step) bool
}

var actions = []action{
	{"promise", 10, 22, (*world).promise},
	{"send", 14, 40, (*world).send},
	{"settle", 8, 20, (*world).settle},
	{"complete", 3, 4, (*world).complete},
	{"record", 8, 14, (*world).recordLater},
	{"deliver", 12, 24, (*world).deliver},
	{"mark refunded", 2, 4, (*world).markRefunded},
	{"lower the total", 1, 1, (*world).lowerTotal},
	{"pay a return by hand", 0, 20, (*world).payReturnByHand},
	{"goodwill", 0, 8, (*world).giveGoodwill},
	{"note", 0, 8, (*world).note},
	{"answer", 0, 24, (*world).answer},
	{"fail", 0, 4, (*world).fail},
	{"delete a record", 0, 3, (*world).deleteRecord},
	{"dispute", 0, 1, (*world).dispute},
	{"cancel", 0, 1, (*world).cancel},
	{"hold", 0, 1, (*world).hold},
	{"set the clock", 1, 2, (*world).setClock},
	{"reboot", 1, 2, (*world).reboot},
	{"refund an article again", 0, 8, (*world).refundAgain},
}

// The decks have each action's index as often as its weight says.
var (
	calmDeck   = deck(func(a action) int { return a.calm })
	stormyDeck = deck(func(a action) int { return a.stormy })
)

func deck(weight func(action) int) (cards []int) {
	for i, a := range actions {
		for range weight(a) {
			cards = append(cards, i)
		}
	}
	return cards
}

// dice are a seed's random numbers.
type dice struct{ rand.PCG }

func (d *dice) below(n int) int  { return int(d.Uint64() >> 33 % uint64(n)) }
func (d *dice) oneIn(n int) bool { return d.below(n) == 0 }

func (d *dice) header() header {
	return []header{ownHeader, ownHeader, ownHeader, noHeader, headerAhead, headerBehind}[d.below(6)]
}

func (d *dice) setup() setup {
	s := setup{
		total:         []int{900, 600, 1500, 1500}[d.below(4)],
		refused:       d.oneIn(10),
		keyless:       d.oneIn(4),
		throughShop:   d.oneIn(6),
		pends:         d.oneIn(5),
		noWebhooks:    d.oneIn(4),
		lists:         d.oneIn(2),
		undated:       d.oneIn(6),
		plugIn:        []plugIn{copiesNameless, copiesNameless, copiesNameless, copiesNamed, namesInListAlone, copiesNothing}[d.below(6)],
		sums:          d.oneIn(4),
		readable:      d.oneIn(3),
		dates:         []dates{rightDates, rightDates, rightDates, rightDates, rightDates, noDates, futureDates, earlyDates, slowDates, fastDates}[d.below(10)],
		byLine:        d.oneIn(2),
		boxOff:        []int64{0, 0, 2 * minute, -2 * minute}[d.below(4)],
		gatewayOff:    []int64{0, 0, 0, 0, 40 * second, -40 * second}[d.below(6)],
		shopHeader:    d.header(),
		gatewayHeader: d.header(),
	}
	if s.throughShop { // we have no key of the gateway, and the shop answers once the refund is done
		s.lists, s.pends, s.readable = false, false, true
	}
	if s.throughShop && s.sums && s.plugIn == copiesNothing { // the setting would be untrue: such a sum has our refunds
		s.plugIn = copiesNameless
	}
	return s
}

const (
	fewestSteps = 3
	mostSteps   = 14
)

// playSeed plays the history of a seed. It draws the same steps whatever the book answers, and keeps those that were
// possible, so two books can be compared on the same seeds.
func (w *world) playSeed(seed uint64) history {
	var d dice
	d.Seed(seed, seed*0x9e3779b97f4a7c15)
	h := history{setup: d.setup()}
	cards := stormyDeck
	if d.oneIn(6) {
		cards = calmDeck
	}
	length := fewestSteps + d.below(mostSteps-fewestSteps+1)
	h.steps = make([]step, 0, length)
	w.begin(h.setup)
	for tries := 0; tries < 3*length && len(h.steps) < length && w.broken == nil; tries++ {
		s := step{do: cards[d.below(len(cards))], which: d.below(12), how: d.below(24), pause: d.below(len(pauses)), recorded: d.oneIn(2), late: d.oneIn(2)}
		if tries == 0 && !d.oneIn(4) { // most histories begin with a return, since little can happen without one
			s.do = 0
		}
		if w.take(s) {
			h.steps = append(h.steps, s)
		}
	}
	w.end()
	return h
}

// play plays a history again.
func (w *world) play(h history) {
	w.begin(h.setup)
	for _, s := range h.steps {
		if w.broken == nil {
			w.take(s)
		}
	}
	w.end()
}

// take plays one step, and reports whether it was possible.
func (w *world) take(s step) bool {
	before, waiting := w.now, len(w.mail)
	w.now += pauses[s.pause]
	if !actions[s.do].play(w, s) {
		w.now = before
		return false
	}
	if !s.late && len(w.mail) > waiting {
		for _, r := range w.mail[waiting:] {
			w.hear(r)
		}
	}
	return true
}

// end judges what the history has left behind.
func (w *world) end() {
	if w.broken != nil {
		return
	}
	w.judgeGoods(w.statement())
	w.judgeRetries(w.statement())
	w.countOutcome(w.statement())
	w.judgeAnotherOrder()
}

// pick chooses one of the things that fit, or returns nil.
func pick[T any](all []*T, which int, fits func(*T) bool) *T {
	n := 0
	for _, one := range all {
		if fits(one) {
			n++
		}
	}
	if n == 0 {
		return nil
	}
	which %= n
	for _, one := range all {
		if !fits(one) {
			continue
		}
		if which == 0 {
			return one
		}
		which--
	}
	return nil
}
