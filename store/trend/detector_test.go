package trend

import (
	"math/rand/v2"
	"testing"
)

// feed gives a detector outcomes at a pace, and counts the onsets.
type feed struct {
	detector
	dice        *rand.Rand
	at, everyMS int64
	onsets      int
}

func (f *feed) give(n int, badShare float64) (isSpike bool) {
	for i := range n {
		was := f.Spike != nil
		f.at += f.everyMS
		f.add(f.at, f.dice.Float64() < badShare)
		if i%10 == 9 {
			f.judge()
		}
		if f.Spike != nil && !was {
			f.onsets++
		}
	}
	return f.Spike != nil
}

func newFeed(everyMS int64) *feed {
	return &feed{dice: rand.New(rand.NewPCG(1, uint64(everyMS))), everyMS: everyMS}
}

func TestSteadyShareIsNoSpike(t *testing.T) {
	for _, everyMS := range []int64{10, 1000, 600_000} {
		for _, share := range []float64{0.01, 0.1, 0.3, 0.6} {
			f := newFeed(everyMS)
			f.give(20_000, share)
			if f.onsets > 0 {
				t.Errorf("a share of %v every %d ms has %d onsets", share, everyMS, f.onsets)
			}
		}
	}
}

func TestSpikeBeginsOnceAndEnds(t *testing.T) {
	for _, c := range []struct {
		everyMS      int64
		before, n    int
		usual, risen float64
	}{
		{1, 10, 20, 0, 1},
		{1, 0, 20, 0, 1},
		{1, 1, 20, 0, 1},
		{1000, 500, 20, 0.1, 1},
		{1000, 500, 200, 0.05, 0.3},
		{10, 50_000, 2000, 0.1, 0.3},
		{-1000, 500, 20, 0.1, 1},
	} {
		f := newFeed(c.everyMS)
		f.give(c.before, c.usual)
		begins := f.give(c.n, c.risen)
		lasts := f.give(5*c.n, c.risen)
		ends := !f.give(2*c.n, c.usual)
		if !begins || !lasts || !ends || f.onsets != 1 {
			t.Errorf("%+v: begins %t, lasts %t, ends %t, %d onsets", c, begins, lasts, ends, f.onsets)
		}
	}
}

func TestOnlyAModerateShareBecomesTheUsualOne(t *testing.T) {
	for share, want := range map[float64]bool{0.5: false, 1: true} {
		f := newFeed(minuteMS)
		f.give(500, 0.02)
		if f.give(2*24*60, share) != want || f.onsets != 1 {
			t.Errorf("after two days of %v: %+v, %d onsets", share, f.Spike, f.onsets)
		}
	}
}
