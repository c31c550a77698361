package e2e

import (
	"context"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store"
	"comanda/store/testrun"
)

// How the soak is made up.
const (
	soakTime    = 15 * time.Second
	soakKills   = 10 // a busy machine takes longer than soakTime for so many
	soakClients = 8
)

// soak is a storm in which a relay of its own is killed too.
type soak struct {
	*prove.Storm
	relay *harness.Child
	kills int
}

// Whatever is killed, and however often an order is sent again: each acknowledged order is there with
// exactly its effects. Lost 0, doubled 0.
func TestSoak(t *testing.T) {
	testrun.Long(t, "a soak")
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	s := &soak{Storm: prove.NewStorm(shoptest.OnFile(t, e2etest.BuiltProgram(t)), "")}
	if err := s.Start("", "--lease", "2s"); err != nil {
		t.Fatal(err)
	}
	s.startRelay(t)
	if err := s.Open(t.Context()); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var clients sync.WaitGroup
	for i := range soakClients {
		clients.Go(func() { s.Send(ctx, i, rand.New(rand.NewPCG(seed, uint64(i)))) })
	}
	s.killAgainAndAgain(t, rand.New(rand.NewPCG(seed, soakClients)))
	cancel()
	clients.Wait()
	if err := s.Proof.UntilDrained(t.Context()); err != nil {
		t.Error(err)
	}
	if err := s.Proof.EndAll(t.Context(), s.relay, s.Server.Load()); err != nil {
		t.Error(err)
	}
	s.judge(t)
}

func (s *soak) startRelay(t *testing.T) {
	t.Helper()
	s.relay = must(s.Proof.Relay("relay", "", "--lease", "2s", "--batch", "7"))(t)
}

// killAgainAndAgain kills one of the two at random moments and starts it again, for soakTime and at least soakKills times.
func (s *soak) killAgainAndAgain(t *testing.T, r *rand.Rand) {
	t.Helper()
	for began := time.Now(); time.Since(began) < soakTime || s.kills < soakKills; {
		time.Sleep(time.Duration(100+r.IntN(200)) * time.Millisecond)
		s.kills++
		if r.IntN(2) == 0 {
			if err := s.Restart(t.Context(), "", "--lease", "2s"); err != nil {
				t.Fatal(err)
			}
			continue
		}
		s.relay.Kill()
		if err := s.relay.WaitKilled(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.startRelay(t)
	}
}

// judge looks at the closed file.
func (s *soak) judge(t *testing.T) {
	t.Helper()
	db := must(store.Open(t.Context(), s.Proof.File, store.Options{MustExist: true}))(t)
	defer db.Close()
	a := must(prove.Audit(t.Context(), db, s.Prefix, s.Acknowledged))(t)
	t.Logf("%d kills; %d answers to orders sent again, %d sends without an answer; %s", s.kills, s.Resent, s.Unanswered, a)
	if !a.OK() || len(s.Wrong) > 0 {
		t.Errorf("wrong answers: %q; the file: %s", s.Wrong, a)
	}
	if a.Orders < 50 {
		t.Errorf("too little happened for this to say anything: %d orders, %d kills", a.Orders, s.kills)
	}
	if locks := must(filepath.Glob(s.Proof.File + ".relay-*"))(t); len(locks) > 0 {
		t.Errorf("lock files of dead relays are left: %q", locks)
	}
}
