//go:build integration

package released

import (
	"fmt"
	"path/filepath"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// Today's program opens the file that the released one left when it was killed: every row is as it was, the tickets go on,
// a refund with an unknown outcome waits for a person, and doctor finds nothing wrong.
func TestReleasedFile(t *testing.T) {
	t.Parallel()
	testrun.Slow(t, "takes over a second")
	if *released != "" {
		makeReleasedFile(t)
	}
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	e2etest.Unpack(t, p.File)
	w := must(p.World("24h"))(t)
	flags := p.ToWorld(w, []string{"--refund-key-ttl", "0"})

	server := must(p.Serve("", append(flags, "--no-relay")...))(t)
	e2etest.SameRows(t, e2etest.Unpack(t, filepath.Join(t.TempDir(), "before.db")), p.File)
	if err := p.EndAll(t.Context(), server); err != nil {
		t.Fatal(err)
	}

	server = must(p.Serve("", flags...))(t)
	e2etest.Await(t, p.File, prove.SQLWaiting, "0")
	e2etest.Await(t, p.File, `SELECT aggregate_id, status FROM outbox WHERE status <> 'done' ORDER BY id`, "ORD-dead | dead\nORD-review | review\nORD-unknown | review")
	for _, words := range [][]string{{"1"}, {"6", "--confirm", "send again"}} {
		if _, errs, code := e2etest.Run(t, nil, p.Exe, append([]string{"tickets", "retry", "--reason", "the gateway has no such refund", "--db", p.File}, words...)...); code != 0 {
			t.Errorf("retry %q exits with %d: %s", words, code, errs)
		}
	}
	e2etest.Await(t, p.File, `SELECT count(*), group_concat(iif(status = 'done', NULL, id)) FROM outbox`, "9 | 5")
	if n := must(p.WorldCount(t.Context(), w, "refund:ORD-unknown"))(t); n != "1" {
		t.Errorf("the unknown refund was carried out %s times, want once", n)
	}
	again := must(p.Client.Order(t.Context(), server.URL, e2etest.ReleasedOrder("ORD-refund", "CUS-7")))(t)
	if again.Body.Status != "duplicate" || fmt.Sprint(again.Body.Tickets) != "[refund:ORD-refund]" {
		t.Errorf("an event that the released program took is answered with %s", again)
	}
	if out, errs, code := e2etest.Run(t, nil, p.Exe, "doctor", "--db", p.File); code != 0 {
		t.Errorf("doctor exits with %d: %s\n%s", code, errs, out)
	}
}
