package inbox

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"comanda/handlers/shop/source"
	"comanda/store/db"
)

const month = 30 * 24 * time.Hour

// datedList is a list whose answers tell the right time.
type datedList struct{ orderList }

func (*datedList) Now() (time.Time, bool) { return time.Now(), true }

// wrongClock is a shop that went live two months ago, on a machine whose clock is set by hand.
type wrongClock struct {
	*rig
	source *Source
	list   datedList
	off    atomic.Int64 // the clock's error
	boot   atomic.Value
}

func newWrongClock(t *testing.T, change ...func(*source.Config)) *wrongClock {
	w, began := &wrongClock{}, time.Now()
	w.boot.Store("first")
	w.source = shopSource(t, append(change, func(c *source.Config) { c.Pull, c.TokenFile = &source.Pull{List: `"x"`}, "x" })...)
	w.source.API = &w.list
	w.rig = newRigOn(t, db.Options{
		Now:          func() time.Time { return time.Now().Add(time.Duration(w.off.Load())) },
		Boot:         func() (string, int64) { return w.boot.Load().(string), time.Since(began).Milliseconds() },
		Synchronised: func() (bool, error) { return false, nil },
	}, w.source)
	w.exec(`UPDATE sources SET live_at = live_at - 5184000000, pulled_at = seen_at`)
	return w
}

// bootWith boots the machine with a clock that is off by so much.
func (w *wrongClock) bootWith(off time.Duration) {
	w.boot.Store("second")
	w.off.Store(int64(off))
}

func paidAgo(id string, d time.Duration) string {
	return `{"id":` + id + `,"paid_at":"` + time.Now().Add(-d).Format(time.RFC3339) + `"}`
}

// Under a fast clock the list is asked from the shop's time, also after the clock is put right, and no stop is made up.
func TestListUnderAFastClock(t *testing.T) {
	w := newWrongClock(t)
	w.bootWith(month)
	w.list.items = []string{paidAgo("1", time.Minute)}
	w.pull(w.source)
	w.wants("decided shop/1 | ")
	for _, off := range []time.Duration{month, 0} {
		w.off.Store(int64(off))
		w.pull(w.source)
		if ago := time.Since(w.list.since); (ago - pullOverlap).Abs() > 10*time.Minute {
			t.Errorf("with a clock that is %v fast the list is asked from %v ago", off, ago)
		}
	}
}

// A slow clock hides no long stop. The end of that stop stays where it is when the clock is put right.
func TestLongStopUnderASlowClock(t *testing.T) {
	w := newWrongClock(t)
	w.exec(`UPDATE sources SET pulled_at = pulled_at - 25 * 3600000`)
	w.bootWith(-month)
	w.list.items = []string{paidAgo("1", 2*time.Hour)}
	w.pull(w.source)
	w.off.Store(0)
	w.list.items = []string{paidAgo("2", -time.Minute)}
	w.pull(w.source)
	w.wants("held shop/1 after a stop; decided shop/2 | ")
}

// An order that names no time is dated by our own clock, which may stand before the go-live.
func TestOrderWithoutATimeUnderASlowClock(t *testing.T) {
	w := newWrongClock(t, func(c *source.Config) { c.Map = `.paid_at as $at | ` + c.Map + ` | .paid_at = $at` })
	w.bootWith(-3 * month)
	w.deliver(`{"id":1}`, paidAgo("2", 3*month))
	w.wants("decided shop/1; held shop/2 before go-live | ")
}

// proxiedList is behind a proxy whose Date header is off. Like a real client, it knows no time before its first response.
type proxiedList struct {
	orderList
	off time.Duration
}

func (l *proxiedList) Now() (time.Time, bool) { return time.Now().Add(l.off), !l.since.IsZero() }

