//go:build integration && linux

package wine

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"comanda/e2e/internal/harness"
)

func relay(t *testing.T, dir string, flags ...string) *process {
	t.Helper()
	p := comanda(t, dir, slices.Concat([]string{"relay"}, harness.Quick, flags)...)
	p.awaitLine(`"msg":"relaying"`)
	return p
}

// The second relay may repeat the request only if the boot clock proves that the gateway still knows its key.
func TestReadmeKillEndsDone(t *testing.T) {
	t.Parallel()
	const counts = "SELECT (SELECT count(*) FROM ledger) || ' ' || status FROM outbox"
	dir := newFolder(t, "shop")
	server := serve(t, dir, "--db", "star.db", "--no-relay")
	server.giveNoCredit()
	server.order("ORD-2041", "accepted")
	gateway := newGateway(t)
	args := []string{"relay", "--db", "star.db", "--refund-url", gateway.url, "--refund-key-ttl", "24h"}

	// Only a Windows parent learns the exit code of a terminated process. Wine shows a Linux parent 0.
	first := start(t, dir, []string{"COMANDA_CRASH_AT=effect.after_send"}, "cmd", slices.Concat([]string{"/c", windowsPath(comandaExe(t))}, args)...)
	seen := func() string { return fmt.Sprintln(server.tickets(), first.output()) }
	polling(seen).Await(t, "the first request", func() bool { return gateway.requestCount() > 0 })
	code := first.wait()
	if code != 137 {
		t.Fatalf("the relay has exited with %d, not as a killed process:\n%s", code, first.output())
	}
	gateway.mustHaveRefunded(t, "ORD-2041")
	mustSelect(t, dir, "star.db", counts, "0 processing")

	second := comanda(t, dir, args...)
	polling(second.output).Await(t, "the ticket's end", func() bool {
		tickets := server.tickets()
		return tickets["done"]+tickets["review"] == 1
	})
	mustSelect(t, dir, "star.db", counts, "1 done")
	gateway.mustHaveRefunded(t, "ORD-2041")
}

// A relay that missed the other's lock file would take it for dead, and send its ticket again.
func TestTwoRelaysUnderTwoSpellingsShareNoTicket(t *testing.T) {
	t.Parallel()
	dir := newFolder(t, "Papelería")
	gateway := newGateway(t)
	flags := append(gateway.flags(), "--refund-concurrency", "1", "--refund-timeout", "1m")
	server := serve(t, dir, "--db", "Shop.db", "--no-relay")
	server.giveNoCredit()
	var orders []string
	for i := range 10 {
		orders = append(orders, fmt.Sprint("ORD-", i))
		server.order(orders[i], "accepted")
	}

	gateway.mu.Lock() // it responds only once each relay has a ticket
	respond := sync.OnceFunc(gateway.mu.Unlock)
	defer respond()
	first := relay(t, dir, append(flags, "--db", "shop.db")...)
	server.awaitTickets("processing", 1)
	second := relay(t, dir, append(flags, "--db", `..\PAPELERÍA\SHOP.DB`)...)
	server.awaitTickets("processing", 2)
	respond()

	server.awaitTickets("done", len(orders))
	gateway.mustHaveRefunded(t, orders...)
	if n := gateway.requestCount(); n != len(orders) {
		t.Errorf("%d tickets took %d requests", len(orders), n)
	}
	if all := matching(t, dir, "*.relay-*"); !slices.Equal(all, matching(t, dir, "Shop.db.relay-*")) {
		t.Errorf("the lock files are %q", all)
	}
	first.stop()
	second.stop()
	server.stop()
	mustBeTidy(t, dir)
}

func TestTwentyKillsUnderLoadLoseAndDoubleNothing(t *testing.T) {
	t.Parallel()
	dir := newFolder(t, "shop")
	gateway := newGateway(t)
	flags := append(gateway.flags(), "--retry-base", "100ms", "--retry-max", "1s")
	first := serve(t, dir, flags...)
	first.giveNoCredit()
	first.stop()
	var acknowledged, cutOff []string
	for round := range 20 {
		taken, cut := killUnderLoad(t, serve(t, dir, flags...), round)
		acknowledged = append(acknowledged, taken...)
		cutOff = append(cutOff, cut...)
	}

	server := serve(t, dir, flags...)
	for _, id := range cutOff { // a shop repeats only these
		server.call(http.MethodPost, "/webhooks/orders", orderBody(id))
	}
	all := slices.Concat(acknowledged, cutOff)
	server.awaitTickets("done", len(all))
	gateway.mustHaveRefunded(t, all...)
	server.stop()
	mustContain(t, comanda(t, dir, "doctor").succeeds(), ": 0 wrong")
	t.Logf("%d orders were acknowledged, and %d cut off; the gateway got %d requests", len(acknowledged), len(cutOff), gateway.requestCount())
}

// killUnderLoad sends orders from four senders, and kills the server after a number of them that varies with the round.
func killUnderLoad(t *testing.T, server *process, round int) (acknowledged, cutOff []string) {
	client := harness.NewClient()
	defer client.Close()
	killAt := 3 + round%7
	var mu sync.Mutex
	send := func(id string) (ok bool) {
		response, err := client.Order(t.Context(), server.url, orderBody(id))
		mu.Lock()
		defer mu.Unlock()
		if err != nil || response.Code != http.StatusOK {
			cutOff = append(cutOff, id)
			return false
		}
		acknowledged = append(acknowledged, id)
		if len(acknowledged) == killAt {
			server.kill()
		}
		return len(acknowledged) < killAt
	}
	var senders sync.WaitGroup
	for sender := range 4 {
		senders.Go(func() {
			for n := range killAt {
				if !send(fmt.Sprintf("ORD-%d-%d-%d", round, sender, n)) {
					return
				}
			}
		})
	}
	senders.Wait()
	if len(acknowledged) < killAt {
		t.Fatalf("after %d kills the server took only %d orders:\n%s", round, len(acknowledged), server.output())
	}
	return acknowledged, cutOff
}

// Windows refuses to read or write a byte that another handle has locked. Wine does not, but it refuses a second lock.
func TestLockedByteLiesBeyondTheLockFilesContents(t *testing.T) {
	t.Parallel()
	dir := newFolder(t, "shop")
	server := serve(t, dir)
	server.order("ORD-1", "accepted")
	server.awaitTickets("done", 1)
	locks := matching(t, dir, "*.relay-*")
	if len(locks) == 0 {
		t.Fatal("the server has no lock file")
	}
	probe := newProbe(t, dir)
	for _, name := range locks {
		// Half of the probed range is for the buffer of a read that goes past the end.
		size := must(os.Stat(filepath.Join(dir, name)))(t).Size()
		if size == 0 || size > 1<<19 {
			t.Errorf("%s has %d bytes", name, size)
		}
		if probe.do("lock-all", name) == nil {
			t.Errorf("%s is not locked at all", name)
		}
		noError(t, probe.do("lock-first-mib", name))
	}
}
