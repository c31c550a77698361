package vendors

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/world/fakestripe"
	"comanda/store/lab/testrun"
)

var checkoutSeed = flag.Uint64("checkout-seed", 1, "the seed of TestPaymentSoak")

// paymentSoak has its buyers in goroutines. The test's own goroutine kills the server, and is the operator.
type paymentSoak struct {
	*djangoShop
	buyers    sync.WaitGroup
	active    atomic.Int64 // buyers
	cancelled sync.Map     // the session of each order that an operator has cancelled

	mu       sync.Mutex
	dice     *rand.Rand // for the faults
	requests int
	faults   int

	isRestored                 bool
	kills, refunds, latePivots int
}

// Through kills, lost webhooks, failing requests, cancellations and a restore, the application of "Take a payment" is never
// told "unpaid" for money that Stripe keeps or can still take, never "paid" for money that it has not, and never nothing.
// The seed fixes what each buyer does and the order of the faults. Their interleaving is up to the machine.
func TestPaymentSoak(t *testing.T) {
	s := &paymentSoak{djangoShop: openDjangoShop(t, 4, `"30m"`, `"4s"`), dice: rand.New(rand.NewPCG(*checkoutSeed, 0))}
	s.stripe.nextFault = s.drawFault
	s.restart()
	t.Cleanup(s.buyers.Wait)

	count, backup := testrun.FullSize(90, 600), filepath.Join(t.TempDir(), "backup.db")
	dice := rand.New(rand.NewPCG(*checkoutSeed, 1))
	for n := range count {
		own := rand.New(rand.NewPCG(dice.Uint64(), 0))
		e2etest.Patiently(s.unfinished).Await(t, "room for a buyer", func() bool { return s.active.Load() < 16 })
		s.active.Add(1)
		s.buyers.Go(func() {
			defer s.active.Add(-1)
			s.playBuyer(own)
		})
		time.Sleep(time.Duration(dice.IntN(200)) * time.Millisecond)
		switch {
		case n == count/3:
			s.command("backup", backup)
		case n == count*2/3:
			s.restore(backup)
		case dice.IntN(10) == 0:
			s.restart()
			s.kills++
		}
		s.attend()
	}
	s.awaitVerdicts()
	paid := s.audit()
	t.Logf("seed %d: %d of %d orders paid, %d kills, %d of %d requests failed, %d refunds by the operator, %d late pivots",
		*checkoutSeed, paid, count, s.kills, s.faults, s.requests, s.refunds, s.latePivots)
	if paid == 0 || paid == count {
		t.Error("the soak has met only one kind of verdict")
	}
}

func (s *paymentSoak) drawFault() fault {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests++
	if s.dice.IntN(10) > 0 {
		return noFault
	}
	s.faults++
	return []fault{unavailable, errorBefore, errorAfter, hangUpAfter}[s.dice.IntN(4)]
}

func (s *paymentSoak) playBuyer(dice *rand.Rand) {
	order, id := s.buy()
	if id == "" {
		return
	}
	var event object
	payBy := func(act string) func() {
		return func() { event, _ = s.stripe.act(id, act) }
	}
	settleDebit := func() {
		time.Sleep(time.Second)
		s.stripe.act(id, "settle")
	}
	acts := [][]func(){
		{}, // the buyer leaves
		{payBy("pay")},
		{payBy("pay")},
		{payBy("debit"), settleDebit},
		{payBy("bad-debit"), settleDebit},
	}[dice.IntN(5)]
	afterPaying := min(1, len(acts))
	for range dice.IntN(3) {
		acts = slices.Insert(acts, afterPaying, func() { s.comeBack(id) })
	}
	if dice.IntN(2) == 0 { // otherwise the webhook is lost
		acts = slices.Insert(acts, afterPaying, func() {
			if event != nil {
				s.deliver(event)
			}
		})
	}
	if dice.IntN(4) == 0 {
		acts = slices.Insert(acts, dice.IntN(afterPaying+1), func() { s.cancel(order, id) })
	}
	for _, act := range acts {
		time.Sleep(time.Duration(dice.IntN(300)) * time.Millisecond)
		act()
	}
}