// A Date header that is a day off hides no order, also after a restart, and makes up no long stop.
func TestListBehindAProxyWithAWrongDate(t *testing.T) {
	for _, off := range []time.Duration{24 * time.Hour, -24 * time.Hour} {
		w := newWrongClock(t)
		w.exec(`UPDATE sources SET live_at = seen_at - 3600000, pulled_at = 0`)
		list := &proxiedList{off: off}
		list.items = []string{paidAgo("1", time.Minute)}
		w.source.API = list
		began := time.Now()
		w.pull(w.source)
		w.wants("decided shop/1 | ")

		restarted := &proxiedList{off: off}
		for i, next := range []*proxiedList{list, restarted} {
			w.source.API = next
			w.pull(w.source)
			if next.since.IsZero() || next.since.After(began) {
				t.Errorf("with a header that is %v off, read %d asks from %v", off, i+2, next.since)
			}
		}
	}
}

// undatedList sends no Date header.
type undatedList struct{ orderList }

func (*undatedList) Now() (time.Time, bool) { return time.Time{}, false }

func TestFastClockThatNoHeaderRevealsHidesNoOrder(t *testing.T) {
	undated := &undatedList{}
	proxied := &proxiedList{off: 24 * time.Hour}
	for api, list := range map[API]*orderList{undated: &undated.orderList, proxied: &proxied.orderList} {
		w := newWrongClock(t)
		w.bootWith(6 * time.Hour)
		w.source.API = api
		began := time.Now()
		w.pull(w.source)
		w.pull(w.source)
		if list.since.After(began) || list.since.Before(began.Add(-48*time.Hour)) {
			t.Errorf("%T is asked from %v after the last read", api, list.since.Sub(began))
		}
	}
}

func TestProxyThatIsPutRightHidesNoOrder(t *testing.T) {
	w := newWrongClock(t)
	w.source.API = &proxiedList{off: 24 * time.Hour}
	began := time.Now()
	w.pull(w.source)
	w.source.API = &w.list
	w.pull(w.source)
	if w.list.since.After(began) {
		t.Errorf("the list is asked from %v after the last read", w.list.since.Sub(began))
	}
}

// The list is first read some hours after a go-live that a fast clock has dated.
func TestGoLiveUnderAFastClockHidesNoOrder(t *testing.T) {
	for name, c := range map[string]struct{ fastThen, fastNow, ago, mostOverlap time.Duration }{
		"in the shop's future": {6 * time.Hour, 6 * time.Hour, 3 * time.Hour, time.Hour},
		"in its past by now":   {6 * time.Hour, 6 * time.Hour, 8 * time.Hour, time.Hour},
		"a month fast":         {month, month, 3 * time.Hour, time.Hour},
		"right after a reboot": {6 * time.Hour, 0, 3 * time.Hour, 26 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWrongClock(t)
			goLive := time.Now().Add(-c.ago)
			w.exec(fmt.Sprintf(`UPDATE sources SET live_at = %d, pulled_at = 0`, goLive.Add(c.fastThen).UnixMilli()))
			w.bootWith(c.fastNow)
			list := &proxiedList{}
			list.items = []string{paidAgo("1", c.ago-10*time.Minute)}
			w.source.API = list
			w.pull(w.source)
			overlap := goLive.Sub(list.since)
			if overlap < -time.Minute || overlap > c.mostOverlap {
				t.Errorf("the list is asked from %v before the go-live", overlap)
			}
			w.wants("held shop/1 clock in doubt | ")
		})
	}
}

func TestGoLiveInTheFutureIsCorrectedByTwoClocks(t *testing.T) {
	for _, c := range []struct {
		ahead, proxyOff time.Duration
		want            string
	}{
		{month, 0, "decided shop/1 | "},
		{month, -24 * time.Hour, "held shop/1 clock in doubt | "},
		{24 * month, 0, "held shop/1 clock in doubt | "},
	} {
		w := newWrongClock(t)
		w.exec(fmt.Sprintf(`UPDATE sources SET live_at = %d`, time.Now().Add(c.ahead).UnixMilli()))
		w.bootWith(0)
		list := &proxiedList{off: c.proxyOff}
		w.source.API = list
		w.pull(w.source)
		list.items = []string{paidAgo("1", -time.Second)}
		w.pull(w.source)
		w.wants(c.want)
	}
}

