package prove

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/store/lab/crashdisk"
	"comanda/store/wake"
)

// diskFault is one way in which a disk fails.
type diskFault struct {
	name string
	op   crashdisk.Kind
	says crashdisk.Verdict
}

var diskFaults = []diskFault{
	{"a write fails", crashdisk.Write, crashdisk.Verdict{Code: crashdisk.WriteError}},
	{"a write finds no room", crashdisk.Write, crashdisk.Verdict{Code: crashdisk.Full}},
	{"a write is done by half", crashdisk.Write, crashdisk.Verdict{Code: crashdisk.WriteError, Short: true}},
	{"a sync fails", crashdisk.Sync, crashdisk.Verdict{Code: crashdisk.SyncError}},
	{"a read fails", crashdisk.Read, crashdisk.Verdict{Code: crashdisk.ReadError}},
}

// strike returns a fault that fails the nth operation of its kind, once or from then on.
func (f diskFault) strike(nth int, forGood bool) (fault crashdisk.Fault, struck func() bool) {
	n := 0
	return func(op crashdisk.Op) crashdisk.Verdict {
		if op.Kind != f.op {
			return crashdisk.Verdict{}
		}
		n++
		if n == nth || (forGood && n > nth) {
			return f.says
		}
		return crashdisk.Verdict{}
	}, func() bool { return n >= nth }
}

// breakDisk sends orders to a server whose disk fails at its first operation, its second, and so on, once or until it
// recovers. Each order must be answered with 200 or 503. After the recovery the same server must accept and carry out all of
// them. Failed reads during the start are not tried: the program reports them and exits.
func (l laboratory) breakDisk(ctx context.Context, howLong time.Duration) (once, forGood *faultCounts, err error) {
	once, forGood = &faultCounts{class: "faults.disk-once"}, &faultCounts{class: "faults.disk-for-good"}
	l.base, err = l.migratedFile(ctx)
	if err != nil {
		return once, forGood, err
	}
	deadline := time.Now().Add(howLong)
	for next, struck := 1, true; struck && time.Now().Before(deadline); next += 2 {
		var days []*faultyDay
		var all sync.WaitGroup
		for i := range 2 * len(diskFaults) {
			for _, t := range []*faultCounts{once, forGood} {
				day := &faultyDay{fault: diskFaults[i/2], nth: next + i%2, forGood: t == forGood, total: t}
				days = append(days, day)
				all.Go(func() { day.err = l.tryFault(ctx, day) }) // they mostly wait: for a relay that tries again in a second
			}
		}
		all.Wait()
		struck = false
		for _, day := range days {
			if day.err != nil {
				return once, forGood, fmt.Errorf("%s: %w", day, day.err)
			}
			day.total.add(&day.own)
			struck = struck || day.struck
		}
	}
	return once, forGood, nil
}

// migratedFile returns a closed database with a customer, for the days to copy. If twenty servers in one process each ran
// all migrations, they would starve each other's reads into their timeout on a busy machine.
func (l laboratory) migratedFile(ctx context.Context) (string, error) {
	day, err := l.newDay("migrated")
	if err != nil {
		return "", err
	}
	err = day.serve(ctx, func(ctx context.Context, base string) error {
		return day.client.Credit(ctx, base, day.storm.rich(), "50000.00")
	})
	if err != nil {
		return "", err
	}
	return day.file, harness.ForgetOriginal(ctx, day.file) // each day begins with a copy
}

// faultyDay is a day with one fault.
type faultyDay struct {
	fault   diskFault
	nth     int
	forGood bool
	total   *faultCounts // the sum that own is added to

	struck bool // the disk came to the nth operation
	own    faultCounts
	err    error
}

func (d *faultyDay) String() string {
	how := "once"
	if d.forGood {
		how = "until the disk is well"
	}
	return fmt.Sprintf("%s, number %d, %s", d.fault.name, d.nth, how)
}

func (l laboratory) tryFault(ctx context.Context, d *faultyDay) error {
	day, err := l.newDay(strings.ReplaceAll(d.String(), " ", "-"))
	if err != nil {
		return err
	}
	return errors.Join(day.bear(ctx, d), day.end())
}

const ordersPerFault = 6

// bear sends orders while the disk fails, sends them again after it has recovered, and audits the file.
func (w *labDay) bear(ctx context.Context, d *faultyDay) error {
	err := w.serve(ctx, func(ctx context.Context, base string) error {
		fault, struck := d.fault.strike(d.nth, d.forGood)
		w.disk.Break(fault)
		for i := range ordersPerFault {
			if wrong := w.ask(ctx, base, i); wrong != "" {
				d.own.find(finding{d.String(), "200, or 503 with a reason and Retry-After", wrong})
			}
		}
		w.disk.Break(nil)
		if d.struck = struck(); !d.struck {
			return nil
		}
		d.own.tried++
		began := time.Now()
		for i := range ordersPerFault {
			if err := w.untilTaken(ctx, base, i); err != nil {
				return err
			}
			if i == 0 {
				d.own.recovered = append(d.own.recovered, time.Since(began))
			}
		}
		return w.settle(ctx)
	})
	if err != nil || !d.struck {
		return err
	}
	acknowledged, settled := w.promised(w.disk.At())
	a, damage := reopenAndAudit(ctx, w.file, w.prefix, acknowledged, settled)
	if damage != nil {
		d.own.damaged(damage, d.String())
		return nil
	}
	d.own.count(a, d.String())
	return nil
}

// ask sends an order once. It returns the answer unless that is 200, or 503 with a reason and Retry-After.
func (w *labDay) ask(ctx context.Context, base string, i int) (wrong string) {
	a, err := w.post(ctx, base, w.name(i), w.bodyOf(i))
	switch {
	case err != nil:
		return err.Error()
	case a.Code != http.StatusOK && a.Code != http.StatusServiceUnavailable:
		return a.String()
	case a.Code == http.StatusServiceUnavailable && (!strings.Contains(a.Text, `"detail"`) || a.RetryAfter == ""):
		return fmt.Sprintf("%s with Retry-After %q", a, a.RetryAfter)
	}
	return ""
}

func (w *labDay) name(i int) string { return fmt.Sprintf("%sF%d", w.prefix, i) }

func (w *labDay) bodyOf(i int) string {
	return w.storm.body(w.name(i), rand.New(rand.NewPCG(uint64(i), 3)))
}

// untilTaken sends an order again and again until it is taken.
func (w *labDay) untilTaken(ctx context.Context, base string, i int) error {
	ctx, cancel := context.WithTimeout(ctx, harness.Patience)
	defer cancel()
	for {
		a, err := w.post(ctx, base, w.name(i), w.bodyOf(i))
		if err != nil {
			return err
		}
		if a.Code == http.StatusOK {
			return nil
		}
		if wake.Sleep(ctx, 10*time.Millisecond) != nil {
			return fmt.Errorf("an order after the disk has recovered: expected 200, found %s", a)
		}
	}
}
