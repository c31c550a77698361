package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/store/lab/testrun"
)

// A buyer's second checkout counts from its commit in the application's file, also while comanda is stopped.
func TestRecoveryWaitsForUnreadRows(t *testing.T) {
	testrun.Slow(t, "starts of the program, and commands that wait for a reader")
	t.Parallel()
	bank := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"id":"ch-1","status":"booked_ok"}`) // which comanda does not understand
	}))
	defer bank.Close()
	a := newJoinedApp(t, "WAL")
	a.kill()
	const unclear = `
		[effect.charge]
		url = '%s'
		key-ttl = '24h'
		[[workflow.unclear.step]]
		name = 'charge'
		effect = 'charge'`
	e2etest.WriteText(t, a.path("comanda.toml"), e2etest.ReadText(t, a.path("comanda.toml"))+fmt.Sprintf(unclear, bank.URL))
	checkOut := func(try string) {
		a.exec("app.db", fmt.Sprintf(`INSERT INTO comanda_outbox VALUES
			(NULL, 'cart-1', 'unclear', '{}', '%[1]s-1'), (NULL, 'cart-2', 'unpaid', '{"cart":2}', '%[1]s-2')`, try))
	}
	a.start()
	a.awaitOutput("unread rows: 0", "app-db", "status")
	checkOut("first")
	e2etest.Await(t, a.path("comanda.db"), `SELECT state, waits_for FROM runs_v ORDER BY id`, "running | in_doubt\nrolled_back | ")
	a.kill()

	acts := [][]string{
		{"runs", "rerun", "--state", "rolled_back"},
		{"tickets", "retry", "--all", "--aggregate", "cart-1"},
		{"runs", "refresh", "--workflow", "unclear", "--yes"},
	}
	for i, act := range acts[:2] {
		preview, _ := a.command(act...)
		token := regexp.MustCompile(`--previewed [\w.]+`).FindString(preview)
		if token == "" {
			t.Fatalf("%v previews nothing: %s", act, preview)
		}
		acts[i] = append(act, "--previewed", token[len("--previewed "):])
	}
	checkOut("second")
	for _, act := range acts {
		a.wantOutput(1, "may have an unread row", act...)
	}
	a.start()
	a.awaitOutput("its aggregate has a later or overlapping run", acts[0]...)
	a.wantOutput(0, "1 run left out", acts[1]...)
	a.wantOutput(0, "1 run left out", acts[2]...)
}