// After an outage, new orders are days old when they arrive. They must raise an alert, as those of the last hours do.
func TestGoLiveInTheFutureLeavesOrdersOfAnyAgeInDoubt(t *testing.T) {
	w := newWrongClock(t)
	w.exec(fmt.Sprintf(`UPDATE sources SET live_at = %d`, time.Now().Add(month).UnixMilli()))
	w.bootWith(0)
	w.deliver(paidAgo("1", 2*month)) // before a pull has recorded the doubt
	w.list.items = []string{paidAgo("2", 72*time.Hour)}
	w.pull(w.source)
	w.wants("held shop/1 clock in doubt; held shop/2 clock in doubt | ")
}

// goneLiveInTheFuture is a shop whose go-live a fast clock has dated a month ahead. The clock is right now.
func goneLiveInTheFuture(t *testing.T, synchronised bool) (*rig, *Source, *datedList) {
	list := &datedList{}
	s := shopSource(t, func(c *source.Config) { c.Pull, c.TokenFile = &source.Pull{List: `"x"`}, "x" })
	s.API = list
	r := newRigOn(t, db.Options{Synchronised: func() (bool, error) { return synchronised, nil }}, s)
	r.exec(fmt.Sprintf(`UPDATE sources SET live_at = %d`, time.Now().Add(month).UnixMilli()))
	return r, s, list
}

// A correction only finds a time that is surely after the true go-live, so an order that arrives late may still be new.
func TestOrderBeforeACorrectedGoLiveIsInDoubt(t *testing.T) {
	for name, synchronised := range map[string]bool{"by two clocks": false, "by a synchronised clock": true} {
		t.Run(name, func(t *testing.T) {
			r, s, _ := goneLiveInTheFuture(t, synchronised)
			r.pull(s)
			r.pull(s)
			r.deliver(paidAgo("1", time.Hour), paidAgo("2", -time.Minute))
			r.wants("held shop/1 clock in doubt; decided shop/2 | ")
		})
	}
}

func TestFirstReadBeginsBeforeACorrectedGoLive(t *testing.T) {
	r, s, list := goneLiveInTheFuture(t, true)
	r.pull(s)
	ago := time.Since(list.since)
	if ago < 24*time.Hour {
		t.Errorf("the list is asked from %v ago", ago)
	}
}

func TestGoLiveAfterANewTrialIsNotInDoubt(t *testing.T) {
	r, s, _ := goneLiveInTheFuture(t, true)
	for _, isTrial := range []bool{true, false} {
		s.Trial = isTrial
		r.update(s.start)
	}
	r.deliver(paidAgo("1", time.Hour))
	r.wants("held shop/1 before go-live | ")
}

func TestGoLiveUnderASlowClockDecidesNoOldOrder(t *testing.T) {
	for name, c := range map[string]struct {
		slow, proxyAhead, paidAgo time.Duration
		held                      bool
	}{
		"an old order":                    {slow: 2 * time.Hour, paidAgo: time.Hour, held: true},
		"a new order":                     {slow: 2 * time.Hour, paidAgo: time.Minute},
		"a new order behind a fast proxy": {proxyAhead: 24 * time.Hour, paidAgo: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWrongClock(t)
			w.exec(fmt.Sprintf(`UPDATE sources SET live_at = %d, pulled_at = 0`, time.Now().Add(-c.slow-5*time.Minute).UnixMilli()))
			w.bootWith(-c.slow)
			list := &proxiedList{off: c.proxyAhead}
			list.items = []string{paidAgo("1", c.paidAgo)}
			w.source.API = list
			w.pull(w.source)
			want := "decided shop/1 | "
			if c.held {
				want = "held shop/1 before go-live | "
			}
			w.wants(want)
		})
	}
}

func TestClocksThatAreFarApartAreATrouble(t *testing.T) {
	w := newWrongClock(t)
	for _, c := range []struct {
		off  time.Duration
		want string
	}{
		{-20 * time.Minute, "the clock of the source shop is 20 minutes behind comanda's"},
		{6 * time.Hour, "the clock of the source shop is 360 minutes ahead of comanda's"},
		{2 * time.Minute, ""},
	} {
		w.source.API = &proxiedList{off: c.off}
		w.pull(w.source)
		got, _, _ := strings.Cut(strings.Join(w.inbox.Problems().Sentences(), "; "), ",")
		if got != c.want {
			t.Errorf("with a header that is %v off, the trouble is %q, want %q", c.off, got, c.want)
		}
	}
}
