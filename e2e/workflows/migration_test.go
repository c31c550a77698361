package workflows

import (
	"testing"
	"time"

	"comanda/schema"
	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

// migrateFrom104 has the rows look as schema 104 left them, and then runs the next migration.
func (sc *scene) migrateFrom104(asReleased string) {
	sc.t.Helper()
	steps, err := schema.Steps()
	if err == nil {
		_, err = sc.DB().Exec(asReleased + "; UPDATE runs SET deadline_above = 0;" + steps[104].SQL)
	}
	if err != nil {
		sc.t.Fatal(err)
	}
	sc.Advance(time.Minute)
}

func TestStoppedImportGoesOnAfterTheUpgrade(t *testing.T) {
	t.Parallel()
	sc := newScene(t, setup{maxRuns: 1, steps: []workflow.Step{{Name: "mail", Effect: "ship"}}})
	sc.will("ship", refuses)
	sc.begin()
	if _, err := sc.DB().Exec(`UPDATE runs SET queue_place = 0`); err != nil {
		t.Fatal(err)
	}
	sc.startRuns(1)
	sc.hasRuns(1, "queued = 1")
	sc.migrateFrom104("SELECT 1")
	sc.did("ship")
}

func TestKeptCancellationStopsAChildAfterTheUpgrade(t *testing.T) {
	t.Parallel()
	sc := newScene(t, shipsByChild())
	sc.begin()
	sc.migrateFrom104(`UPDATE runs SET order_cancelled = 1, cancelled_by = 'ticket' WHERE id = 1`)
	sc.ends("cancelled", "charge void")
}

func TestRerunKeepsNoChildThatWasUndoneByHandBeforeTheUpgrade(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	steps := []workflow.Step{{Name: "charge", Effect: "charge"}, {Name: "ship", Effect: "ship", After: []string{"charge"}}}
	sc := newScene(t, setup{steps: []workflow.Step{{Name: "box", Workflow: "box"}}, children: []workflow.Definition{{Name: "box", Steps: steps}}})
	sc.will("ship", refuses)
	sc.begin()
	sc.do("tickets", "discard", sc.id("ship"), "--yes", "--reason", "test")
	sc.act(goOn)
	sc.migrateFrom104("SELECT 1")
	sc.refusesToKeep("run", "dismissed")
}
