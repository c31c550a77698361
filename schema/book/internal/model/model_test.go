package model

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"testing"
)

var (
	histories  = flag.Uint64("histories", 20_000, "how many histories are played")
	firstSeed  = flag.Uint64("first", 1, "the seed of the first history")
	showCounts = flag.Bool("counts", false, "print the broken rules, the questions and the wrong sums, by kind")
	showEach   = flag.Bool("each", false, "print the shortest story of each history that breaks a rule, as it is found")
	showStory  = flag.Bool("tell", false, "print the story of each history")
)

// triesToShrink is how many of the histories that break one rule are shrunk. The shortest result is told.
const triesToShrink = 8

// failure is the histories that have broken one rule.
type failure struct {
	times    int
	seed     uint64
	shortest history
}

// In no history does the book break a rule.
func TestBookKeepsItsRules(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(800)) // the heap is tiny, and would be collected all the time
	played := world{counts: &counts{by: map[count]int{}}}
	var replayed world
	failures := map[rule]*failure{}
	for seed := *firstSeed; seed-*firstSeed < *histories; seed++ {
		h := played.playSeed(seed)
		if *showStory {
			fmt.Printf("seed %d\n%s\n", seed, replayed.storyOf(h))
		}
		if played.broken == nil {
			continue
		}
		r := played.broken.rule
		if *showEach {
			fmt.Printf("seed %d: %s\n%s\n", seed, r, replayed.storyOf(replayed.shrink(h, r)))
		}
		if failures[r] == nil {
			failures[r] = &failure{}
		}
		failures[r].add(&replayed, r, seed, h)
	}
	for _, r := range rules {
		if f := failures[r]; f != nil {
			played.counts.by[count{"broken", string(r)}] = f.times
			t.Errorf("broken %d times: %s\nseed %d, shrunk to %d steps:\n%s", f.times, r, f.seed, len(f.shortest.steps), replayed.storyOf(f.shortest))
		}
	}
	if *showCounts {
		played.counts.print()
	}
}

func (f *failure) add(w *world, r rule, seed uint64, h history) {
	f.times++
	if f.times > triesToShrink || (*showEach && f.times > 1) {
		return
	}
	short := w.shrink(h, r)
	if f.times == 1 || len(short.steps) < len(f.shortest.steps) {
		f.seed, f.shortest = seed, short
	}
}

// print writes one line a kind, with tabs between its fields.
func (c *counts) print() {
	kinds := slices.SortedFunc(maps.Keys(c.by), func(a, b count) int {
		return cmp.Or(cmp.Compare(a.heading, b.heading), cmp.Compare(a.kind, b.kind))
	})
	for _, k := range kinds {
		fmt.Printf("count\t%s\t%s\t%d\n", k.heading, k.kind, c.by[k])
	}
}
