//go:build integration

package postgres

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/histories"
	"comanda/e2e/internal/prove"
)

// seedVar gives other scenes and another order of faults. The timing is the machine's, so no run repeats exactly.
const seedVar = "COMANDA_TEST_SEED"

// Three servers act as one writer under kills, stops, cut lines and a failover: no account passes its limit, no refund
// passes the gate or the daily limit, and a follower of the sequence misses nothing.
func TestPostgresServersActAsOneWriter(t *testing.T) {
	r := newOrdeal(t, e2etest.BuiltProgram, "")
	stop := r.begin()
	r.strikeAll()
	r.failOver()
	r.goesOn(35)
	r.strikeAll()
	for what, faults := range stop() {
		if len(faults) > 0 {
			t.Errorf("%s, %d faults:\n%s", what, len(faults), strings.Join(faults[:min(3, len(faults))], "\n"))
		}
	}
	if orders, deliveries := r.missing(r.url()); orders+deliveries > 0 {
		t.Error("acknowledged orders are lost")
	}
	if odd := r.rows(`SELECT idempotency_key FROM outbox WHERE effect_type = 'inventory_sync'
		AND (status = 'done')::int <> (SELECT count(*) FROM external_effects_log WHERE effect_key = idempotency_key)`); odd != nil {
		t.Errorf("these lines have not one effect if they are done, and none otherwise: %v", odd)
	}
	for i := range r.members {
		r.readyz(r.members[i].child.Load(), `"ready":true`)
	}
	r.wasHard()
}

// The same judge finds fault with a build whose gate lets every refund through.
func TestPostgresHistoriesShowAnOpenGate(t *testing.T) {
	r := newOrdeal(t, e2etest.BuiltMutant, "gate")
	relays := r.members[0].child.Load().URL + "/api/relay/"
	r.do(r.Client.Call(t.Context(), http.MethodPost, relays+"pause", "", nil)) // so that the reports surely come first
	stop := r.begin()
	for r.refunds.count(func(d histories.Deed) bool { return d.Yes && (d.Do == "note" || d.Do == "report") }) < 5 {
		r.goesOn(5)
	}
	r.do(r.Client.Call(t.Context(), http.MethodPost, relays+"resume", "", nil))
	if faults := stop(); len(faults["refunds"]) == 0 || len(faults["accounts"])+len(faults["sequence"]) > 0 {
		t.Errorf("want faults of the refunds alone: %q", faults)
	}
}

// ordeal is a fleet under load, with its histories.
type ordeal struct {
	*fleet
	accounts *accounts
	refunds  *refundScenes
	seed     uint64
	dice     *rand.Rand
	scenes   errgroup.Group
	limits   []string // the currencies whose limit is unused
}

func newOrdeal(t *testing.T, program func(testing.TB) string, without string) *ordeal {
	primary := serverToBreak(t)
	r := &ordeal{refunds: &refundScenes{}, seed: uint64(histories.Units(cmp.Or(os.Getenv(seedVar), "1"))), limits: limitedCurrencies}
	gateway := httptest.NewServer(r.refunds)
	t.Cleanup(gateway.Close)
	flags := []string{"--refund-url", gateway.URL, "--refund-key-ttl", "0", "--refund-rate", "0"}
	for _, currency := range limitedCurrencies {
		flags = append(flags, "--refund-limit", fmt.Sprintf("%d %s/day", dailyLimit, currency))
	}
	r.fleet = newFleet(t, primary, program(t), without, flags...)
	r.accounts, r.refunds.fleet, r.dice = &accounts{fleet: r.fleet}, r.fleet, rand.New(rand.NewPCG(r.seed, 0))
	base := r.members[0].child.Load().URL
	r.do(r.Client.Call(t.Context(), http.MethodPut, base+"/api/credit", `{"mode":"account"}`, nil))
	for _, customer := range []string{"CUS-7", "till/CUS-7"} {
		r.do(r.Client.Credit(t.Context(), base, customer, "1000.00"))
	}
	t.Logf("%s=%d", seedVar, r.seed)
	return r
}

