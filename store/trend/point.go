package trend

import (
	"math"
	"strconv"
	"strings"
	"time"

	"comanda/store/outbox"
)

// The histogram's buckets grow by a factor, from a microsecond to some years. A quantile is off by less than 5 %.
const (
	bucketsPerDoubling = 8
	lastBucket         = 48 * bucketsPerDoubling
)

// Point has the counts and durations of a span of time.
type Point struct {
	Counts [outbox.SampleKinds]int64

	first   int // the index of buckets[0]
	buckets []int64
}

// Total counts all kinds.
func (p Point) Total() (n int64) {
	for _, count := range p.Counts {
		n += count
	}
	return n
}

// Quantile is the duration that a share of the samples has not exceeded, such as 0.95. It is 0 without samples.
func (p Point) Quantile(share float64) time.Duration {
	rank := int64(math.Ceil(share * float64(p.Total())))
	for i, n := range p.buckets {
		rank -= n
		if n > 0 && rank <= 0 {
			return time.Duration(math.Exp2(float64(p.first+i)/bucketsPerDoubling) * float64(time.Microsecond))
		}
	}
	return 0
}

// Add merges another point into p.
func (p *Point) Add(other Point) {
	for kind, n := range other.Counts {
		p.Counts[kind] += n
	}
	for i, n := range other.buckets {
		p.addToBucket(other.first+i, n)
	}
}

func (p *Point) addSample(s outbox.Sample) {
	p.Counts[s.Kind]++
	p.addToBucket(int(math.Round(bucketsPerDoubling*math.Log2(float64(max(1, s.Took.Microseconds()))))), 1)
}

func (p *Point) addToBucket(index int, n int64) {
	index = min(max(index, 0), lastBucket)
	if len(p.buckets) == 0 {
		p.first = index
	}
	if index < p.first {
		p.buckets = append(make([]int64, p.first-index), p.buckets...)
		p.first = index
	}
	for len(p.buckets) <= index-p.first {
		p.buckets = append(p.buckets, 0)
	}
	p.buckets[index-p.first] += n
}

// encode returns the columns counts and histogram.
func (p Point) encode() (counts, histogram string) {
	return joinNumbers(p.Counts[:]), strconv.Itoa(p.first) + " " + joinNumbers(p.buckets)
}

// joinNumbers writes a 0 as nothing.
func joinNumbers(all []int64) string {
	var text []byte
	for _, n := range all {
		if n != 0 {
			text = strconv.AppendInt(text, n, 10)
		}
		text = append(text, ' ')
	}
	return strings.TrimRight(string(text), " ")
}

func splitNumbers(text string) []int64 {
	all := make([]int64, 0, strings.Count(text, " ")+1)
	for field := range strings.SplitSeq(text, " ") {
		var n int
		if field != "" {
			n, _ = strconv.Atoi(field) // a damaged one counts as 0
		}
		all = append(all, int64(max(n, 0)))
	}
	return all
}

func decodePoint(counts, histogram string) (p Point) {
	copy(p.Counts[:], splitNumbers(counts))
	numbers := splitNumbers(histogram)
	p.first = int(numbers[0])
	p.buckets = numbers[1:]
	return p
}
