//go:build linux

package e2e

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
)

// limitedTo returns a program that runs the built one under a limit of ulimit(1).
func limitedTo(t *testing.T, limit string) string {
	t.Helper()
	return programAfter(t, "ulimit "+limit+" || exit 99")
}

// acks are the orders of which a client was told that they are on disk.
type acks struct {
	mu      sync.Mutex
	tickets map[string][]string
	took    []time.Duration
	busy    int // answers 503, each with Retry-After
	wrong   []string
}

// send sends one order and notes the answer.
func (a *acks) send(ctx context.Context, c *harness.Client, base, order string) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, base+"/webhooks/orders",
		strings.NewReader(harness.OrderBody("EVT-"+order, order, "CUS-7", "100.00", harness.Line{SKU: "CF-ARA-500", Quantity: 1})))
	if err != nil {
		return false
	}
	req.Header.Set("Content-Type", "application/json")
	began := time.Now()
	res, err := c.HTTP.Do(req)
	if err != nil {
		return false
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case res.StatusCode == 200:
		a.tickets[order] = []string{"refund:" + order}
		a.took = append(a.took, time.Since(began))
	case res.StatusCode == 503 && res.Header.Get("Retry-After") != "":
		a.busy++
	default:
		a.wrong = append(a.wrong, fmt.Sprintf("%d %s", res.StatusCode, text))
	}
	return res.StatusCode == 200
}

// accepted counts the orders that were acknowledged so far.
func (a *acks) accepted() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.took)
}

// p99 is how long all but a hundredth of the accepted orders took at most.
func (a *acks) p99() time.Duration {
	if len(a.took) == 0 {
		return 0
	}
	slices.Sort(a.took)
	return a.took[(len(a.took)-1)*99/100]
}

// judge kills the server, starts it again, lets it drain, and looks whether all that was acknowledged is
// there, once.
func (a *acks) judge(t *testing.T, p *prove.Proof, server *harness.Child) {
	t.Helper()
	server.Kill()
	if err := server.WaitKilled(t.Context()); err != nil {
		t.Fatal(err)
	}
	again := must(p.Serve(""))(t)
	if err := p.UntilDrained(t.Context()); err != nil {
		t.Error(err)
	}
	if err := p.EndAll(t.Context(), again); err != nil {
		t.Error(err)
	}
	db := must(store.Open(t.Context(), p.File, db.Options{MustExist: true}))(t)
	defer db.Close()
	found := must(prove.Audit(t.Context(), db, "ORD-", a.tickets))(t)
	t.Logf("%d acknowledged, p99 %s; %d told to come again; after kill -9: %s", len(a.tickets), a.p99().Round(time.Millisecond), a.busy, found)
	if !found.OK() || len(a.wrong) > 0 {
		t.Errorf("wrong answers: %.3q; the file: %s", a.wrong, found)
	}
}

// memory is a line of the process's own account, in KiB.
func memory(t *testing.T, pid int, name string) int {
	t.Helper()
	text := string(must(os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)))(t))
	for l := range strings.SplitSeq(text, "\n") {
		if rest, ok := strings.CutPrefix(l, name+":"); ok {
			return must(strconv.Atoi(strings.Fields(rest)[0]))(t)
		}
	}
	t.Fatalf("no %s in\n%s", name, text)
	return 0
}

