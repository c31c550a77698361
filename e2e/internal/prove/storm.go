package prove

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/store/wake"
)

// Storm sends orders to a server that is killed again and again, and records the acknowledged ones.
type Storm struct {
	Abandoned atomic.Bool // no server will come again, so clients stop asking

	Proof  *Proof
	Prefix string        // of every order
	Pause  time.Duration // of a client between two orders
	Server atomic.Pointer[harness.Child]
	down   sync.RWMutex // held while the server is not there

	mu           sync.Mutex
	Acknowledged map[string][]string // order → its tickets, as the first 200 named them
	Resent       int
	Unanswered   int
	Wrong        []string
}

// NewStorm returns a storm on p's database whose ids carry prefix.
func NewStorm(p *Proof, prefix string) *Storm {
	return &Storm{Proof: p, Prefix: prefix, Acknowledged: map[string][]string{}}
}

// Start starts a server. crash is a crash plan or "".
func (s *Storm) Start(crash string, args ...string) error {
	server, err := s.Proof.Serve(crash, args...)
	if server != nil {
		s.Server.Store(server)
	}
	return err
}

// Restart kills the server, if it has not died by itself, and starts the next one.
func (s *Storm) Restart(ctx context.Context, crash string, args ...string) error {
	s.down.Lock()
	defer s.down.Unlock()
	server := s.Server.Load()
	server.Kill()
	if err := server.WaitKilled(ctx); err != nil {
		return err
	}
	return s.Start(crash, args...)
}

// awaitServer returns when there is a server again.
func (s *Storm) awaitServer() {
	s.down.RLock()
	defer s.down.RUnlock()
}

// poor and rich are the two customers: one without credit, one with enough for every order.
func (s *Storm) poor() string { return s.Prefix + "CUS-7" }
func (s *Storm) rich() string { return s.Prefix + "CUS-8" }

// Open gives the rich customer credit, and the poor one a limit of 0, so that real refunds wait for nobody.
func (s *Storm) Open(ctx context.Context) error {
	if err := s.Proof.Client.Credit(ctx, s.Server.Load().URL, s.poor(), "0"); err != nil {
		return err
	}
	return s.Proof.Client.Credit(ctx, s.Server.Load().URL, s.rich(), "50000.00")
}

// Send sends one order after the other, each until it is answered, and some of them again.
func (s *Storm) Send(ctx context.Context, client int, r *rand.Rand) {
	for n := 0; ctx.Err() == nil; n++ {
		order := fmt.Sprintf("%sORD-%d-%d", s.Prefix, client, n)
		body := s.body(order, r)
		copies := 1 + r.IntN(3)/2
		var all sync.WaitGroup
		for range copies { // a double click: both on their way at once
			all.Go(func() { s.sendUntilAnswered(order, body) })
		}
		all.Wait()
		if r.IntN(5) == 0 {
			s.sendUntilAnswered(order, body)
		}
		_ = wake.Sleep(ctx, s.Pause)
	}
}

// body is an order that ends in a refund, or one in whose lines a SKU stands twice.
func (s *Storm) body(order string, r *rand.Rand) string {
	if r.IntN(2) == 0 {
		return harness.OrderBody("EVT-"+order, order, s.poor(), "100.00", harness.Line{SKU: "CF-ARA-500", Quantity: 1})
	}
	return harness.OrderBody("EVT-"+order, order, s.rich(), "100.00", harness.Line{SKU: "CF-ARA-500", Quantity: 1 + r.IntN(9)}, harness.Line{SKU: "TE-CHM-100", Quantity: 2}, harness.Line{SKU: "CF-ARA-500", Quantity: 1})
}

// sendUntilAnswered gives up only when the server has not answered for as long as a proof waits.
func (s *Storm) sendUntilAnswered(order, body string) {
	ctx, cancel := context.WithTimeout(context.Background(), harness.Patience)
	defer cancel()
	for ctx.Err() == nil && !s.Abandoned.Load() {
		a, err := s.Proof.Client.Order(ctx, s.Server.Load().Address(), body)
		switch {
		case err == nil && a.Code == 200:
			s.acknowledge(order, a)
			return
		case err == nil && a.Code != 503:
			s.Note(func() { s.Wrong = append(s.Wrong, a.String()) })
			return
		}
		s.Note(func() { s.Unanswered++ })
		time.Sleep(killingPause)
		s.awaitServer()
	}
	s.Note(func() { s.Wrong = append(s.Wrong, "no answer for "+order) })
}

// Note runs do with the storm's lock held.
func (s *Storm) Note(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

func (s *Storm) acknowledge(order string, a harness.Answer) {
	s.Note(func() {
		first, again := s.Acknowledged[order]
		if !again {
			s.Acknowledged[order] = a.Body.Tickets
			return
		}
		s.Resent++
		if fmt.Sprint(first) != fmt.Sprint(a.Body.Tickets) {
			s.Wrong = append(s.Wrong, fmt.Sprintf("%s was first answered with %v, then %v", order, first, a.Body.Tickets))
		}
	})
}
