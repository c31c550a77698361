package relay

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"comanda/relay/config"
	"comanda/relay/internal/relaytest"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// deaths are the ways in which the ticket of O-7 kills the process that carries it out.
var deaths = map[string]func(){
	"exits": func() { os.Exit(7) },
	"killed": func() {
		if self, err := os.FindProcess(os.Getpid()); err == nil {
			_ = self.Kill()
		}
		select {}
	},
	"panics": func() { go panic("not in the worker's own goroutine"); select {} },
}

// deathInCheck is one more: the effect has Check alone, and that exits.
const deathInCheck = "exits in Check"

// childRelay drains the file at path in a process of its own; the ticket of O-7 kills that process.
func childRelay(path string) int {
	ctx := context.Background()
	db, err := store.Open(ctx, path, db.Options{})
	if err != nil {
		fmt.Println(err)
		return 1
	}
	holder, err := db.NewHolder(ctx, 4)
	if err != nil {
		fmt.Println(err)
		return 1
	}
	r := NewRunner(Options{Settings: config.Settings{DB: db, Holder: holder, Workers: 4, Effects: map[string]config.Effect{"test": relaytest.Carrier{Name: "test", Do: func(_ context.Context, w outbox.Work) error {
		if w.AggregateID == "O-7" {
			deaths[os.Getenv("RELAY_TEST_DEATH")]()
		}
		return nil
	}}}}})
	if os.Getenv("RELAY_TEST_DEATH") == deathInCheck {
		r.opt.Effects["test"] = relaytest.Checker(func(payload string) error {
			if payload != "{}" {
				os.Exit(7)
			}
			return nil
		})
	}
	for {
		tally, err := r.RunOnce(ctx)
		if err != nil {
			fmt.Println(err)
			return 1
		}
		if tally.Claimed == 0 {
			return 0
		}
	}
}

// A ticket that kills the process, however it does, is set aside after five crashes that were surely its own; the
// others are carried out in the meantime.
func TestTicketThatKillsTheProcess(t *testing.T) {
	testrun.Slow(t, "starts several processes")
	for _, death := range append(slices.Sorted(maps.Keys(deaths)), deathInCheck) {
		t.Run(death, func(t *testing.T) { dieOf(t, death) })
	}
}

func dieOf(t *testing.T, death string) {
	db := relaytest.OpenFile(t)
	relaytest.Put(t, db, 40)
	setTicket(t, db, `payload = '{"kills":true}'`, 7)
	for crashes := 0; ; crashes++ {
		child := exec.Command(os.Args[0])
		child.Env = append(os.Environ(), "RELAY_TEST_CHILD="+pgtest.Address(t, db.Path()), "RELAY_TEST_DEATH="+death)
		out, err := child.CombinedOutput()
		if err == nil {
			break
		}
		if code := child.ProcessState.ExitCode(); code == 1 {
			t.Fatalf("child ended with %d: %s", code, out)
		}
		if crashes > 20 {
			t.Fatalf("the ticket is never parked: %+v %s", relaytest.Ticket(t, db, 7), out)
		}
	}
	if got := relaytest.Ticket(t, db, 7); got.Status != "review" || got.Crashes != 5 || !strings.Contains(got.Detail, "crashes the process") {
		t.Errorf("the ticket that kills is %s with %d crashes, %q; want review with 5", got.Status, got.Crashes, got.Detail)
	}
	if c := relaytest.Counts(t, db); c.Done != 39 || c.Review != 1 {
		t.Errorf("%+v, want 39 done and 1 in review", c)
	}
	for id := int64(1); id <= 40; id++ { // an innocent one is alone after two charges and then cleared
		if got := relaytest.Ticket(t, db, id); id != 7 && got.Crashes > 2 {
			t.Errorf("ticket %d was charged with %d crashes", id, got.Crashes)
		}
	}
	if n := effectsOf(t, db, "order_id = 'O-7'"); n != 0 {
		t.Errorf("%d effects of the ticket that never ended", n)
	}
}
