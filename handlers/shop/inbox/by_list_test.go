package inbox

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/shop/source"
	"comanda/handlers/shop/vendor"
	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/shop"
)

// timedList is a shop's list in virtual time. It answers with the orders that changed since the time asked for.
type timedList struct {
	mu      sync.Mutex
	orders  map[string]time.Time
	reads   []time.Duration // how far back each one asked
	lookups int
	failed  error
	takes   time.Duration
}

func (l *timedList) Pull(_ context.Context, since time.Time, take func([]byte, map[string]string) error) (int, error) {
	l.mu.Lock()
	l.reads = append(l.reads, time.Since(since))
	var items []string
	for item, at := range l.orders {
		if !at.Before(since) {
			items = append(items, item)
		}
	}
	failed, takes := l.failed, l.takes
	l.mu.Unlock()
	time.Sleep(takes)
	if failed != nil {
		return 0, failed
	}
	for _, item := range items {
		if err := take([]byte(item), nil); err != nil {
			return 0, err
		}
	}
	return 1, nil
}

func (l *timedList) Ask(context.Context, string) ([]byte, error) {
	l.set(func() { l.lookups++ })
	return []byte(`{}`), nil
}

func (l *timedList) set(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
}

// sell lists an order that was paid and changed so long ago, and returns its body.
func (l *timedList) sell(id string, ago time.Duration) string {
	body := paidAgo(id, ago)
	l.set(func() { l.orders[body] = time.Now().Add(-ago) })
	return body
}

// readsIn lets time pass, and counts the reads.
func (l *timedList) readsIn(d time.Duration) (n int) {
	l.set(func() { l.reads = nil })
	pass(d)
	l.set(func() { n = len(l.reads) })
	return n
}

func pass(d time.Duration) { time.Sleep(d); synctest.Wait() }

func (l *timedList) source(t *testing.T, change ...func(*source.Config)) *Source {
	s := shopSource(t, append(change, func(c *source.Config) { c.Pull, c.TokenFile = &source.Pull{List: `"x"`}, "x" })...)
	s.API = l
	return s
}

func byList(c *source.Config) { c.Signature = "" }

// run runs an inbox until the test ends, or until stop.
func run(t *testing.T, b *Inbox) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var ended sync.WaitGroup
	ended.Go(func() { b.Run(ctx) })
	stop = func() { cancel(); ended.Wait() }
	t.Cleanup(stop)
	return stop
}

// timedShop is a shop whose time since the boot is virtual too, so that it sees no step of the clock. Its jobs wait to
// be woken, as a server's do. Without a listener they would poll the file, up to five times a second.
func timedShop(t *testing.T, s *Source) *rig {
	boot := time.Now()
	r := newRigOn(t, db.Options{Synchronous: "OFF", Boot: func() (string, int64) { return "first", time.Since(boot).Milliseconds() }}, s)
	t.Cleanup(r.db.Jobs().Listening())
	return r
}

// running is a shop whose inbox has run for half a minute.
func running(t *testing.T, change ...func(*source.Config)) (r *rig, l *timedList, stop func()) {
	l = &timedList{orders: map[string]time.Time{}}
	r = timedShop(t, l.source(t, change...))
	stop = run(t, r.inbox)
	pass(30 * time.Second)
	return r, l, stop
}

func (r *rig) wantsTrouble(want string) {
	r.t.Helper()
	if causes := r.inbox.Problems().Causes(); strings.Join(causes, ", ") != want {
		r.t.Errorf("the troubles are %q, want %q", causes, want)
	}
}

// An order is there within a minute and is looked up once. One that the list shows late is found by a thorough read.
func TestShopByList(t *testing.T) {
	testrun.Slow(t, "hours of virtual time")
	synctest.Test(t, func(t *testing.T) {
		r, l, _ := running(t, byList, func(c *source.Config) { c.Ask = `"order"` })
		pass(32 * time.Minute)
		l.sell("1", 0)
		l.sell("2", 20*time.Minute)
		pass(time.Minute)
		r.wants("decided shop/1 | ")
		pass(thoroughEvery)
		r.wants("decided shop/1; decided shop/2 | ")

		written, last := 0, r.value(`SELECT pull_at || ' ' || pulled_at FROM sources`)
		seq := r.count(`SELECT max(seq) FROM deliveries`)
		l.readsIn(0)
		for range 30 {
			pass(time.Minute)
			if now := r.value(`SELECT pull_at || ' ' || pulled_at FROM sources`); now != last {
				written, last = written+1, now
			}
		}
		long := 0
		for _, back := range l.reads {
			long += int(back / pullOverlap)
		}
		if len(l.reads) != 30 || long != 2 || written != 6 || l.lookups != 2 || seq != r.count(`SELECT max(seq) FROM deliveries`) {
			t.Errorf("in half an hour %d reads, %d long ones and %d writes; %d look-ups", len(l.reads), long, written, l.lookups)
		}
	})
}

