package workflows

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/e2e/comandatest"
)

const paidOrderHeading = "Fulfil a paid order"

// paidOrder starts the recipe's run, with an application that answers claims by the recipe's statement.
func paidOrder(t *testing.T, prepare func(*scene)) (*scene, http.Handler) {
	mux := http.NewServeMux()
	sc := recipe(t, paidOrderHeading, "fulfil", func(sc *scene) http.Handler {
		if prepare != nil {
			prepare(sc)
		}
		mux.Handle("/", sc.services)
		mux.Handle("/claim", claimHandler(t))
		return mux
	}, "--input", `{"order":7,"payment":"pay_1"}`)
	return sc, mux
}

func claimHandler(t *testing.T) http.HandlerFunc {
	page, err := os.ReadFile("../../handlers/manual/recipes.md")
	check(t, err)
	_, section, _ := strings.Cut(string(page), "## "+paidOrderHeading)
	_, statement, _ := strings.Cut(section, "```sql\n")
	statement, _, _ = strings.Cut(statement, "```")

	app, err := sql.Open("sqlite", filepath.Join(t.TempDir(), "app.db"))
	check(t, err)
	t.Cleanup(func() { check(t, app.Close()) })
	app.SetMaxOpenConns(1)
	_, err = app.Exec(`CREATE TABLE orders (id INTEGER PRIMARY KEY, owner TEXT); INSERT INTO orders (id) VALUES (7), (8)`)
	check(t, err)
	return func(w http.ResponseWriter, r *http.Request) {
		var claim struct {
			Order    int
			From, To string
		}
		if err := json.NewDecoder(r.Body).Decode(&claim); err != nil {
			t.Error(err)
			return
		}
		result, err := app.Exec(statement, sql.Named("order", claim.Order), sql.Named("from", claim.From), sql.Named("to", claim.To))
		if err != nil {
			t.Error(err)
			return
		}
		updated, _ := result.RowsAffected() // SQLite always knows it
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"updated":%d}`, updated)
	}
}

func (sc *scene) decide(isApproved bool) {
	sc.Signal("run", "approval", fmt.Sprintf(`{"approved":%t}`, isApproved))
	sc.Drain()
}

func discardedAt(step, effect string) func(*scene) {
	return func(sc *scene) {
		sc.will(step, refuses)
		sc.decide(true)
		sc.waits("running", "refused", step)
		sc.counted("refund", 0)
		sc.discardFirst(effect)
	}
}

// failuresOfAPaidOrder each take a run that awaits its approval, and end it without a shipment.
var failuresOfAPaidOrder = map[string]func(*scene){
	"refused":         func(sc *scene) { sc.decide(false) },
	"timed out":       func(sc *scene) { sc.Advance(3 * day) },
	"cancelled":       func(sc *scene) { sc.do("runs", "cancel", "--key", "run") },
	"label discarded": discardedAt("label", "parcel.label"),
	"ship discarded":  discardedAt("ship", "parcel.ship"),
}

// rerunAll reruns the ended runs of both workflows, and confirms every preview unread. Its manager approves whatever asks.
func (sc *scene) rerunAll(flags ...string) {
	for _, name := range []string{"fulfil", "repay"} {
		for _, state := range []string{"completed", "rolled_back", "cancelled", "failed"} {
			sc.byFilter(append([]string{"runs", "rerun", "--workflow", name, "--state", state, "--ignore-later-runs"}, flags...)...)
		}
	}
	sc.Drain()
	sc.Signal("run", "approval", fmt.Sprintf(`{"approved":true,"at":%d}`, sc.Now().Unix()))
	sc.Advance(4 * day)
}

func (sc *scene) hasShippedAndRefunded(shipments, refunds int) {
	sc.t.Helper()
	sc.counted("ship", shipments)
	sc.counted("refund", refunds)
}

func TestRecipePaidOrderIsShippedOnce(t *testing.T) {
	sc, _ := paidOrder(t, nil)
	sc.will("label", refuses)
	sc.decide(true)
	sc.Advance(30 * day)
	sc.waits("running", "refused", "label")
	sc.do("tickets", "retry", sc.id("parcel.label"))
	sc.ends("completed", "ask label ship")

	sc.rerunAll("--no-keep-done")
	sc.Require(rerunKey, "rolled_back")
	sc.rerunAll()
	sc.did("ask label ship")
}

func TestRecipePaidOrderIsRefundedOnce(t *testing.T) {
	for failure, fail := range failuresOfAPaidOrder {
		for _, paused := range []string{"", "repay", "card.refund"} {
			for _, flags := range [][]string{{"--keep-done", "--no-keep-done"}, {"--no-keep-done", "--keep-done"}} {
				t.Run(fmt.Sprintf("%s/paused=%s/%s", failure, paused, flags[0]), func(t *testing.T) {
					sc, _ := paidOrder(t, nil)
					refunds := 1
					if paused != "" {
						sc.command("targets", "pause", paused)
						refunds = 0
					}
					fail(sc)
					sc.hasShippedAndRefunded(0, refunds)

					sc.rerunAll(flags[0])
					sc.Require(rerunKey, "rolled_back")
					sc.hasShippedAndRefunded(0, refunds)
					if paused != "" {
						sc.do("targets", "resume", paused)
					}
					sc.rerunAll(flags[1])
					sc.hasShippedAndRefunded(0, 1)
					sc.heard("refund", `"payment":"pay_1"`)
					sc.hasRuns(0, "state = 'running'")
				})
			}
		}
	}
}

func TestRecipePaidOrderWhoseManagerCannotBeAsked(t *testing.T) {
	sc, _ := paidOrder(t, func(sc *scene) { sc.will("ask", refuses) })
	sc.waits("running", "refused", "ask")
	sc.will("refund", refuses)
	sc.discardFirst("manager.ask")
	sc.hasRuns(1, "workflow = 'repay' AND waits_for = 'refused'")
	sc.rerun("run")
	sc.decide(true)
	sc.hasRuns(1, "workflow = 'repay' AND state = 'failed'") // the rerun's, which does not overtake the refund that is owed
	sc.byFilter("tickets", "retry", "--all")
	sc.Drain()
	sc.did("refund")
}

func TestRecipePaidOrderPreviewsNameTheRefund(t *testing.T) {
	sc, _ := paidOrder(t, func(sc *scene) { sc.will("ask", refuses) })
	for _, args := range [][]string{{"runs", "show", "1"}, {"runs", "cancel", "--workflow", "fulfil"}, {"tickets", "discard", sc.id("manager.ask"), "--reason", "test"}} {
		preview, _ := sc.Command(args...) // a preview exits with 1
		if !strings.Contains(preview, "on-end then sends: repay") {
			t.Errorf("%s says\n%s", args, preview)
		}
	}
}

func TestRecipePaidOrderCancelledBeforeItsClaim(t *testing.T) {
	for last, happened := range map[string]string{"fulfil": "ask refund", "repay": "ask ask label ship"} {
		t.Run(last+" claims last", func(t *testing.T) {
			sc, _ := paidOrder(t, nil)
			sc.command("targets", "pause", "order.claim")
			sc.do("runs", "start", "fulfil", "--key", "early", "--input", `{"order":8,"payment":"pay_2"}`)
			sc.command("targets", "pause", last)
			sc.do("runs", "cancel", "--key", "early")
			sc.rerun("early")
			sc.do("targets", "resume", "order.claim")
			sc.do("targets", "resume", last)
			sc.Signal("early", "approval", `{"approved":true}`)
			sc.Drain()
			sc.did(happened)
		})
	}
}

// A cancellation between the shipment and the next plan ends the run as failed.
func TestRecipePaidOrderIsNotRefundedOnceShipped(t *testing.T) {
	sc, services := paidOrder(t, nil)
	sc.during["ship"] = sc.stallPlanner
	sc.decide(true)
	sc.Stop()
	_, err := sc.DB().Exec(`DROP TRIGGER my_stall`)
	check(t, err)
	sc.command("runs", "cancel", "--key", "run")
	sc.Start(comandatest.Options{Settings: settingsInManual(t, "recipes", paidOrderHeading), Services: services})
	sc.Drain()
	sc.Require("run", "failed")
	sc.did("ask label ship")
}

func TestRecipePaidOrderIsNotShippedAfterARestore(t *testing.T) {
	sc, services := paidOrder(t, nil)
	file := sc.backup()
	sc.do("runs", "cancel", "--key", "run")
	sc.did("ask refund")

	sc.Stop()
	sc.command("restore", file)
	sc.Start(comandatest.Options{Settings: settingsInManual(t, "recipes", paidOrderHeading), Services: services})
	sc.do("restore", "--caught-up")
	sc.do("runs", "continue", sc.runID("run"))
	sc.decide(true)
	sc.operate()
	sc.hasShippedAndRefunded(0, 1)
	sc.hasRuns(1, "workflow = 'fulfil' AND failed_step = 'recheck'")
}
