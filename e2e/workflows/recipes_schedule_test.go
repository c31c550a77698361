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
	"comanda/store/testrun"
)

const scheduleRecipe = "Run a schedule for each customer"

func dailyReport(customer, zone string) string {
	return fmt.Sprintf(`{"customer":%q,"cron":"0 9 * * *","zone":%q}`, customer, zone)
}

// The box's clock is years behind the machine's, so no report goes out if now reads the machine's.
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
	sc.do("runs", "start", "reports", "--key", "reports:ana", "--input", dailyReport("ana", "Europe/Madrid"))
	sc.do("runs", "start", "reports", "--key", "reports:bob", "--input", dailyReport("bob", "America/New_York"))
	sc.Advance(2 * day)
	reported("ana 09T08:00, bob 09T14:00, ana 10T08:00, bob 10T13:00")

	sc.do("runs", "cancel", "--key", "reports:ana")
	sc.Advance(day)
	reported("bob 11T13:00")

	sc.Stop()
	sc.Advance(4 * day)
	sc.Start(options)
	sc.Advance(2 * day)
	reported("bob 16T00:00, bob 16T13:00, bob 17T13:00")

	sc.do("runs", "cancel", "--key", "reports:bob")
	sc.Advance(7 * day)
	reported("")
	sc.Require("reports:ana", "cancelled")
	sc.Require("reports:bob", "cancelled")
}

func TestRecipeScheduleOutlastsARejectedReport(t *testing.T) {
	sc := recipe(t, scheduleRecipe, "reports", replying("report", refuses), "--input", dailyReport("ana", "UTC"))
	sc.Advance(3 * day)
	sc.did("failed report report")
	sc.heard("failed", `"customer":"ana"`)
	sc.heard("failed", `"cause":"rejected"`)
}

func TestRecipeScheduleOutlastsAReportThatCrashes(t *testing.T) {
	sc := recipe(t, scheduleRecipe, "reports", replying("report", slices.Repeat([]reply{fails}, 1000)...), "--input", dailyReport("ana", "UTC"))
	sc.Advance(2 * day)
	sc.heard("failed", `"cause":"gave_up"`)
	sc.will("report")
	sc.Advance(2 * day)
	if sc.counts["report"] < 2 {
		t.Errorf("the schedule has stopped after %q", sc.happened)
	}
}

func TestRecipeScheduleAsksAboutAFailureThatNobodyHears(t *testing.T) {
	sc := recipe(t, scheduleRecipe, "reports", replying("report", refuses), "--input", dailyReport("ana", "UTC"))
	sc.will("failed", refuses)
	sc.Advance(day)
	sc.dropChild("report.failed", "failed")
	sc.Advance(day)
	sc.did("report")
}

func TestRecipeScheduleWaitsWithAnUnknownZone(t *testing.T) {
	sc := recipe(t, scheduleRecipe, "reports", plainServices, "--input", dailyReport("ana", "Europe/Madird"))
	sc.waits("running", "expression", "report")
	sc.refused("Europe/Madird", "runs", "start", "reports", "--key", "run", "--input", dailyReport("ana", "Europe/Madird"), "--wait")
	sc.do("runs", "cancel", "--key", "run")
	sc.ends("cancelled", "")
}
