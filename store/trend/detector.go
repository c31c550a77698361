package trend

import "math"

// A spike is a share of bad outcomes that is clearly above the usual one. Outcomes are kept in slices, which close by count and
// by time, so the same rule serves ten runs a day and ten thousand a minute.
const (
	sliceOutcomes = 10
	sliceMS       = 10_000
	warmUp        = 200 // outcomes, until which slices close by count alone
	keptSlices    = 60
	recentSlices  = 20 // the most that are compared with those before them

	leastRise = 0.10
	// leastG is the statistic of a G-test that a steady share exceeds about once in 10^7 comparisons.
	leastG = 27
	// allBad outcomes with hardly a good one are a spike, although nothing has risen.
	allBad = 20
	// A share that has lasted for newNormalMS is the usual one, unless hardly anything succeeds.
	newNormalMS = 24 * 60 * minuteMS
	neverNormal = 0.9
)

// tally counts outcomes from a time on, in Unix milliseconds.
type tally struct {
	At  int64 `json:"at"`
	All int64 `json:"all"`
	Bad int64 `json:"bad"`
}

func (t tally) share() float64 { return float64(t.Bad) / float64(max(t.All, 1)) }

func sumOf(slices []tally) (sum tally) {
	for i, s := range slices {
		if i == 0 {
			sum.At = s.At
		}
		sum.All += s.All
		sum.Bad += s.Bad
	}
	return sum
}

// logLikelihood is that of the outcomes under their own share.
func (t tally) logLikelihood() (sum float64) {
	for _, n := range []int64{t.Bad, t.All - t.Bad} {
		if n > 0 {
			sum += float64(n) * math.Log(float64(n)/float64(t.All))
		}
	}
	return sum
}

type detector struct {
	Slices    []tally `json:"slices"` // oldest first; during a spike, only those since its onset
	Spike     *tally  `json:"spike"`  // all outcomes since the onset, or nil
	Usual     tally   `json:"usual"`  // those before the onset
	Peak      float64 `json:"peak"`   // a lower bound of the share at the onset
	LastBadAt int64   `json:"last_bad_at"`
}

func (d *detector) add(at int64, isBad bool) {
	if d.needsSlice(at) {
		d.judge()
		d.Slices = append(d.Slices[max(0, len(d.Slices)+1-keptSlices):], tally{At: at})
	}
	var bad int64
	if isBad {
		bad = 1
		d.LastBadAt = at
	}
	for _, t := range []*tally{&d.Slices[len(d.Slices)-1], d.Spike} {
		if t != nil {
			t.All++
			t.Bad += bad
		}
	}
}

func (d *detector) needsSlice(at int64) bool {
	if len(d.Slices) == 0 {
		return true
	}
	open := d.Slices[len(d.Slices)-1]
	isOld := max(at-open.At, open.At-at) >= sliceMS // the clock may have jumped back
	isWarmingUp := len(d.Slices) < warmUp/sliceOutcomes
	return open.All >= sliceOutcomes && (isOld || isWarmingUp)
}

func (d *detector) judge() {
	if d.Spike == nil {
		d.findOnset()
	} else {
		d.findEnd()
	}
}

// findOnset looks for the slice that divides the outcomes best.
func (d *detector) findOnset() {
	whole := sumOf(d.Slices)
	onset, best := -1, float64(leastG)
	if whole.Bad >= allBad && whole.share() >= neverNormal {
		onset = 0
	}
	for i := max(1, len(d.Slices)-recentSlices); i < len(d.Slices); i++ {
		before, since := sumOf(d.Slices[:i]), sumOf(d.Slices[i:])
		g := 2 * (before.logLikelihood() + since.logLikelihood() - whole.logLikelihood())
		hasRisen := since.Bad >= sliceOutcomes && since.share() >= before.share()+leastRise
		if hasRisen && g > best {
			onset, best = i, g
		}
	}
	if onset < 0 {
		return
	}
	d.Usual = sumOf(d.Slices[:onset])
	d.Slices = d.Slices[onset:]
	d.Spike = new(sumOf(d.Slices))
	// A few outcomes stand out only if chance has exaggerated them. Taken at face value, the true share would look like a recovery.
	share := d.Spike.share()
	standardError := math.Sqrt(share * (1 - share) / float64(d.Spike.All))
	d.Peak = max(share-2*standardError, d.Usual.share()+leastRise)
}

// findEnd wants more outcomes after a smaller rise, so that a lucky streak does not end the warning.
func (d *detector) findEnd() {
	rise := d.Peak - d.Usual.share()
	from := len(d.Slices) - 1
	for from > 0 && float64(sumOf(d.Slices[from:]).All)*rise*rise < sliceOutcomes {
		from--
	}
	recent := sumOf(d.Slices[max(from, 0):])
	hasRecovered := recent.share() <= d.Usual.share()+rise/3
	isNewNormal := d.LastBadAt-d.Spike.At > newNormalMS && recent.share() < neverNormal
	switch {
	case hasRecovered:
		d.Slices = []tally{d.Usual, recent}
		d.Spike = nil
	case isNewNormal:
		d.Slices = []tally{recent}
		d.Spike = nil
	}
}
