//go:build integration

package simulation

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"
)

const day = 24 * time.Hour

// scenario is what a run is given. The seed draws everything else.
type scenario struct {
	seed      uint64
	stir      uint64 // gives the goroutines other turns, as a change of the code does
	days      float64
	orders    int           // a day
	storm     int           // other steps for each order
	faultless bool          // until the first calm, no send fails and no webhook is lost
	idle      time.Duration // stretches the program's idle intervals; 0 leaves those that are shipped
	control   control
	goOn      bool   // after a fault that is about one order
	often     string // a pattern for the names of steps that are made frequent
	outbox    bool   // an application uses the box, and no shop
	workflows bool   // an application starts runs, and there is no shop
	orderRuns bool   // a rule starts a run for each web order
	trees     bool   // runs have children and chains
	oneShelf  bool   // the web shop and the counter sell from one shelf
	staffed   bool   // the tills have cashiers with logins, rights and shifts
	recovery  bool   // the file is also repaired, and the shop begun anew
	matching  bool   // the shop's staff often retry and discard by a filter

	script func(*walk) // takes the place of a shop's rounds
}

// control breaks a condition of the program's promises, so that the judge must find a fault.
type control string

const (
	shortKeys control = "keys" // the warehouse forgets keys sooner than the settings say
	noSync    control = "sync" // commits are not synced
)

// walk is one seed's shop, with its staff and its judge.
type walk struct {
	*world
	scenario
	settings settings
	box      *box
	centre   *centre
	app      *application // nil for a shop
	flows    *workflows   // nil unless workflows is set
	forest   *forest      // nil unless trees is set
	web      *orderRuns   // nil unless orderRuns is set
	shelf    *shelf       // nil unless oneShelf is set
	staff    *staff       // nil unless staffed is set
	weights  []int        // of the steps, this week

	dice     *rand.Rand // of this turn
	turnName string
	jitter   *rand.Rand // keeps the walk's timers from being due together with the program's

	n        int      // of the step
	ids      int      // that were given out
	orders   []*order // in play
	past     []*order // finished, and judged for the last time unless their customer comes back
	byID     map[string]*order
	accounts []*account
	messages []*message
	till     counter
	traces   traces
	losses   map[lostRows]time.Time // when a repair last had them
	sends    []send                 // that are not judged yet
	sentAt   []time.Time            // of the last few sends
	requests []request
	broken   []string // rules, each with its story

	calm         bool // every webhook arrives, and every refund succeeds
	unread       bool // a delivery waited when the walk last looked
	inboxReadAt  time.Time
	paused       map[string]bool
	gap          *gap                 // since the backup that is about to be restored
	restored     bool                 // and not caught up
	caughtUpAt   time.Time            // after the last restore
	noMendTill   time.Time            // an outage lasts at least so long
	misdatedTill time.Time            // the box's rows may be dated as late as this
	listReadAt   map[string]time.Time // by source
	stoppedTill  time.Time            // the end of the last stop that may count as a long one
	troubledAt   time.Time            // something was last wrong then
	lapses       []time.Time          // of each kill, power cut and full disk
	clocks       string               // describes those that the seed has drawn; "" if all are right
	nextAudit    time.Time
	began        time.Time
}

// watch has the judge see what the world is asked for.
func (w *walk) watch() {
	for _, g := range w.gateways {
		g.asked, g.strike = w.noteSend, w.strike
	}
	w.listRead = w.listWasRead
	w.warehouse.moved, w.warehouse.doubled = w.judgeMove, w.judgeRepeat
	w.courier.took, w.courier.differ, w.shop.hurried = w.judgeParcel, w.judgeKeyOfParcel, w.judgeHaste
}

// halt ends a run that can't go on.
type halt struct{}

