//go:build integration

package simulation

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// counts say how often each thing has happened, in one run or in several. The world's lock guards them.
type counts struct {
	Seeds int
	Days  float64
	CPU   float64 // seconds
	Of    map[string]int
	Waits []time.Duration // of an application's healthy tickets
	Lost  []time.Duration // of the till's trade, by each accident
}

func (c *counts) add(name string) { c.Of[name]++ }

func (c *counts) merge(more counts) {
	c.Seeds, c.Days, c.CPU = c.Seeds+more.Seeds, c.Days+more.Days, c.CPU+more.CPU
	c.Waits = append(c.Waits, more.Waits...)
	c.Lost = append(c.Lost, more.Lost...)
	for name, n := range more.Of {
		c.Of[name] += n
	}
}

// group is a part of the printed counts.
type group struct {
	title string
	names []string
}

func named[T ~string](prefix string, all ...T) (names []string) {
	for _, one := range all {
		names = append(names, prefix+string(one))
	}
	return names
}

// toReach is what a run of a year must have met.
func toReach() []group {
	taken := []string{selling.name, "a step in a hurry"}
	for _, s := range slices.Concat(steps, tillSteps) {
		taken = append(taken, s.name)
	}
	return []group{
		{"steps", taken},
		{"faults", slices.Concat(named("send: ", allPlans...), named("mishap: ", allMishaps...), []string{"mishap: " + string(strays), "the vendors are down", "the internet is gone",
			"the warehouse is closed", "an outage of days", "webhook lost", "webhook refused", "a process is killed", "the power is cut"})},
		{"acts", named("act: ", "give back", "undo", "yes", "no", "seen", "paid", "note", "rest", "give_up", "cancel", "strike", "part", "join",
			"retry", "resolve", "settle", "discard", "fail")},
		{"tickets", named("ticket ", "pending", "processing", "done", "dead", "review", "discarded")},
	}
}

// unreached is empty for less than a year.
func (c *counts) unreached() (names []string) {
	for _, g := range toReach() {
		names = append(names, those(g.names, func(name string) bool { return c.Days >= 365 && c.Of[name] == 0 })...)
	}
	return names
}

func (c *counts) withPrefix(title, prefix string) group {
	return group{title, those(slices.Sorted(maps.Keys(c.Of)), func(name string) bool { return strings.HasPrefix(name, prefix) })}
}

func (c *counts) String() string {
	var text strings.Builder
	rest := maps.Clone(c.Of)
	groups := append(toReach(), group{"at the counter", named("", allScenes...)}, group{"with --staff", named("", staffScenes...)},
		c.withPrefix("questions that were needed", neededPrefix),
		group{"pardons", named("", allPardons...)}, group{"broken rules", named("", allRules...)})
	for _, figure := range refundFigures {
		maps.DeleteFunc(rest, func(name string, _ int) bool { return strings.HasPrefix(name, figure.prefix) })
	}
	for _, g := range groups {
		for _, name := range g.names {
			delete(rest, name)
		}
	}
	for _, g := range append([]group{{"also seen", slices.Sorted(maps.Keys(rest))}}, groups...) {
		fmt.Fprintf(&text, "%s:\n", g.title)
		for _, name := range g.names {
			fmt.Fprintf(&text, "%9d  %s\n", c.Of[name], name)
		}
	}
	text.WriteString(c.perRefund() + c.measures() + c.transitions() + c.minutesLost())
	faults := c.Of["a process is killed"] + c.Of["the power is cut"] + c.Of["an outage begins"] + c.Of["the disk fills up"] + c.Of["the clock steps"]
	for _, name := range named("mishap: ", allMishaps...) {
		faults += c.Of[name]
	}
	fmt.Fprintf(&text, "seeds %d, days %.1f, orders %d, faults %d, power cuts %d, CPU seconds %.0f\n", c.Seeds, c.Days, c.Of["order"], faults, c.Of["the power is cut"], c.CPU)
	return text.String()
}
