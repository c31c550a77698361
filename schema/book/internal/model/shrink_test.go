package model

import (
	"fmt"
	"slices"
	"strings"
)

// shrink returns the shortest and plainest history that it can find which still breaks a rule.
func (w *world) shrink(h history, r rule) history {
	for {
		i := slices.IndexFunc(simpler(h), func(other history) bool {
			w.play(other)
			return w.broken != nil && w.broken.rule == r
		})
		if i < 0 {
			return h
		}
		h = simpler(h)[i]
	}
}

// simpler lists the histories that are one change plainer, the greatest changes first.
func simpler(h history) (all []history) {
	for i := range h.steps {
		shorter := slices.Delete(slices.Clone(h.steps), i, i+1)
		all = append(all, history{h.setup, shorter})
		for j := i; j < len(shorter); j++ {
			all = append(all, history{h.setup, slices.Delete(slices.Clone(shorter), j, j+1)})
			// Without that step a later one has less to choose from, and needs another number for the same choice.
			all = append(all, withPlainerStep(history{h.setup, shorter}, j)...)
		}
	}
	for _, s := range plainerSetups(h.setup) {
		all = append(all, history{s, h.steps})
	}
	for i := range h.steps {
		all = append(all, withPlainerStep(h, i)...)
	}
	return all
}

func withPlainerStep(h history, i int) (all []history) {
	add := func(change func(*step)) {
		steps := slices.Clone(h.steps)
		change(&steps[i])
		if steps[i] != h.steps[i] {
			all = append(all, history{h.setup, steps})
		}
	}
	for n := range h.steps[i].which {
		add(func(s *step) { s.which = n })
	}
	for n := range h.steps[i].how {
		add(func(s *step) { s.how = n })
	}
	add(func(s *step) { s.pause = 0 })
	add(func(s *step) { s.late = false })
	add(func(s *step) { s.recorded = false })
	return all
}

func plainerSetups(s setup) (all []setup) {
	for _, change := range []func(*setup){
		func(s *setup) { s.total = 1500 },
		func(s *setup) { s.refused = false },
		func(s *setup) { s.keyless = false },
		func(s *setup) { s.throughShop = false },
		func(s *setup) { s.pends = false },
		func(s *setup) { s.noWebhooks = false },
		func(s *setup) { s.lists = false },
		func(s *setup) { s.undated = false },
		func(s *setup) { s.plugIn = copiesNameless },
		func(s *setup) { s.sums = false },
		func(s *setup) { s.readable = false },
		func(s *setup) { s.dates = rightDates },
		func(s *setup) { s.byLine = false },
		func(s *setup) { s.boxOff = 0 },
		func(s *setup) { s.gatewayOff = 0 },
		func(s *setup) { s.shopHeader = ownHeader },
		func(s *setup) { s.gatewayHeader = ownHeader },
	} {
		plainer := s
		change(&plainer)
		if plainer != s {
			all = append(all, plainer)
		}
	}
	return all
}

// storyOf tells a history in plain words, up to the rule that it breaks.
func (w *world) storyOf(h history) string {
	w.telling = true
	w.play(h)
	w.telling = false
	lines := append([]string{h.setup.String()}, w.story...)
	if w.broken != nil {
		lines = append(lines, "But: "+w.broken.how)
	}
	return "\t" + strings.Join(lines, "\n\t")
}

func (s setup) String() string {
	text := fmt.Sprintf("An order of %d is paid.", s.total)
	add := func(is bool, sentence string) {
		if is {
			text += " " + sentence
		}
	}
	add(s.throughShop, "We have the shop make our refunds.")
	add(s.keyless, "The gateway echoes no key.")
	add(s.pends, "Its refunds are pending at first.")
	add(s.noWebhooks, "The gateway sends no webhooks.")
	add(s.undated, "The gateway gives no dates.")
	add(s.plugIn == copiesNothing, "The source is set to copy nothing.")
	add(s.dates == noDates, "The shop's records have no dates.")
	add(s.shopOff() != 0, fmt.Sprintf("The shop's clock is off by %d s.", s.shopOff()/second))
	add(s.gatewayOff != 0, fmt.Sprintf("The gateway's clock is off by %d s.", s.gatewayOff/second))
	add(s.boxOff != 0, fmt.Sprintf("comanda's clock is off by %d s.", s.boxOff/second))
	headers := [...]string{noHeader: "missing.", headerAhead: "a day ahead.", headerBehind: "a day behind."}
	add(s.shopHeader != ownHeader, "The shop's Date header is "+headers[s.shopHeader])
	add(s.gatewayHeader != ownHeader, "The gateway's Date header is "+headers[s.gatewayHeader])
	return text
}
