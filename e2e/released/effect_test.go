//go:build integration

package released

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

var byHandText = regexp.MustCompile("`(INSERT INTO outbox .*?)`\\)")

// An effect that was written after the released program's README, whose passage is kept in testdata as it was, still
// compiles, and today's program carries it out.
func TestReleasedEffect(t *testing.T) {
	t.Parallel()
	testrun.Long(t, "builds a second program")
	text := string(must(os.ReadFile("testdata/add-an-effect.md"))(t))
	blocks, insert := e2etest.GoBlocks.FindAllStringSubmatch(text, -1), byHandText.FindStringSubmatch(text)
	if len(blocks) != 2 || insert == nil {
		t.Fatalf("%d blocks of Go and the INSERT %q", len(blocks), insert)
	}
	p := shoptest.OnFile(t, e2etest.WithEffect(t, blocks[0][1], blocks[1][1]))
	server := must(p.Serve(""))(t)
	if err := p.ExecOutside(t.Context(), insert[1], 1); err != nil {
		t.Fatal(err)
	}
	e2etest.Await(t, p.File, `SELECT o.status, l.effect_type, e.effect_type FROM outbox o LEFT JOIN ledger l ON l.effect_key = o.idempotency_key
		LEFT JOIN external_effects_log e ON e.effect_key = o.idempotency_key`, "done | receipt | receipt")
	if err := p.EndAll(t.Context(), server); err != nil {
		t.Error(err)
	}
	if story, errs, _ := e2etest.Run(t, nil, p.Exe, "order", "show", "ORD-1", "--db", p.File); strings.Contains(story, "went out") || !strings.Contains(story, "no request was sent") {
		t.Errorf("the effect sent nothing, and its story is:\n%s%s", story, errs)
	}
	if graph, errs, _ := e2etest.Run(t, nil, p.Exe, "graph"); !strings.Contains(graph, "send-receipt [E]") {
		t.Errorf("the effect does not stand in the graph:\n%s%s", graph, errs)
	}
}
