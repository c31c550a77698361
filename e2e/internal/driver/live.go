package driver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/relay"
	"comanda/store/wake"
)

// A live driver is that of `comanda dev`. Its clock runs, and its program has a relay of its own. The driver's passes only hurry
// that relay, so a drain ends once it has seen that neither has work.

// OpenLive returns a driver whose program is yet to make the database in dir. Set its Pass.
func OpenLive(dir string) (*Driver, error) {
	c := newClock(time.Time{})
	c.runsSince = time.Now()
	return open(dir, c)
}

// marks change with each ticket that is added or tried.
const (
	sqlMarks  = `SELECT (SELECT coalesce(max(id), 0) FROM outbox) + (SELECT coalesce(max(id), 0) FROM attempts)`
	sqlIsBusy = `SELECT EXISTS (SELECT 1 FROM outbox WHERE status = 'processing') OR EXISTS (SELECT 1 FROM runs WHERE due = 1)
	OR EXISTS (SELECT 1 FROM deliveries WHERE state = 'waiting' AND tries = 0)`
)

type activity struct {
	marks  int64
	isBusy bool
}

func (d *Driver) activity() (a activity, err error) {
	err = errors.Join(d.scan(&a.isBusy, sqlIsBusy), d.scan(&a.marks, sqlMarks))
	return a, err
}

// awaitRest needs one empty pass with nothing in flight before it or after it. That pass has read the application's table after the
// last response, so it has seen the rows of every callback.
func (d *Driver) awaitRest(ctx context.Context) error {
	const pause = 2 * time.Millisecond
	for {
		before, err := d.activity()
		if err != nil {
			return fmt.Errorf("look for open work: %w", err)
		}
		tally, err := d.Pass(ctx)
		if errors.Is(err, relay.ErrPaused) {
			d.atRest, err = d.activity()
			return err
		}
		if err != nil {
			return err
		}
		if tally != (relay.Tally{}) {
			continue
		}
		after, err := d.activity()
		if err != nil {
			return fmt.Errorf("look for open work: %w", err)
		}
		if !before.isBusy && after == before {
			d.atRest = after
			return nil
		}
		if err := wake.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// hasStirred reports whether a live relay has begun work since the last drain. The next drain reports an error of the read.
func (d *Driver) hasStirred() bool {
	if d.Pass == nil {
		return false
	}
	now, err := d.activity()
	return err != nil || now != d.atRest
}

const sqlInFlight = `SELECT coalesce(group_concat(DISTINCT effect_type), '') FROM outbox WHERE status = 'processing'`

// InFlight names the effects whose tickets a relay has now, with commas between them.
func (d *Driver) InFlight() (effects string, err error) {
	err = d.scan(&effects, sqlInFlight)
	return effects, err
}

// BusiestSchedule names the periodic ticket with the most slots within some time, if all together have more than mostSlots.
func (d *Driver) BusiestSchedule(ctx context.Context, within time.Duration, mostSlots int) (name string, err error) {
	schedules, err := d.schedules(ctx)
	if err != nil {
		return "", err
	}
	now := d.Now()
	var sum, most int
	for _, s := range schedules {
		count := 0
		for slot := now; count <= mostSlots; count++ {
			slot, err = s.NextSlot(slot)
			if err != nil {
				return "", fmt.Errorf("read the schedule of %s: %w", s.Name, err)
			}
			if slot.IsZero() || slot.After(now.Add(within)) {
				break
			}
		}
		if sum += count; count > most {
			name, most = s.Name, count
		}
	}
	if sum <= mostSlots {
		return "", nil
	}
	return name, nil
}