// run lives through the scenario's days, in rounds. Every few days the faults stop, and the staff see to everything.
// The calendar alone says when a round is due, so a seed has the same rounds however long the program takes over each.
func (w *walk) run() {
	defer func() {
		if cause := recover(); cause != nil && cause != (halt{}) {
			panic(cause)
		}
	}()
	w.calm = w.faultless
	if w.app == nil && w.flows == nil && w.forest == nil && w.web == nil && w.shelf == nil {
		w.openShop()
	}
	w.began = time.Now()
	defer func() { w.counts.Days = time.Since(w.began).Hours() / 24 }()
	if w.app != nil {
		w.runApplication()
		return
	}
	if w.flows != nil {
		w.runWorkflows()
		return
	}
	if w.forest != nil {
		w.runSteps(w.treeSettings(), treeSteps, w.finishTrees)
		return
	}
	if w.web != nil {
		w.runOrderRuns()
		return
	}
	if w.shelf != nil {
		w.runShelf()
		return
	}
	if w.script != nil {
		defer w.turn("script")()
		w.script(w)
		w.calmDown(true)
		return
	}
	calendar := w.stream("calendar")
	meanPause := float64(day) / float64(w.scenario.orders*(1+w.storm))
	last := time.Duration(w.days * float64(day))
	var due, nextWeek time.Duration // since the shop has opened
	nextCalm := day + upTo(calendar, 4*day)
	for round := 0; due < last; round++ {
		end := w.turn("round ", round)
		if due >= nextWeek {
			w.drawWeights()
			nextWeek += 7 * day
		}
		if due > nextCalm && time.Now().After(w.noMendTill) && !w.box.impaired() {
			w.calmDown(false)
			nextCalm = due + day + w.upTo(4*day)
		}
		due += time.Duration(calendar.ExpFloat64() * meanPause)
		w.awaitRound(w.began.Add(due))
		w.live(ordinary)
		if w.recovery {
			w.maybeRecover()
		}
		end()
	}
	w.pass(max(0, time.Until(w.began.Add(last))))
	w.calmDown(true)
}

// awaitRound lets time pass until a round is due. Much happens in a short outage, and less afterwards.
func (w *walk) awaitRound(due time.Time) {
	defer w.turn("pause")()
	least, inOutage := w.upTo(time.Minute), w.upTo(5*time.Minute)
	pause := max(time.Until(due), least)
	short := time.Now().After(w.noMendTill) && time.Until(w.box.darkTill) < 2*time.Hour // none ends while the power is off
	if (w.down || w.warehouse.closed) && short {
		pause = min(pause, inOutage)
	}
	w.pass(pause)
}

// live takes a step, and perhaps more while the program is still busy with it. Then it judges what has followed.
func (w *walk) live(when occasion) {
	defer w.turn("live")()
	staffAway, queue := w.chance(80), w.chance(15)
	if slices.ContainsFunc(tillSteps, w.wantsOften) {
		queue = w.chance(50)
	}
	queue = queue || w.staffed
	if w.stirred || w.rough {
		w.settle()
	}
	switch {
	case w.box.dark(), w.box.impaired() && staffAway:
		when |= outside
	case w.box.impaired():
		when |= hurried
		w.glance()
	}
	w.step(0, when)
	for n := 1; w.chance(25) && !w.box.impaired(); n++ {
		w.mail()
		w.pass(w.upTo(oneOf(w, 300*time.Millisecond, time.Second, 20*time.Second)))
		if !w.box.impaired() {
			w.glance()
			w.counts.add("a step in a hurry")
			w.step(n, when|hurried)
		}
	}
	if when&outside == 0 && (queue || when&inGap != 0) {
		w.mail()
		w.serve(when)
	}
	w.settle()
}

// step is the nth of its round. It takes one of the steps that fit an occasion and are possible now.
func (w *walk) step(n int, when occasion) {
	defer w.turn("step ", n)()
	name := w.turnName
	for try := 0; try < 20; try++ {
		s := selling
		if try > 0 || w.dice.IntN(1+w.storm) > 0 {
			s = w.draw(steps, func(i int) int { return w.weights[i] })
		}
		if s.fits&when == when && w.take(s, try) {
			fmt.Fprintln(w.history, "step", name, s.name)
			w.n++
			return
		}
	}
}

// take tries a step with dice of its own, and reports whether it was possible.
func (w *walk) take(s step, try int) bool {
	defer w.turn("try ", try)()
	taken := s.take(w)
	w.noteMugCost()
	if taken {
		w.counts.add(s.name)
	}
	return taken
}

// draw chooses a step by weight.
func (w *walk) draw(among []step, weight func(i int) int) step {
	total := 0
	for i := range among {
		total += weight(i)
	}
	for i, at := 0, w.dice.IntN(total); ; i++ {
		if at -= weight(i); at < 0 {
			return among[i]
		}
	}
}

