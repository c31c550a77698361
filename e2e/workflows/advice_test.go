package workflows

import (
	"encoding/json"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

// warns requires `config check` to succeed with a warning that has a text, or with none if that text is empty.
func (sc *scene) warns(want string) {
	sc.t.Helper()
	var report struct{ Warnings []string }
	check(sc.t, json.Unmarshal([]byte(sc.command("config", "check", "--json")), &report))
	got := strings.Join(report.Warnings, "\n")
	isNeedless := want == "" && got != ""
	if isNeedless || !strings.Contains(got, want) {
		sc.t.Fatalf("config check warns %q, want %q", got, want)
	}
}

// startOrder runs the workflow "order" of some settings, which is where `config check` looks. The second parcel is rejected.
func startOrder(t *testing.T, settings string) *scene {
	sc := newScene(t, setup{steps: withoutUndos(checkout()), settings: settings})
	sc.will("ship", succeeds, refuses)
	sc.do("runs", "start", "order", "--key", "run")
	return sc
}

func TestParentAsksAboutItsChildsPivot(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	const settings = `
workflow.line.step = [
  { name = "reserve", effect = "reserve", undo = "free" },
  { name = "ship", effect = "ship", after = ["reserve"], pivot = true },
]
workflow.order.step = [
  { name = "charge", effect = "charge", undo = "void" },
  { name = "lines", workflow = "line", after = ["charge"], each = "[{}, {}]", parallel = 1, undo = "recall" },
]`
	sc := startOrder(t, settings)
	sc.waits("rolling_back", "irreversible", "lines")
	sc.did("charge reserve ship reserve free")
	sc.act(goOn)
	sc.ends("rolled_back", "charge reserve ship reserve free recall void")

	sc = startOrder(t, strings.Replace(settings, `undo = "recall"`, "pivot = true", 1))
	sc.waits("running", "child_failed", "lines")
	sc.did("charge reserve ship reserve free")
}

func TestOptionalStepThatFailsByItsResultStaysDone(t *testing.T) {
	testrun.Slow(t, "several commands, each of which opens the database")
	t.Parallel()
	const settings = `workflow.order.step = [{ name = "charge", effect = "charge", undo = "void", fail-when = "true", optional = true }]`
	sc := startOrder(t, settings)
	sc.warns("Leave optional out")
	sc.ends("completed", "charge")

	startOrder(t, strings.Replace(settings, `undo = "void", `, "", 1)).warns("without any compensation")

	sc = startOrder(t, strings.Replace(settings, ", optional = true", "", 1))
	sc.warns("")
	sc.ends("rolled_back", "charge void")
}
