package e2e

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// The dials of the file are right at the first scrape after a kill, and tell of both relays; a relay that hangs is told
// by its last pass, which another process hears of every 30 s, while the other goes on.
func TestMetricsAfterAKill(t *testing.T) {
	testrun.Slow(t, "waits in real time")
	t.Parallel()
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	s := must(p.Serve("", "--no-relay"))(t)
	for i := range 3 {
		body := harness.OrderBody(fmt.Sprintf("EVT-%d", i), fmt.Sprintf("ORD-%d", i), "CUS-7", "2154.00", harness.Line{SKU: "CF-ARA-500", Quantity: 12})
		if a, err := p.Client.Order(t.Context(), s.URL, body); err != nil || a.Body.Status != "accepted" {
			t.Fatal(a, err)
		}
	}
	s.Kill()
	if err := s.WaitGone(t.Context()); err != nil {
		t.Fatal(err)
	}
	s = must(p.Serve("", "--no-relay"))(t)
	wantMetrics(t, p, s, `comanda_outbox_tickets{state="pending",target="refund"} 3`, `comanda_outbox_tickets_created_total 3`, `comanda_file_readable 1`, `comanda_relays 0`)

	quick := must(p.Relay("relay 1", "", "--schedule", "@every 1s"))(t)
	hung := must(p.Relay("relay 2", "", "--schedule", "@every 1s"))(t)
	wantMetrics(t, p, s, `comanda_outbox_tickets{state="pending",target="refund"} 0`, `comanda_outbox_tickets{state="done",target="refund"} 3`, `comanda_relays 2`)
	t.Run("hung", func(t *testing.T) {
		testrun.Long(t, "a wait of 40 s")
		hung.Halt()
		defer hung.Resume()
		awaitMetrics(t, p, s, "a relay that hangs", func(text string) bool {
			return metric(text, `comanda_relay_last_pass_seconds{relay="oldest"}`) > 40 && metric(text, `comanda_relay_last_pass_seconds{relay="newest"}`) < 35
		})
	})
	if err := p.EndAll(t.Context(), quick, hung, s); err != nil {
		t.Error(err)
	}
}

// wantMetrics waits until a scrape has these lines.
func wantMetrics(t *testing.T, p *prove.Proof, s *harness.Child, lines ...string) {
	t.Helper()
	awaitMetrics(t, p, s, strings.Join(lines, ", "), func(text string) bool {
		for _, l := range lines {
			if !strings.Contains(text, l+"\n") {
				return false
			}
		}
		return true
	})
}

func awaitMetrics(t *testing.T, p *prove.Proof, s *harness.Child, what string, right func(text string) bool) {
	t.Helper()
	var text string
	e2etest.Patiently(func() string { return text }).Await(t, what, func() bool {
		answer := must(p.Client.HTTP.Get(s.URL + "/metrics"))(t)
		defer answer.Body.Close()
		text = string(must(io.ReadAll(answer.Body))(t))
		return right(text)
	})
}

// metric is the value of a series, or -1.
func metric(text, series string) float64 {
	_, after, found := strings.Cut(text, "\n"+series+" ")
	if !found {
		return -1
	}
	var value float64
	if _, err := fmt.Sscan(after, &value); err != nil {
		return -1
	}
	return value
}