// A client opens connections until the server has no more to give, and keeps them. Accepted orders stay, the file and the
// relay go on working, nothing is answered with 500, and when the connections go the server takes orders again by itself.
func TestDescriptorsUsedUp(t *testing.T) {
	testrun.Slow(t, "waits in real time")
	t.Parallel()
	p := shoptest.OnFile(t, limitedTo(t, "-n 200"))
	server := must(p.Serve(""))(t)
	a := &acks{tickets: map[string][]string{}}
	if !a.send(t.Context(), p.Client, server.URL, "ORD-BEFORE") {
		t.Fatal("no order is taken")
	}
	p.Client.Close()
	addr := strings.TrimPrefix(server.URL, "http://")
	var held []net.Conn
	for range 400 {
		c, err := net.DialTimeout("tcp", addr, time.Second)
		if err != nil {
			break // not even the queue of the kernel has room
		}
		held = append(held, c)
	}
	fds := len(must(os.ReadDir(fmt.Sprintf("/proc/%d/fd", server.PID)))(t))
	short, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	a.send(short, p.Client, server.URL, "ORD-DURING")
	cancel()
	relay := must(p.Relay("relay", ""))(t) // the file can be opened and worked on
	for _, c := range held {
		c.Close()
	}
	sent := 0
	e2etest.Patiently(nil).Await(t, "the server to accept an order again", func() bool {
		sent++
		return a.send(t.Context(), p.Client, server.URL, fmt.Sprint("ORD-AFTER-", sent))
	})
	if err := server.Unexpected(); err != nil {
		t.Error(err)
	}
	t.Logf("%d connections against 200 descriptors, of which the server had %d in use", len(held), fds)
	if fds >= 200 {
		t.Errorf("the server had %d descriptors in use: none was left for the file", fds)
	}
	if err := p.EndAll(t.Context(), relay); err != nil {
		t.Error(err)
	}
	a.judge(t, p, server)
}

// holdUpWriters has another client hold the file's write lock until the server has refused an order.
func holdUpWriters(t *testing.T, p *prove.Proof, a *acks) {
	t.Helper()
	o := must(harness.OpenOutside(p.File))(t)
	must(o.Exec(t.Context(), "BEGIN IMMEDIATE"))(t)
	e2etest.Patiently(nil).Await(t, "an order to be refused with 503", func() bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		return a.busy > 0
	})
	must(o.Exec(t.Context(), "ROLLBACK"))(t)
	if err := o.Close(); err != nil {
		t.Error(err)
	}
}

// Ten times as many clients as the server takes at once, and large bodies among them, in a process that is to
// make do with 64 MiB: who can't be served is told to come again, some are served, the memory stays
// sane, and after kill -9 everything that was acknowledged is there.
func TestFlood(t *testing.T) {
	clients, lasts := 1200, 3*time.Second
	if given := os.Getenv("COMANDA_PRESSURE"); given != "" {
		clients, lasts = 2000, must(time.ParseDuration(given))(t)
	} else {
		testrun.Long(t, "a flood")
	}
	p := shoptest.OnFile(t, limitedTo(t, "-n 4096; export GOMEMLIMIT=64MiB; :"))
	server := must(p.Serve(""))(t)
	a := &acks{tickets: map[string][]string{}}
	// A busy machine serves nobody in the first seconds, so the flood goes on until enough orders have come through it.
	const enough = 20
	began := time.Now()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var all sync.WaitGroup
	for i := range clients {
		all.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				a.send(ctx, p.Client, server.URL, fmt.Sprintf("ORD-%d-%d", i, n))
			}
		})
	}
	var large, refused int
	big := strings.Repeat(" ", 1<<20-1)
	var mu sync.Mutex
	for range 40 { // each holds a megabyte until it is told what comes of it
		all.Go(func() {
			for ctx.Err() == nil {
				got, _ := p.Client.Order(ctx, server.URL, big)
				if got.Code == 0 {
					continue // the flood is over
				}
				mu.Lock()
				large++
				if got.Code == 503 {
					refused++
				} else if got.Code != 400 {
					a.wrong = append(a.wrong, got.String())
				}
				mu.Unlock()
			}
		})
	}
	holdUpWriters(t, p, a) // so that more pile up than are taken at once, on a fast machine too
	time.Sleep(time.Until(began.Add(lasts)))
	e2etest.Patiently(nil).Await(t, "orders to get through the flood", func() bool { return a.accepted() >= enough })
	cancel()
	all.Wait()
	if err := server.Unexpected(); err != nil {
		t.Error(err)
	}
	hwm := memory(t, server.PID, "VmHWM")
	t.Logf("%d large bodies, %d of them told to come again; the process held %d MiB at most", large, refused, hwm>>10)
	if hwm > 300<<10 {
		t.Errorf("the process held %d KiB", hwm)
	}
	a.judge(t, p, server)
}
