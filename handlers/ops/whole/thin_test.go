package whole

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"comanda/store/lab/testrun"
)

// paperStick is a series without files.
type paperStick struct {
	series
	last string
}

func (s *paperStick) add(kind string, at time.Time) {
	var f Facts
	f.MadeAt, f.Bytes = at, 1
	next := s.plan(f, kind, s.last, time.UTC)
	gone := s.surplusAfter(next)
	s.all = append(slices.DeleteFunc(s.all, func(b onStick) bool { return slices.Contains(gone, b) }), next)
	s.last = next.name
}

func (s *paperStick) times() (all []time.Time) {
	for _, b := range s.all {
		all = append(all, b.madeAt)
	}
	return all
}

var monday = time.Date(2027, time.March, 1, 0, 0, 0, 0, time.UTC)

// tradingTimes are those of the backups of a shop with holidays, short days and long ones.
func tradingTimes(rng *rand.Rand, days int) (all []time.Time) {
	for d := 0; d < days; d++ {
		if rng.IntN(40) == 0 {
			d += rng.IntN(21)
		}
		at := monday.AddDate(0, 0, d).Add(time.Duration(6+rng.IntN(4)) * time.Hour)
		for range 1 + rng.IntN(12) {
			at = at.Add(time.Duration(1+rng.IntN(60)) * time.Minute)
			all = append(all, at)
		}
	}
	return all
}

func TestThinning(t *testing.T) {
	for seed := range uint64(testrun.Size(2, 12)) {
		rng := rand.New(rand.NewPCG(seed, 0))
		times, keep := tradingTimes(rng, 260), 1+rng.IntN(10)
		s := paperStick{series: series{keep: keep}}
		var dayEnds []time.Time
		for i, at := range times {
			if i > 0 && times[i-1].YearDay() == at.YearDay() {
				dayEnds = dayEnds[:len(dayEnds)-1]
			}
			dayEnds = append(dayEnds, at)
			s.add(scheduled, at)
			left := s.times()
			for _, want := range slices.Concat(times[max(0, i+1-newestKept):i+1], dayEnds[max(0, len(dayEnds)-keep):]) {
				if !slices.Contains(left, want) {
					t.Fatalf("seed %d: at %v the backup of %v is gone", seed, at, want)
				}
			}
			if len(left) > newestKept+hoursKept+keep+monthsKept {
				t.Fatalf("seed %d: %d backups stay", seed, len(left))
			}
			if reach := at.Sub(left[0]); reach < min(at.Sub(times[0])-31*day, 120*day) {
				t.Fatalf("seed %d: at %v the oldest backup is of %v", seed, at, left[0])
			}
		}
	}
}

// Whenever and however often the clock jumps by a year, the same backups stay as if a minute had passed.
func TestAClockThatJumpsThinsNothing(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	for seed := range uint64(12) {
		rng := rand.New(rand.NewPCG(seed, 1))
		right, wrong := paperStick{series: series{keep: 7}}, paperStick{series: series{keep: 7}}
		var off time.Duration
		for i, at := range tradingTimes(rng, 200) {
			right.add(scheduled, at)
			wrong.add(scheduled, at.Add(off))
			if i%50 == 49 {
				off += time.Duration(2*rng.IntN(2)-1) * 365 * day
				right.add(scheduled, at.Add(time.Minute))
				wrong.add(scheduled, at.Add(time.Minute+off))
			}
			if !slices.EqualFunc(right.all, wrong.all, func(a, b onStick) bool { return a.minute == b.minute }) {
				t.Fatalf("seed %d: a right clock keeps %v, and one that is off by %v keeps %v", seed, right.times(), off, wrong.times())
			}
		}
	}
}

// A box without a clock of its own starts each morning a month behind, and gets the time after its first sales.
func TestAClockThatIsSetRightThinsNothing(t *testing.T) {
	right, wrong := paperStick{series: series{keep: 7}}, paperStick{series: series{keep: 7}}
	for d := range 200 {
		opening := monday.AddDate(0, 0, d).Add(8 * time.Hour)
		var behind time.Duration
		if d >= 180 {
			behind = 30 * day
		}
		right.add(scheduled, opening)
		wrong.add(scheduled, opening.Add(-behind))
		right.add(scheduled, opening.Add(time.Hour))
		wrong.add(scheduled, opening.Add(time.Hour))
	}
	if oldest := right.times()[0]; wrong.times()[0].After(oldest) {
		t.Errorf("a right clock keeps the backup of %v, and the other keeps %v", oldest, wrong.times())
	}
}

func TestOtherKindsTakeNoPlace(t *testing.T) {
	s, at := paperStick{series: series{keep: 3}}, monday
	for range 10 {
		at = at.Add(day)
		s.add(scheduled, at)
	}
	sound := slices.Clone(s.all)
	for i := range 2000 {
		at = at.Add(3 * time.Hour)
		s.add([]string{flawed, asked}[i%2], at)
	}
	counts := map[string]int{}
	for _, b := range s.all {
		counts[b.kind]++
	}
	if !slices.Equal(s.all[:len(sound)], sound) || counts[asked] != 3 || counts[flawed] > newestKept+hoursKept+3+monthsKept {
		t.Errorf("of %d sound ones, the stick has %v", len(sound), counts)
	}
}

func TestARestoreSparesTheNewestBackup(t *testing.T) {
	s, at := paperStick{series: series{keep: 7}}, monday.Add(8*time.Hour)
	s.add(scheduled, at)
	beforeRestore := s.all[0]
	s.last = ""
	for range 40 {
		at = at.Add(MostLost)
		s.add(scheduled, at)
	}
	if s.all[0] != beforeRestore {
		t.Errorf("the stick has %v", s.times())
	}
}
