package e2e

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"comanda/store/testrun"
)

var (
	goBlocks   = regexp.MustCompile("(?s)```go\n(.*?)```\n")
	effectsMap = regexp.MustCompile(`func effectsByTicket\(\) .*\n\treturn map.*\{\n`)
	byHandText = regexp.MustCompile("`(INSERT INTO outbox .*?)`\\)")
)

// An effect that was written after the released program's README, whose passage is kept in testdata as it was, still
// compiles, and today's program carries it out.
func TestReleasedEffect(t *testing.T) {
	t.Parallel()
	testrun.Long(t, "builds a second program")
	text := string(must(os.ReadFile("testdata/released/add-an-effect.md"))(t))
	blocks, insert := goBlocks.FindAllStringSubmatch(text, -1), byHandText.FindStringSubmatch(text)
	if len(blocks) != 2 || insert == nil {
		t.Fatalf("%d blocks of Go and the INSERT %q", len(blocks), insert)
	}
	p := onFile(t, withEffect(t, blocks[0][1], blocks[1][1]))
	server := must(p.serve(""))(t)
	if err := p.execOutside(t.Context(), insert[1], 1); err != nil {
		t.Fatal(err)
	}
	await(t, p.file, `SELECT o.status, l.effect_type, e.effect_type FROM outbox o LEFT JOIN ledger l ON l.effect_key = o.idempotency_key
		LEFT JOIN external_effects_log e ON e.effect_key = o.idempotency_key`, "done | receipt | receipt")
	if err := p.endAll(t.Context(), server); err != nil {
		t.Error(err)
	}
	if story, errs, _ := run(t, nil, p.exe, "order", "show", "ORD-1", "--db", p.file); strings.Contains(story, "went out") || !strings.Contains(story, "no request was sent") {
		t.Errorf("the effect sent nothing, and its story is:\n%s%s", story, errs)
	}
	if graph, errs, _ := run(t, nil, p.exe, "graph"); !strings.Contains(graph, "send-receipt [E]") {
		t.Errorf("the effect does not stand in the graph:\n%s%s", graph, errs)
	}
}

// withEffect builds the program with one effect more: its file, and its line in main's map.
func withEffect(t *testing.T, effect, line string) string {
	t.Helper()
	main := readText(t, "../main.go")
	at := effectsMap.FindStringIndex(main)
	if at == nil {
		t.Fatal("main.go has no map of effects in effectsByTicket")
	}
	return builtWith(t, map[string]string{"main.go": main[:at[1]] + line + main[at[1]:], "effects/send_receipt.go": effect})
}

// .ci/api lets a type move behind an alias, and nothing else that apidiff reports.
func TestReleasedNamesAreJudged(t *testing.T) {
	const moved = "- ./store.(*Tx).Order: changed from func(string) (*comanda/store.Order, ...error) to func(string) (*comanda/store/internal/shop.Order, ...error)\n"
	for report, passes := range map[string]bool{
		"":    true,
		moved: true,
		"- ./store.Order: changed from Order to comanda/store/internal/shop.Order\n":                 true,
		moved + "- ./store.SignOf: removed\n":                                                        false,
		"- ./store.Order: changed from Order to comanda/store/internal/shop.Sale\n":                  false,
		"- ./store.Add: changed from func(...Order) to func(...comanda/store/internal/shop.Order)\n": true,
		"- ./store.Add: changed from func(Order) to func(...comanda/store/internal/shop.Order)\n":    false,
		"- ./store.Part: old is comparable, new is not\n":                                            false,
		"- ./relay.Effect.Ask: added\n":                                                              false,
	} {
		cmd := exec.Command("bash", "../.ci/api", "--judge")
		cmd.Stdin = strings.NewReader(report)
		if out, err := cmd.CombinedOutput(); (err == nil) != passes {
			t.Errorf("%q: %v\n%s", report, err, out)
		}
	}
}
