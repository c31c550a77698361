package e2e

import (
	"testing"

	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

const sqlReports = `SELECT substr(report, 17) FROM unclean_stops WHERE checked_at IS NOT NULL`

// A server that is killed with a ticket in hand says at the next start what became of it, once.
func TestRestartAfterAKillIsReported(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	p := shoptest.OnMigrated(t)
	s := must(p.Serve("relay.claimed:1"))(t)
	s.ExpectEnd()
	// The relay may claim, and die, before the answer is out.
	_, _ = p.Client.Order(t.Context(), s.URL, harness.OrderBody("EVT-1", "ORD-1", "CUS-7", "12.00", harness.Line{SKU: "A", Quantity: 1}))
	if err := s.WaitKilled(t.Context()); err != nil {
		t.Fatal(err)
	}
	s = must(p.Serve(""))(t)
	if err := p.Until(t.Context(), sqlReports, "after an unclean stop · in flight 1, resumed · acknowledged lost 0 (checked)"); err != nil {
		t.Fatal(err)
	}
	for range 2 { // a clean stop, and a start that has nothing to say
		if err := s.EndGently(t.Context()); err != nil {
			t.Fatal(err)
		}
		s = must(p.Serve(""))(t)
	}
	if n := must(p.Query(t.Context(), `SELECT count(*) FROM unclean_stops`))(t); n != "1" {
		t.Errorf("%s unclean stops are known, want one", n)
	}
	if n := must(p.Query(t.Context(), `SELECT count(*) FROM processes`))(t); n != "1" {
		t.Errorf("%s processes are known, want the one that runs", n)
	}
}