// overdue reports whether something has not happened in the first two months. It is then made likely.
func (w *walk) overdue(name string) bool {
	return w.counts.Of[name] == 0 && time.Since(w.began) > 60*day
}

// drawWeights leaves some steps out for a week and makes others frequent, so that rare steps meet.
func (w *walk) drawWeights() {
	defer w.turn("week")()
	w.weights = make([]int, len(steps))
	for i, s := range steps {
		w.weights[i] = s.weight * oneOf(w, 0, 1, 1, 1, 1, 3)
		if w.wantsOften(s) {
			w.weights[i] = max(s.weight, 200)
		} else if s.weight >= 100 {
			w.weights[i] = s.weight
		} else if w.overdue(s.name) {
			w.weights[i] = 500
		}
	}
}

func (w *walk) wantsOften(s step) bool {
	return w.often != "" && regexp.MustCompile(w.often).MatchString(s.name)
}

// pass lets time go by. A box that has gone off is started when it can be.
func (w *walk) pass(d time.Duration) { w.box.wait(d + upTo(w.jitter, time.Millisecond)) }

// settle lets the program and the post come to rest, and judges the orders that have changed.
func (w *walk) settle() {
	for w.mail(); w.rest() && w.mail(); {
	}
	for _, o := range w.orders {
		if (o.changed || (!o.arrived && o.acknowledged && o.judged())) && !w.box.impaired() && !w.rough {
			w.look(o)
			w.judge(o)
		}
	}
	if len(w.broken) > 0 && !w.goOn {
		panic(halt{})
	}
	w.judgeShelves()
}

// giveUpRun ends the run with a fault that is about no single order.
func (w *walk) giveUpRun(r rule, format string, args ...any) {
	w.breaks(r, format, args...)
	panic(halt{})
}

func (w *walk) must(a answer) {
	if !a.taken() {
		w.giveUpRun(refusesWork, "%v", a)
	}
}

// tell adds a line to an order's story.
func (w *walk) tell(o *order, format string, args ...any) {
	line := stamp()[:18] + "  " + fmt.Sprintf(format, args...)
	if w.down {
		line += " (in an outage)"
	}
	if paused := slices.Sorted(maps.Keys(w.paused)); len(paused) > 0 {
		line += fmt.Sprintf(" (paused: %s)", strings.Join(paused, ", "))
	}
	if w.box.skew != 0 {
		line += fmt.Sprintf(" (the clock is off by %v)", w.box.skew)
		o.misdated, o.eventful = true, true
	}
	o.adrift = o.adrift || !w.box.trustedSince(time.Now())
	o.story, o.changed, o.touched = append(o.story, line), true, w.n
	fmt.Fprintln(w.history, "story", o.id, line)
}

// tellRecent tells the orders of the last steps, and those with work on the rail.
func (w *walk) tellRecent(what string) {
	for _, o := range w.orders {
		if touched := o.touched; touched > w.n-4 || slices.ContainsFunc(o.tickets, ticket.onRail) {
			w.tell(o, "%s", what)
			o.touched = touched
		}
	}
}

func (w *walk) newID(prefix string) string {
	w.ids++
	return fmt.Sprint(prefix, w.ids)
}

func those[T any](all []T, fits func(T) bool) (some []T) {
	for _, one := range all {
		if fits(one) {
			some = append(some, one)
		}
	}
	return some
}

// order chooses among the newest orders that fit, so that much happens to each. The staff know one that is to be held
// from their shop, and any other only once the program shows it.
func (w *walk) order(fits func(*order) bool) *order {
	found := those(w.orders, func(o *order) bool {
		return o.judged() && (o.arrived || o.standing == held) && !o.uncollected() && fits(o)
	})
	return oneOf(w, found[max(0, len(found)-3):]...)
}

// ticket chooses a ticket of such an order.
func (w *walk) ticket(fits func(*order, ticket) bool) (*order, ticket) {
	fitting := func(o *order) []ticket { return those(o.tickets, func(t ticket) bool { return fits(o, t) }) }
	o := w.order(func(o *order) bool { return len(fitting(o)) > 0 })
	if o == nil {
		return nil, ticket{}
	}
	return o, oneOf(w, fitting(o)...)
}
