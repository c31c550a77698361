package workflows

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the customers' zones, whatever the machine knows

	"comanda/e2e/comandatest"
	"comanda/store/lab/testrun"
)

const scheduleRecipe = "Run a schedule for each customer"

func dailyReport(customer, zone, slot string) string {
	return fmt.Sprintf(`{"customer":%q,"cron":"0 9 * * *","zone":%q,"slot":%q}`, customer, zone, slot)
}

// startReports starts a schedule whose first report is due in an hour, and each later one a day after that.
func startReports(t *testing.T, prepare func(*scene) http.Handler, zone string) (*scene, comandatest.Options) {
	t.Helper()
	testrun.Slow(t, "a check of the recipe's settings, and its runs")
	t.Parallel()
	sc := &scene{t: t, services: newServices()}
	began := time.Date(2024, time.March, 1, 8, 0, 0, 0, time.UTC)
	options := comandatest.Options{Settings: settingsInManual(t, "recipes", scheduleRecipe), Services: prepare(sc), Now: began}
	sc.Box = comandatest.Open(t, options)
	sc.do("runs", "start", "reports", "--key", "run", "--input", dailyReport("ana", zone, "2024-03-01T09:00:00Z"))
	return sc, options
}

func TestRecipeSchedule(t *testing.T) {
	testrun.Slow(t, "a check of the recipe's settings, and its runs")
	t.Parallel()
	sc := &scene{t: t}
	var reports []string
	service := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var report struct{ Customer string }
		err := json.NewDecoder(r.Body).Decode(&report)
		if err != nil {
			t.Error(err)
		}
		reports = append(reports, report.Customer+" "+sc.Now().UTC().Format("02T15:04"))
		w.WriteHeader(http.StatusNoContent)
	})
	reported := func(want string) {
		t.Helper()
		got := strings.Join(reports, ", ")
		if got != want {
			t.Fatalf("the reports are %q, want %q", got, want)
		}
		reports = nil
	}
	began := time.Date(2024, time.March, 9, 0, 0, 0, 0, time.UTC) // the day before New York's summer time
	options := comandatest.Options{Settings: settingsInManual(t, "recipes", scheduleRecipe), Services: service, Now: began}
	sc.Box = comandatest.Open(t, options)
	sc.warns("")
	sc.do("runs", "start", "reports", "--key", "reports:ana", "--input", dailyReport("ana", "Europe/Madrid", "2024-03-09T08:00:00Z"))
	sc.do("runs", "start", "reports", "--key", "reports:bob", "--input", dailyReport("bob", "America/New_York", "2024-03-09T14:00:00Z"))
	sc.Advance(2 * day)
	reported("ana 09T08:00, bob 09T14:00, ana 10T08:00, bob 10T13:00")

	sc.do("runs", "cancel", "--key", "reports:ana")
	sc.Advance(day)
	reported("bob 11T13:00")

	sc.Stop()
	sc.Advance(4 * day)
	sc.Start(options)
	sc.Advance(2 * day)
	reported("bob 16T00:00, bob 16T00:00, bob 16T00:00, bob 16T00:00, bob 16T13:00, bob 17T13:00")

	sc.do("runs", "cancel", "--key", "reports:bob")
	sc.Advance(7 * day)
	reported("")
	sc.Require("reports:ana", "cancelled")
	sc.Require("reports:bob", "cancelled")
}

func TestRecipeScheduleOutlastsARejectedReport(t *testing.T) {
	sc, _ := startReports(t, replying("report", refuses), "UTC")
	sc.Advance(3 * day)
	sc.did("failed report report")
	sc.heard("failed", `"customer":"ana"`)
	sc.heard("failed", `"cause":"rejected"`)
}

func TestRecipeScheduleOutlastsAReportThatCrashes(t *testing.T) {
	sc, _ := startReports(t, replying("report", slices.Repeat([]reply{fails}, 1000)...), "UTC")
	sc.Advance(2 * day)
	sc.heard("failed", `"cause":"gave_up"`)
	sc.will("report")
	sc.Advance(2 * day)
	if sc.counts["report"] < 2 {
		t.Errorf("the schedule has stopped after %q", sc.happened)
	}
}

func TestRecipeScheduleAsksAboutAFailureThatNobodyHears(t *testing.T) {
	sc, _ := startReports(t, replying("report", refuses), "UTC")
	sc.will("failed", refuses)
	sc.Advance(day)
	sc.dropChild("report.failed", "failed")
	sc.Advance(day)
	sc.did("report")
}

func TestRecipeScheduleWaitsWithAnUnknownZone(t *testing.T) {
	sc, _ := startReports(t, plainServices, "Europe/Madird")
	sc.Advance(day)
	sc.waits("running", "expression", "")
	if !strings.Contains(sc.Run("run").WaitsDetail, "Europe/Madird") {
		t.Errorf("the run does not name the zone: %s", sc.Run("run").WaitsDetail)
	}
	sc.do("runs", "cancel", "--key", "run")
	sc.ends("cancelled", "report")
}

// The service does the work of a key once, so a new report with the key of an old one would be lost.
func TestRecipeScheduleGivesEachSlotItsKeyAfterARestore(t *testing.T) {
	sc, options := startReports(t, plainServices, "UTC")
	sc.Advance(day)
	file := sc.backup()
	sc.Advance(10 * day)
	sc.Stop()
	sc.command("restore", file)
	sc.Start(options)
	sc.do("restore", "--caught-up")
	sc.do("runs", "continue", "--restored", "--yes")
	sc.Advance(9 * day)
	sc.did(strings.Repeat("report ", 20))
	sc.heard("report", `"slot":"2024-03-20T09:00:00Z"`)
}
