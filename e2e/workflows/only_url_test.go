package workflows

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/relay/queue"
	"comanda/store/enqueue"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// careless charges a card for each request, whatever its key. While it is failing, its proxy then answers 504.
type careless struct {
	mu        sync.Mutex
	isFailing bool
	charges   map[string]int // by key
}

func (s *careless) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.charges[r.Header.Get("Idempotency-Key")]++
	if s.isFailing {
		w.WriteHeader(http.StatusGatewayTimeout)
	}
}

func (s *careless) mend() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isFailing = false
}

func (s *careless) wantOneChargeEach(t *testing.T, cards int) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.charges) != cards {
		t.Errorf("%d cards were charged, want %d", len(s.charges), cards)
	}
	for key, n := range s.charges {
		if n > 1 {
			t.Errorf("%s was charged %d times", key, n)
		}
	}
}

const cardsInOutage = 96

// withOnlyAURL runs a test on the effect "charge" of the settings, and on that of a Go program.
func withOnlyAURL(t *testing.T, test func(*testing.T, comandatest.Options)) {
	testrun.Slow(t, "a long simulated time")
	const url = "https://cards.example/charge"
	inGo := queue.NewHTTPEffect[any]("charge", queue.Endpoint{URL: url}, nil)
	t.Run("settings", func(t *testing.T) { test(t, comandatest.Options{Settings: "effect.charge.url = '" + url + "'"}) })
	t.Run("Go", func(t *testing.T) { test(t, comandatest.Options{Queue: queue.Config{Tasks: []queue.Task{inGo}}}) })
}

// addCharges adds a backlog at once, and then one charge every half hour for a day.
func addCharges(box *comandatest.Box) {
	for i := range cardsInOutage {
		box.Add(enqueue.Ticket{Type: "charge", Key: fmt.Sprint("charge:", i), AggregateID: fmt.Sprint("card-", i)})
		if i >= cardsInOutage/2 {
			box.Advance(30 * time.Minute)
		}
	}
}

func chargesByStatus(box *comandatest.Box) map[string]int {
	counts := map[string]int{}
	for _, charge := range box.Tickets("charge") {
		counts[charge.Status]++
	}
	return counts
}

// Each probe parks its ticket, so the probes slow down to one an hour. The other tickets go out by themselves afterwards.
func TestDayOf504AtAServiceThatIgnoresKeys(t *testing.T) {
	withOnlyAURL(t, func(t *testing.T, opt comandatest.Options) {
		service := &careless{isFailing: true, charges: map[string]int{}}
		opt.Services = service
		box := comandatest.Open(t, opt)
		addCharges(box)
		const untilOffline, whileDoubling, hourly = 8, 11, 23
		parked := chargesByStatus(box)[outbox.StatusReview]
		if parked < hourly || parked > untilOffline+whileDoubling+hourly {
			t.Errorf("%d tickets are parked", parked)
		}

		service.mend()
		box.Advance(time.Hour)
		if got := chargesByStatus(box); got[outbox.StatusReview] != parked || got[outbox.StatusDone] != cardsInOutage-parked {
			t.Errorf("an hour after the outage the tickets are %v", got)
		}
		service.wantOneChargeEach(t, cardsInOutage)
	})
}

// Without a connection nothing was sent, so no ticket is in doubt and the probes stay a minute apart.
func TestDayWithoutAConnectionCallsNoOperator(t *testing.T) {
	withOnlyAURL(t, func(t *testing.T, opt comandatest.Options) {
		box := comandatest.Open(t, opt)
		addCharges(box)

		service := &careless{charges: map[string]int{}}
		opt.Services = service
		box.Stop()
		box.Start(opt)
		box.Advance(time.Minute)
		if got := chargesByStatus(box); got[outbox.StatusDone] != cardsInOutage {
			t.Errorf("a minute after the outage the tickets are %v", got)
		}
		service.wantOneChargeEach(t, cardsInOutage)
	})
}

// A step in doubt can't be retried before it is resolved, so its reason names only the line to add.
func TestStepWithOnlyAURLWaitsInDoubt(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{effects: map[string]string{"charge": leftOut}, settings: "[effect.charge]\nurl = 'https://services.example/charge'"})
	sc.will("charge", losesResponse)
	sc.begin()
	sc.Advance(time.Minute)
	charge := sc.Tickets("charge")[0]
	namesOnlyTheLine := strings.Contains(charge.Detail, "[effect.charge] key-ttl") && !strings.Contains(charge.Detail, "tickets retry")
	if charge.Status != outbox.StatusReview || charge.Attempts != 1 || !namesOnlyTheLine {
		t.Errorf("the charge is %s after %d attempts: %s", charge.Status, charge.Attempts, charge.Detail)
	}
}
