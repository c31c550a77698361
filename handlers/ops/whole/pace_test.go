package whole

import (
	"math/rand/v2"
	"testing"
	"time"
)

// paced follows a pace second by second. It returns when each backup began, and the longest time for which trade was on no
// finished backup.
func paced(bytes int64, took, length time.Duration, happens func(time.Duration) (sale, closing bool)) (backups []time.Duration, lost time.Duration) {
	var p pace
	var traded, closed bool
	var unsavedSince, busyUntil time.Duration
	for now := time.Duration(0); now < length; now += time.Second {
		sale, closing := happens(now)
		if (sale || closing) && !traded {
			traded, unsavedSince = true, now
		}
		closed = closed || closing
		if at := monday.Add(now); traded && now >= busyUntil && !at.Before(p.dueAt(closed)) {
			p, busyUntil = p.after(at, took, bytes, false), now+took
			backups, lost = append(backups, now), max(lost, busyUntil-unsavedSince)
			traded, closed = false, false
		}
	}
	return backups, lost
}

func TestASlowStickCostsNoMoreTrade(t *testing.T) {
	for _, took := range []time.Duration{time.Second, time.Minute, 4 * time.Minute} {
		backups, lost := paced(largeFile, took, day, func(time.Duration) (bool, bool) { return true, false })
		if lost > MostLost {
			t.Errorf("%d backups of %v each may lose %v", len(backups), took, lost)
		}
	}
}

func TestALargeFileSparesTheStick(t *testing.T) {
	for _, bytes := range []int64{largeFile + 1, 130e6, 500e6, 1e9, 3.3e9, 4.9e9, 6e9} {
		for _, closings := range []int{1, 3600, 100_000} { // one second in so many has one
			rng := rand.New(rand.NewPCG(1, 2))
			backups, lost := paced(bytes, time.Minute, 4*day, func(time.Duration) (bool, bool) { return true, rng.IntN(closings) == 0 })
			if most := int(bytesOfDay / bytes); len(backups) < 4 || lost > 2*interval(bytes)+time.Minute {
				t.Errorf("%d bytes: %d backups of %d a day, which may lose %v", bytes, len(backups), most, lost)
			}
			for first, i := 0, 0; i < len(backups); i++ {
				for backups[i]-backups[first] >= day {
					first++
				}
				if n := int64(i - first + 1); n*bytes > bytesOfDay {
					t.Fatalf("%d bytes: %d backups in the day before %v", bytes, n, backups[i])
				}
			}
		}
	}
}

// The shop sells 300 times from 8:00 to 20:00, and then closes its drawer.
func TestBytesOfADay(t *testing.T) {
	const opens, closes, sales = 8 * time.Hour, 20 * time.Hour, 300
	for _, bytes := range []int64{5e6, 50e6, 500e6} {
		took := time.Duration(bytes) * time.Second / 5e6 // a slow stick
		backups, lost := paced(bytes, took, day, func(now time.Duration) (bool, bool) {
			return now >= opens && now < closes && now%((closes-opens)/sales) == 0, now == closes
		})
		t.Logf("a file of %d MB: every %v, %d backups, %d MB a day; a dead disk costs at most %v", bytes/1e6, interval(bytes), len(backups), int64(len(backups))*bytes/1e6, lost)
		if last := backups[len(backups)-1]; last < closes || last > closes+took {
			t.Errorf("the closing's backup began at %v", last)
		}
	}
}
