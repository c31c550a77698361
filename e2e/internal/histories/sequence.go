package histories

import (
	"fmt"
	"slices"
)

// Glimpse is what a follower sees in one snapshot: how far the sequence has come, and how many rows there are.
type Glimpse struct{ Reached, Rows int64 }

// Misnumbered wants numbers that are unique and exact in JavaScript, and that a follower who asks for those above the last
// misses none: each glimpse has seen exactly the rows up to the number that was reached.
func Misnumbered(numbers []int64, glimpses []Glimpse) (faults []string) {
	slices.Sort(numbers)
	for i, n := range numbers {
		if n <= 0 || n >= 1<<53 || (i > 0 && n == numbers[i-1]) {
			faults = append(faults, fmt.Sprintf("the number %d is out of range, or taken twice", n))
		}
	}
	for i, g := range glimpses {
		if upTo, _ := slices.BinarySearch(numbers, g.Reached+1); int64(upTo) != g.Rows {
			faults = append(faults, fmt.Sprintf("at the number %d a follower saw %d rows, and in the end there are %d up to it", g.Reached, g.Rows, upTo))
		}
		if i > 0 && g.Reached < glimpses[i-1].Reached {
			faults = append(faults, fmt.Sprintf("the sequence went back from %d to %d", glimpses[i-1].Reached, g.Reached))
		}
	}
	return faults
}