func TestServersAskOnce(t *testing.T) {
	testrun.Slow(t, "hours of virtual time")
	synctest.Test(t, func(t *testing.T) {
		r, l, stop := running(t, byList)
		run(t, r.another(l.source(t, byList)))
		if n := l.readsIn(20 * time.Minute); n != 20 {
			t.Errorf("two servers read %d times in 20 minutes", n)
		}
		stop()
		l.sell("1", 0)
		pass(10 * time.Second)
		r.wants("decided shop/1 | ")
	})
}

func TestFailingListIsReported(t *testing.T) {
	testrun.Slow(t, "hours of virtual time")
	synctest.Test(t, func(t *testing.T) {
		r, l, _ := running(t, byList)
		l.set(func() { l.failed = errors.New("no route") })
		l.sell("1", 0)
		pass(2 * time.Minute)
		r.wantsTrouble("")
		pass(2 * time.Minute)
		r.wantsTrouble("list of source shop fails")
		if checks, err := r.db.Doctor.Checks(t.Context()); err != nil || !strings.Contains(fmt.Sprint(checks), "warning no route orders of the source shop do not arrive") {
			t.Errorf("the doctor says %v, %v", checks, err)
		}
		run(t, r.another(l.source(t, byList)))
		if n := l.readsIn(2 * time.Hour); n != 24 {
			t.Errorf("two servers tried %d times in two hours", n)
		}
		l.set(func() { l.failed = nil })
		pass(mostPullPause + troublesAfter)
		r.wants("decided shop/1 | ")
		r.wantsTrouble("")
	})
}

// Not even a refund that wants the list has it read before Retry-After is over. The refund does not wait for that.
func TestShopIsLeftAlone(t *testing.T) {
	testrun.Slow(t, "hours of virtual time")
	synctest.Test(t, func(t *testing.T) {
		r, l, _ := running(t, byList)
		l.set(func() { l.failed = &vendor.Refused{Status: http.StatusTooManyRequests, RetryAfter: 20 * time.Minute} })
		pass(time.Minute)
		l.set(func() { l.failed, l.takes = nil, time.Minute })
		r.listIs(shop.ListWanted)
		if n := l.readsIn(19 * time.Minute); n != 0 {
			t.Errorf("%d reads within Retry-After", n)
		}
		r.wantsList(shop.ListRead)
		if n := l.readsIn(50 * time.Minute); n != 10 {
			t.Errorf("a list that takes a minute was read %d times in 50", n)
		}
	})
}

func TestSilentWebhook(t *testing.T) {
	testrun.Slow(t, "hours of virtual time")
	synctest.Test(t, func(t *testing.T) {
		r, l, stop := running(t)
		wants := func(trouble string, reads int) {
			t.Helper()
			pass(30 * time.Minute)
			if n := l.readsIn(30 * time.Minute); n != reads {
				t.Errorf("%d reads in half an hour, want %d", n, reads)
			}
			r.wantsTrouble(trouble)
		}
		pass(14 * time.Minute)
		first, second := l.sell("1", 0), l.sell("2", 0)
		pass(5 * time.Minute) // the list wins the race
		r.keep(first+" ", second+" ")
		wants("", 2)

		stop() // webhooks that came during a stop say nothing
		pass(time.Minute)
		l.sell("3", 0)
		l.sell("4", 0)
		pass(time.Minute)
		r.inbox = r.another(l.source(t))
		if err := r.inbox.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		run(t, r.inbox)
		pass(time.Second)
		wants("", 2)

		l.sell("5", 0)
		wants("", 30)
		l.sell("6", 0)
		wants("webhook of source shop silent", 30)
		r.keep(l.sell("7", 0) + " ")
		wants("", 2)
	})
}

func TestOrderTooLargeIsSetAside(t *testing.T) {
	r, s, _ := pullingShop(t)
	if _, err := r.inbox.keepPulled(t.Context(), s, turn{}, []byte(`{"id":1}`), map[string]string{vendor.TooLarge: "9.5 MiB"}); err != nil {
		t.Fatal(err)
	}
	r.settle()
	if !strings.HasPrefix(r.outcome(), "aside this order of the shop's list has 9.5 MiB") {
		t.Error(r.outcome())
	}
}