// cancel does nothing if the server is down, or refuses because the run has reached its pivot.
func (s *paymentSoak) cancel(order, session string) {
	var runs struct{ Items []struct{ ID int } }
	err := s.client.Call(s.t.Context(), "GET", s.url+"/api/runs?key=checkout:"+order, "", &runs)
	if err != nil || len(runs.Items) == 0 {
		return
	}
	s.cancelled.Store(order, session)
	_, _ = s.client.Do(s.t.Context(), "POST", fmt.Sprint(s.url, "/api/runs/", runs.Items[0].ID, "/cancel"), "{}")
}

// restore loses comanda's files. The operator gives the page's three commands, and neither asks Stripe nor has a webhook sent again.
func (s *paymentSoak) restore(backup string) {
	s.kill()
	for _, file := range e2etest.Must(filepath.Glob(s.file + "*"))(s.t) {
		check(s.t, os.RemoveAll(file))
	}
	s.command("restore", backup, "--adopt")
	s.restart()
	var refusal string
	e2etest.Patiently(func() string { return refusal }).Await(s.t, "the application's rows to be read", func() (isDone bool) {
		refusal, isDone = s.try("restore", "--caught-up", "--yes")
		return isDone
	})
	s.command("runs", "continue", "--restored", "--yes")
	s.isRestored = true
}

// attend does the only work that an operator may get, which follows from that operator's own cancellation.
func (s *paymentSoak) attend() {
	s.continueLatePivots()
	s.refundCancelledOrders()
	for _, row := range queryFile(s.t, s.file, `SELECT id, aggregate_id FROM runs_v WHERE waits_for = 'blocked'`) {
		if _, isCancelled := s.cancelled.Load(row[1]); !isCancelled {
			s.t.Fatalf("an operator is called:\n%s", s.command("runs", "show", fmt.Sprint(row[0])))
		}
	}
}

// The lost database may have sent the pivot of a restored run. So a cancellation of that run waits for the pivot's outcome.
func (s *paymentSoak) continueLatePivots() {
	const waiting = `SELECT id, aggregate_id, waits_for FROM runs_v WHERE waits_for NOT IN ('', 'in_doubt', 'parked', 'refused', 'blocked')`
	for _, row := range queryFile(s.t, s.file, waiting) {
		run := fmt.Sprint(row[0])
		_, isCancelled := s.cancelled.Load(row[1])
		if !isCancelled || !s.isRestored || row[2] != "late_pivot" {
			s.t.Fatalf("an operator is called:\n%s", s.command("runs", "show", run))
		}
		s.command("runs", "continue", run)
		s.latePivots++
	}
}

func (s *paymentSoak) refundCancelledOrders() {
	const waiting = `SELECT id, aggregate_id, effect_type, status FROM outbox
		WHERE status IN ('dead', 'review') OR (status = 'pending' AND effect_type = 'stripe.expire'
			AND aggregate_id IN (SELECT aggregate_id FROM runs_v WHERE waits_for = 'blocked'))`
	for _, row := range queryFile(s.t, s.file, waiting) {
		ticket := fmt.Sprint(row[0])
		id, isCancelled := s.cancelled.Load(row[1])
		if !isCancelled || row[2] != "stripe.expire" {
			s.t.Fatalf("an operator is called:\n%s", s.command("tickets", "show", ticket))
		}
		s.stripe.edit(id.(string), func(at *fakestripe.Session) {
			if at.Payment == nil {
				s.t.Errorf("an operator is called for %s, which has no payment", row[1])
			}
		})
		if _, err := s.stripe.Act(id.(string), "refund"); err == nil {
			s.refunds++
		}
		refusal, isDone := s.try("tickets", "retry", ticket)
		if !isDone && row[3] != "pending" { // a pending undo may have gone on by itself
			s.t.Fatalf("%s\n%s", refusal, s.command("tickets", "show", ticket))
		}
	}
}

func (s *paymentSoak) awaitVerdicts() {
	openOrders := func() string {
		return harness.RowsText(queryFile(s.t, s.appFile, `SELECT id FROM shop_order WHERE status = 'open'`))
	}
	seen := func() string { return "open orders: " + openOrders() + "\ntickets: " + s.unfinished() }
	e2etest.Patiently(seen).Await(s.t, "a verdict for every order", func() bool {
		s.attend()
		return s.active.Load() == 0 && openOrders() == harness.NoRow && s.unfinished() == harness.NoRow
	})
}
