package outbox

import (
	"math"
	"slices"
	"time"

	"comanda/store/db"
)

// No index has all attempts of a target, so RecentRequests reads those of all targets, from the newest back.
const (
	recentPage      = 100
	mostRecentPages = 100
)

// One page of attempts, by the primary key.
const sqlAttemptsBefore = `SELECT id, target, boot, boot_ms, begun_at, clock_synchronised FROM attempts WHERE id < $1 ORDER BY id DESC LIMIT $2`

type datedAttempt struct {
	stamp
	id     int64
	target string // "" if the row is a note, and no request
}

func scanDatedAttempt(scan func(...any) error, a *datedAttempt) error {
	return scan(&a.id, &a.target, &a.boot, &a.bootMS, &a.wall, &a.synchronised)
}

// RecentRequests returns the ages of a target's requests that began within a time: the newest first, and no more than most.
// In doubt it counts too many and too young, so that a rate which goes by it is kept.
func (tx *Tx) RecentRequests(target string, within time.Duration, most int) ([]time.Duration, error) {
	var ages []time.Duration
	var reached time.Duration // the age of the last request that was read, of any target
	before := int64(math.MaxInt64)
	for range mostRecentPages {
		page, err := db.Collect(tx.sql, sqlAttemptsBefore, []any{before, recentPage}, scanDatedAttempt)
		if err != nil {
			return nil, err
		}
		for _, a := range page {
			before = a.id
			if a.target == "" {
				continue
			}
			reached = time.Duration(min(tx.leastAge(a.stamp), within.Milliseconds()+1)) * time.Millisecond // centuries would overflow
			if a.target == target && reached < within {
				ages = append(ages, reached)
			}
		}
		isLastPage := len(page) < recentPage
		if isLastPage || reached >= within || len(ages) >= most {
			return youngest(ages, most), nil
		}
	}
	// The rows that were not read may all be this target's.
	unread := slices.Repeat([]time.Duration{reached}, most)
	return youngest(append(ages, unread...), most), nil
}

func youngest(ages []time.Duration, most int) []time.Duration {
	slices.Sort(ages)
	return ages[:min(len(ages), most)]
}

// leastAge is how many milliseconds have surely passed since a moment.
func (tx *Tx) leastAge(then stamp) int64 {
	age, proof := tx.ageOf(then)
	if proof == AgeProven {
		return age
	}
	boot, up := tx.boot()
	if boot == "" { // this machine has only its wall clock
		return max(0, tx.now-then.wall)
	}
	return up // the moment lies before this boot
}