// begin starts the load. stop ends it, lets the relays finish, and returns the faults of each check.
func (r *ordeal) begin() (stop func() map[string][]string) {
	loading, endLoad := context.WithCancel(r.t.Context())
	following, endFollowing := context.WithCancel(r.t.Context())
	var load, follower sync.WaitGroup
	var glimpses []histories.Glimpse
	follower.Go(func() { glimpses = r.follow(following) })
	r.scenes.SetLimit(8)
	kinds := []func(int, *rand.Rand){r.plainScene, r.plainScene, r.accounts.scene, r.refunds.scene, r.refunds.scene}
	for i, scene := range kinds {
		load.Go(func() {
			for n := 1_000_000 * (i + 1); loading.Err() == nil; n++ {
				r.play(scene, n)
			}
		})
	}
	end := func() { endLoad(); load.Wait(); _ = r.scenes.Wait() } // scenes return no error
	r.t.Cleanup(func() { end(); follower.Wait() })
	return func() map[string][]string {
		end()
		r.await("the last ticket", func() bool {
			time.Sleep(prove.RetryPause) // each look is a session of its own
			return r.rows(`SELECT 'x' FROM deliveries WHERE state = 'waiting' UNION SELECT 'x' FROM outbox WHERE status IN ('pending', 'processing')`) == nil
		})
		endFollowing()
		follower.Wait()
		r.accounts.close()
		r.refunds.close()
		numbers := r.numbers()
		r.t.Logf("%d numbers up to %d, %d glimpses", len(numbers), slices.Max(numbers), len(glimpses))
		if len(glimpses) == 0 {
			r.t.Error("the follower saw nothing")
		}
		return map[string][]string{"accounts": histories.Unexplained(r.accounts.deeds, histories.AccountState.Step),
			"refunds": histories.Unexplained(r.refunds.deeds, histories.GateState.Step), "sequence": append(histories.Misnumbered(numbers, glimpses), r.withTooHigh()...)}
	}
}

// play returns at the scene's end, or earlier if that takes long: the other servers get work while one is stopped.
func (r *ordeal) play(scene func(int, *rand.Rand), n int) {
	ended := make(chan struct{})
	r.scenes.Go(func() error {
		defer close(ended)
		scene(n, rand.New(rand.NewPCG(r.seed, uint64(n))))
		return nil
	})
	select {
	case <-ended:
	case <-time.After(time.Second):
	}
}

// plainScene is one order that competes with nothing but the other writes.
func (r *ordeal) plainScene(n int, dice *rand.Rand) {
	e := errand(prove.TillOrder(n).Request)
	if id := fmt.Sprint(n); n%2 == 0 {
		e = byAPI(http.MethodPost, "/webhooks/orders", harness.OrderBody(id, id, "CUS-7", "10.00", harness.Line{SKU: "SKU", Quantity: 1}))
	}
	if code, _ := r.ask(dice.IntN(fleetServers), e, http.StatusOK); code != 0 {
		r.mu.Lock()
		r.taken = append(r.taken, n)
		r.mu.Unlock()
	}
	time.Sleep(20 * time.Millisecond)
}

// strikeAll deals each kind of blow once, each while refunds compete for a daily limit.
func (r *ordeal) strikeAll() {
	for _, i := range r.dice.Perm(len(blows)) {
		currency, server, dice := r.limits[0], r.dice.IntN(fleetServers), rand.New(rand.NewPCG(r.dice.Uint64(), 0))
		r.limits = r.limits[1:]
		r.scenes.Go(func() error { r.refunds.limitScene(currency, dice); return nil })
		r.goesOn(5)
		r.t.Logf("%v: server %d: %s", time.Duration(r.now()), server, blows[i].name)
		blows[i].strike(r.fleet, &r.members[server], r.members[server].child.Load())
		r.goesOn(35)
	}
}

// wasHard wants each outcome in the histories, since a run without them proves nothing.
func (r *ordeal) wasHard() {
	is := func(do string, yes bool) func(histories.Deed) bool {
		return func(d histories.Deed) bool { return d.Do == do && d.Yes == yes && d.Back != histories.Never }
	}
	held := func(why string) int {
		return len(r.rows(`SELECT 'x' FROM outbox WHERE status = 'review' AND detail LIKE '` + why + `'`))
	}
	a, g := r.accounts, r.refunds
	seen := map[string]int{
		"orders that fit": a.count(is("order", true)), "orders that did not": a.count(is("order", false)), "webhooks on account": a.count(is("webhook", true)),
		"repeats": a.count(func(d histories.Deed) bool { return d.Do == "order" && d.Repeat && d.Back != histories.Never }), "open calls on accounts": a.count(func(d histories.Deed) bool { return d.Back == histories.Never }),
		"refunds at the gateway": g.count(is("gateway", true)), "paid by hand": g.count(is("paid", true)), "parts too large": g.count(is("part", false)),
		"held by the gate": held("nothing was sent%") - held("%refund limit%"), "held by the limit": held("%refund limit%"), "plain orders": len(r.taken),
		"sends in doubt": held("%") - held("nothing was sent%"),
	}
	for i := range r.members {
		seen["drafts committed"] += int(r.members[i].trap.whole.Load())
		seen["drafts overtaken"] += int(r.members[i].trap.overtaken.Load())
	}
	r.t.Log(seen)
	for what, n := range seen {
		if n == 0 {
			r.t.Errorf("the run had no %s", what)
		}
	}
}
