//go:build integration

package growth

import (
	"os"
	"testing"

	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

const workflow = `
[[workflow.welcome.step]]
name   = "greet"
effect = "mail"

[[workflow.welcome.step]]
name   = "visit"
after  = ["greet"]
effect = "mail"
`

// SQLite compiles each statement of an order, a sale, a send, a workflow's step or a page once, and not at every call.
func TestNoStatementIsPreparedAgain(t *testing.T) {
	testrun.Slow(t, "runs the whole program")
	pgtest.FileOnly(t, "SQLite's prepared statements")
	traceFiles()
	s := newShop(t, storetest.File(t, "shop.db"), true)
	config, err := os.ReadFile(s.config)
	s.must(err)
	s.must(os.WriteFile(s.config, append(config, workflow...), 0o600))
	s.restart()

	work := func() {
		round := s.newRound()
		for _, j := range journeys {
			s.travel(j, round)
		}
		ticket("a run", "welcome").run(s, round)
		testrun.Await(t, "the run to complete", func() bool {
			return s.number(`SELECT count(*) FROM runs WHERE state = 'completed'`) == int64(s.rounds)
		})
		for _, path := range pages {
			s.call("GET", path, "")
		}
	}
	work() // a connection's first pragmas expire the statements that it has prepared by then
	first, second := fileMeter(work), fileMeter(work)
	if len(second) < 100 {
		t.Fatalf("the meter has seen only %d statements", len(second))
	}
	for text, c := range second {
		// A background job may expire a statement once, such as by taking a reader into use.
		if c.reprepared > 0 && first[text].reprepared > 0 {
			t.Errorf("prepared again %d times in %d calls: %s", c.reprepared, c.calls, brief(text))
		}
	}
}
