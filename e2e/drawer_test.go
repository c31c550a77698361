package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// The server is killed before a sale's commit, after it, and when the drawer has just opened. The till then sends the sale
// again, and asks for the drawer each time. The drawer never opens twice, nor by a restart.
func TestKillsNeverOpenTheDrawerTwice(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	t.Parallel()
	printer := e2etest.NewPrinter(t)
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	sell := func(server *harness.Child, id string) (status int) {
		cart := fmt.Sprintf(`{"id":%q,"line_items":[{"sku":"A"}],"payments":[{"way":"cash"}]}`, id)
		res, err := http.Post(server.URL+"/api/till/sales?paper=1&drawer=1", "application/json", strings.NewReader(cart))
		if err != nil {
			return 0
		}
		_ = res.Body.Close()
		return res.StatusCode
	}
	server := must(p.Serve(""))(t)
	e2etest.Ask(t, "PUT", server.URL+"/api/articles/A", `{"price":"10","currency":"MXN"}`, "Content-Type", "application/json")
	e2etest.SetUpPrinter(t, server.URL, "1", printer.Address)

	for _, kill := range []struct {
		point       string // "" kills when the kick has arrived
		retryStatus int
		kicks       int
	}{
		{"triage.before_commit", http.StatusCreated, 1},
		{"triage.after_commit", http.StatusOK, 0},
		{"", http.StatusOK, 1},
	} {
		before := printer.Kicks()
		id := "killed at " + kill.point + "."
		if kill.point == "" {
			sell(server, id)
			e2etest.Patiently(nil).Await(t, "the kick", func() bool { return printer.Kicks() > before })
			server.Kill()
		} else {
			err := server.EndGently(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			server = must(p.Serve(kill.point))(t)
			server.ExpectEnd()
			sell(server, id)
		}
		err := server.WaitKilled(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		server = must(p.Serve(""))(t)
		retried, retriedAgain := sell(server, id), sell(server, id)
		// The test page is queued behind any job of the retries, and its request waits for it.
		e2etest.Ask(t, "POST", server.URL+"/settings/printers/test", "till=1", "Content-Type", "application/x-www-form-urlencoded")
		kicks := printer.Kicks() - before
		if retried != kill.retryStatus || retriedAgain != http.StatusOK || kicks != kill.kicks {
			t.Errorf("%s The retries are answered with %d and %d, and the drawer has opened %d times", id, retried, retriedAgain, kicks)
		}
	}
}
