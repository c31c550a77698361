package inbox

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/shop/source"
	"comanda/store/lab/testrun"
	"comanda/store/shop"
)

// vendorAPI answers without a connection, and counts the requests. Unless answer has written something it has no orders,
// in the shape of every vendor's list. Its tokens live as long as the vendor's.
type vendorAPI struct {
	requests atomic.Int64
	answer   func(w http.ResponseWriter, r *http.Request)
}

func (v *vendorAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	v.requests.Add(1)
	w := httptest.NewRecorder()
	if v.answer != nil {
		v.answer(w, r)
	}
	switch {
	case w.Body.Len() > 0:
	case r.Method == http.MethodPost && strings.Contains(r.URL.Host, "zettle"):
		fmt.Fprint(w, `{"access_token":"t","expires_in":7200}`)
	case r.Method == http.MethodPost:
		fmt.Fprint(w, `{"access_token":"t","expires_in":86399}`)
	case strings.Contains(r.URL.Path, "wp-json"):
		fmt.Fprint(w, `[]`)
	default:
		fmt.Fprint(w, `{"orders":[],"data":[],"receipts":[],"purchases":[],"results":[],"disputes":[],"paging":{"total":0,"offset":0,"limit":30}}`)
	}
	return w.Result(), nil
}

// source is a preset that is read by its list alone.
func (v *vendorAPI) source(t *testing.T, preset string) *Source {
	t.Helper()
	c, err := source.Config{Name: "shop", Preset: preset, Credit: new(false), With: map[string]string{"currency": "MXN"}}.Merged()
	if err != nil {
		t.Fatal(err)
	}
	file, key := &c.TokenFile, "name:the-key\n"
	if c.TokenURL != "" {
		file, key = &c.ClientFile, "the-id\nthe-secret\n"
	}
	*file = filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(*file, []byte(key), 0o600); err != nil {
		t.Fatal(err)
	}
	if c.URL == "" {
		c.URL = "https://shop.example"
	}
	s, err := OpenSource(c, v)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// With -v it prints the requests of 30 days without orders, beside each vendor's allowance. Every day is like the first.
func TestIdleMonthByList(t *testing.T) {
	testrun.Long(t, "a day in virtual time for each vendor")
	const day, days = 24 * time.Hour, 30
	for _, preset := range source.Presets() {
		c, err := source.Preset(preset)
		if err != nil {
			t.Fatal(err)
		}
		if !c.HasList() {
			continue
		}
		month := func(t *testing.T) {
			var api vendorAPI
			s := api.source(t, preset)
			r := timedShop(t, s)
			run(t, r.inbox)
			pass(day - time.Second)
			if failure := r.value(`SELECT pull_error || list_denied FROM sources`); failure != "" {
				t.Errorf("the list ended with %q", failure)
			}
			n := api.requests.Load() * days
			if n < int64(days*day/s.Pace(true)) {
				t.Errorf("an order is later than %s", s.Pace(true))
			}
			allowed := "none published"
			if a := c.Pull.Allowance; a != nil {
				most := int64(a.Requests) * int64(days*day/a.Per.Duration)
				allowed = fmt.Sprintf("%d (%s)", most, a)
				if n > most {
					t.Error("that is beyond the allowance")
				}
			}
			t.Logf("%-14s every %s, %6d requests in 30 days; allowance: %s", preset, s.Pace(true), n, allowed)
		}
		t.Run(preset, func(t *testing.T) { synctest.Test(t, month) })
	}
}

func likeStripe(c *source.Config) {
	stripe, _ := source.Preset("stripe") // without it there is no allowance, and the test fails
	c.Pull.Allowance = stripe.Pull.Allowance
}

// A second server knows nothing of the order, and would go back to the slow pace if it took the next turn.
func TestServerThatFindsAnOrderKeepsTheList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &timedList{orders: map[string]time.Time{}}
		first, second := l.source(t, byList), l.source(t, byList)
		likeStripe(&first.Config)
		likeStripe(&second.Config)
		r := timedShop(t, first)
		other := r.another(second)
		pull := func(b *Inbox, s *Source) (reads int, wait time.Duration) {
			t.Helper()
			before := len(l.reads)
			wait, err := b.pull(t.Context(), s)
			if err != nil {
				t.Fatal(err)
			}
			return len(l.reads) - before, wait
		}
		pass(time.Minute)
		l.sell("1", 0)
		pull(r.inbox, first)
		for minute := 1; minute <= 7; minute++ {
			pass(time.Minute)
			othersReads, _ := pull(other, second)
			reads, wait := pull(r.inbox, first)
			if othersReads != 0 || reads != 1 || wait != time.Minute {
				t.Fatalf("minute %d: the other server made %d reads, and this one %d with a pause of %s", minute, othersReads, reads, wait)
			}
		}
	})
}

func TestSlowListIsQuickWhileOrdersCome(t *testing.T) {
	testrun.Slow(t, "hours of virtual time")
	synctest.Test(t, func(t *testing.T) {
		l := &timedList{orders: map[string]time.Time{}}
		open := func() *Source {
			s := l.source(t, byList)
			likeStripe(&s.Config)
			return s
		}
		r := timedShop(t, open())
		run(t, r.inbox)
		pass(30 * time.Second)
		run(t, r.another(open())) // a second server adds no request
		wants := func(when string, d time.Duration, reads int) {
			t.Helper()
			if n := l.readsIn(d); n != reads {
				t.Errorf("%s: %d reads in %s, want %d", when, n, d, reads)
			}
			if late := r.count(`SELECT pace_ms FROM sources`); late != 300_000 {
				t.Errorf("%s: an order is said to be %d ms late at most", when, late)
			}
		}
		wants("idle", time.Hour, 12)

		l.set(func() { l.orders[`{"id":0,"gone":"cancelled"}`] = time.Now() })
		wants("after news that is no order", 30*time.Minute, 6)

		l.sell("1", 0)
		wants("until the order", 5*time.Minute, 1)
		wants("after an order", 25*time.Minute, 25)
		wants("idle again", time.Hour, 12)

		r.listIs(shop.ListWanted)
		wants("for a refund", 2*wantedAfter, 1)
		r.wantsList(shop.ListRead)
	})
}
