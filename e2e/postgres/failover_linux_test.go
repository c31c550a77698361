//go:build integration

package postgres

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

// The standby stops receiving, waits for it are cancelled, and then the primary is killed: nothing acknowledged is lost.
func TestPostgresFailsOverToSynchronousStandby(t *testing.T) {
	primary := serverToBreak(t, "synchronous_commit=off")
	standby := pgtest.Standby(t, primary, pglab.Sync)
	tr := newTrade(t, primary.URL(standby))
	a, b := must(tr.Serve(""))(t), must(tr.Serve(""))(t)
	if log := a.Complain("").Error(); !strings.Contains(log, "synchronous_commit is off") {
		t.Errorf("the start is silent about synchronous_commit: %s", log)
	}
	stop := tr.load(a, b)
	tr.takes(60)
	standby.Link.Hold()
	tr.await("refusals of orders and of their copies", func() bool {
		must(pglab.Ask(t.Context(), primary.URL(), `SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'`))(t)
		tr.mu.Lock()
		defer tr.mu.Unlock()
		return len(tr.refusals) > 2*tradeSenders
	})
	primary.Kill()
	tr.do(standby.Promote(t.Context()))
	tr.takes(60)
	stop()
	tr.endsWell(standby.URL(), a)
}

// Two servers add up exactly what an asynchronous standby lacks, and go on once an operator accepts the loss.
func TestPostgresFailsOverToAsynchronousStandby(t *testing.T) {
	primary := serverToBreak(t)
	standby := pgtest.Standby(t, primary, pglab.Async)
	tr := newTrade(t, primary.URL(standby))
	busy, idle := must(tr.Serve(""))(t), must(tr.Serve("", "--no-relay"))(t)
	stop := tr.load(busy, idle)
	tr.takes(40)
	tr.do(standby.Await(t.Context(), `SELECT count(*) > 10 FROM orders`))
	standby.Link.Hold()
	tr.takes(60)
	stop()
	stop = tr.load(busy)
	tr.takes(20)
	primary.Kill()
	idle.Halt() // so that its part comes later
	first := tr.logs(busy, "acknowledged orders are missing")
	tr.do(standby.Promote(t.Context()))
	first()
	stop()

	orders, deliveries := tr.missing(standby.URL())
	sentence := fmt.Sprintf(`"%d acknowledged orders are missing from the database, and %d acknowledged messages`, orders, deliveries)
	whole := tr.logs(busy, sentence)
	idle.Resume()
	whole()
	for _, s := range []*harness.Child{busy, idle, must(tr.Serve(""))(t)} {
		tr.readyz(s, sentence)
		if tr.sell(s, 1) || tr.sell(s, 2) {
			t.Error("an order was taken before the loss was accepted")
		}
	}
	tr.command("doctor", "--accept-loss")
	for _, n := range slices.Clone(tr.taken) {
		tr.sell(idle, n)
	}
	tr.endsWell(standby.URL(), busy)
}

// Two busy servers go through a clean switchover to an asynchronous standby, and no refund waits for an operator.
func TestPostgresSwitchesOverToAsynchronousStandby(t *testing.T) {
	primary := serverToBreak(t)
	standby := pgtest.Standby(t, primary, pglab.Async)
	tr := newTrade(t, primary.URL(standby))
	a, b := must(tr.Serve(""))(t), must(tr.Serve(""))(t)
	stop := tr.load(a, b)
	tr.takes(60)
	primary.Stop()
	tr.do(standby.Promote(t.Context()))
	tr.takes(60)
	stop()
	epochs := must(pglab.Ask(t.Context(), standby.URL(), `SELECT count(*) FROM epochs`))(t)
	if epochs != "0" {
		t.Fatal(a.Complain("has begun an epoch"))
	}
	tr.endsWell(standby.URL(), a)
}

func TestPostgresStopBeforeComparing(t *testing.T) {
	server := serverToBreak(t)
	tr := newTrade(t, server.URL())
	s := must(tr.Serve(""))(t)
	tr.sell(s, 2)
	warning := tr.logs(s, "stops before it could compare")
	server.Kill()
	began := time.Now()
	tr.do(s.EndGently(t.Context()))
	t.Logf("the stop took %s", time.Since(began))
	var said struct{ Check string }
	tr.do(json.Unmarshal([]byte(warning()), &said))
	tr.do(server.Start(t.Context()))
	if out := tr.command("sql", said.Check); !slices.Contains(strings.Fields(out), "1") {
		t.Errorf("%s: %s", said.Check, out)
	}
}

// The tickets of a process that died on another machine wait neither for its lease nor for the schedule.
func TestPostgresTakesOverFromAnotherMachine(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	tr := newTrade(t, pgtest.URL(t))
	tr.sell(must(tr.Serve("", "--no-relay"))(t), 2)
	doomed := must(tr.Relay("doomed", "relay.claimed:stop", "--lease", "1h"))(t)
	tr.do(doomed.WaitStopped(t.Context()))
	must(pglab.Ask(t.Context(), tr.File, fmt.Sprint(`UPDATE heartbeats SET machine = 'another' WHERE pid = `, doomed.PID)))(t)
	doomed.Kill()
	c := harness.Command{Exe: tr.Exe, Dir: tr.Dir, Name: "heir", Args: []string{"relay", "--schedule", "@every 1h", "--log-format", "json"}}
	tr.GiveDatabase(&c)
	tr.Children = append(tr.Children, must(c.Start())(t))
	began := time.Now()
	tr.do(tr.Until(t.Context(), `SELECT status FROM outbox`, "done"))
	t.Logf("taken over after %s", time.Since(began))
}
