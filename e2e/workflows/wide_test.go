package workflows

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// The step has more elements than a window, and than a page of results.
func TestWideStepIsReadInPages(t *testing.T) {
	testrun.Slow(t, "a step with many elements")
	t.Parallel()
	steps := checkout()
	steps[0].Each = "[range(42)]"
	steps[0].UndoPayload = "[.item, .result.id]"
	steps[1].Payload = ".steps.reserve | map(.id) | [(unique | length), last]"
	sc := newScene(t, setup{steps: steps, others: asFunc})
	sc.will("charge", refuses)
	sc.begin()
	sc.Require("run", "rolled_back")
	sc.sent("charge", `[42,"reserve-42"]`)
	sc.sent("free", `[41,"reserve-42"]`)

	shown := sc.command("runs", "show", "1", "--json")
	var indented bytes.Buffer
	check(t, json.Indent(&indented, []byte(shown), "", "  "))
	hasAllResults := strings.Count(shown, `"reserve-`) == 2*42 && strings.Count(shown, `"free-`) == 42
	if shown != indented.String() || !hasAllResults {
		t.Errorf("runs show printed %s", shown)
	}

	db, err := openStore(sc.file, sc.Box)
	check(t, err)
	defer db.Close()
	var outline runs.RunStory
	check(t, db.View(t.Context(), func(tx *outbox.Tx) (err error) {
		outline, err = runs.In(tx).RunOutline(1)
		return err
	}))
	last := outline.Steps[len(outline.Steps)-1]
	if last.Status != workflow.Done || last.Result != "" || !last.Unread {
		t.Errorf("the outline ends with %+v", last)
	}
}
