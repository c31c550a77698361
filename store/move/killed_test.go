package move

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

// TestChild is the process of killAt.
func TestChild(t *testing.T) {
	var times int
	var work string
	var giveUp bool
	r := Request{pageRows: 25}
	if _, err := fmt.Sscanf(os.Getenv("MOVE_CHILD"), "%q %q %q %d %t", &r.From, &r.To, &work, &times, &giveUp); err != nil {
		return
	}
	r = r.at(work, func() {
		times--
		if times == 0 {
			self, _ := os.FindProcess(os.Getpid())
			ok(t, self.Kill())
			select {}
		}
	})
	if giveUp {
		t.Fatal(GiveUp(t.Context(), r, false))
	}
	moved(t, r)
}

func killAt(t *testing.T, r Request, work string, times int) {
	t.Helper()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestChild$")
	child.Env = append(os.Environ(), fmt.Sprintf("MOVE_CHILD=%q %q %q %d %t", r.From, r.To, work, times, work == "emptying"))
	if out, err := child.CombinedOutput(); fmt.Sprint(err) != "signal: killed" {
		t.Fatalf("not killed at %q: %v\n%s", work, err, out)
	}
}

// SIGKILL between any two steps, inside a page's transaction, and in the middle of giving up.
func TestKilledAnywhere(t *testing.T) {
	r := there(t)
	before := facts(t, r.From)
	for _, r := range []Request{r, r.back(t)} {
		for _, kill := range []struct {
			work   string
			times  int
			source bool
		}{
			{"closing the target", 1, true}, {"closing the source", 1, true}, {"copying outbox", 2, false}, {"emptying", 1, true},
			{"copying ledger", 2, false}, {"copying events", 2, false}, {"copying index_terms", 2, false},
			{"setting ids", 1, false}, {"sealing the source", 1, false}, {"opening the target", 1, false},
		} {
			killAt(t, r, kill.work, kill.times)
			if from, to := serves(t, r.From), serves(t, r.To); from != kill.source || to {
				t.Fatalf("killed at %q, the source serves: %v, the target: %v", kill.work, from, to)
			}
		}
		report, rows := moved(t, r), int64(0)
		for _, table := range report.Tables {
			rows += table.Rows
		}
		if diff := cmp.Diff(before, facts(t, r.To)); diff != "" || report.Resumed != rows || serves(t, r.From) {
			t.Errorf("%d of %d rows were there already; or the source serves; or: %s", report.Resumed, rows, diff)
		}
	}
}

func TestGiveUp(t *testing.T) {
	r := there(t)
	for i, r := range []Request{r, r.back(t)} {
		lost := Request{From: r.From, To: newFile(t)}
		if db.IsURL(r.To) {
			lost.To = pgtest.URL(t)
		}
		for _, c := range []struct {
			work string
			as   Request
		}{{"comparing", lost}, {"opening the target", r}} {
			interrupt(t, r, c.work)
			if g, err := GiveUp(t.Context(), c.as, false); err != nil || g.Epoch != (c.as.To == r.To) || g.Emptied != (c.as.To == r.To) || !serves(t, r.From) || serves(t, r.To) {
				t.Fatalf("given up at %q: %+v, %v", c.work, g, err)
			}
			byHand(t, r.From, `UPDATE alerts SET times = times + 1`) // the next move must not keep the old row
		}
		if !moved(t, r).Copy {
			t.Error("a source that had been sealed began no epoch")
		}
		for stated, r := range map[bool]Request{true: r, false: lost} {
			if _, err := GiveUp(t.Context(), r, stated); !errors.Is(err, db.ErrRefused) || serves(t, r.From) {
				t.Fatalf("a finished move was given up: %v", err)
			}
		}
		_, err := GiveUp(t.Context(), lost, true)
		ok(t, err)
		with(t, r.From, func(db *store.DB) {
			_, err := db.MoveIn(t.Context(), &outbox.Holder{}, "", false)
			if got := ask(t, db, `SELECT count(*) FROM epochs`); err != nil || got != fmt.Sprintf("[[%d]]", 3+i) {
				t.Errorf("epochs after a lost target: %s, %v", got, err)
			}
		})
	}
}
