package queue_test

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
	_ "time/tzdata" // the zones of the tests, whatever the machine knows

	"comanda/handlers/app"
	"comanda/relay/queue"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

func serve(t *testing.T, database string, flags ...string) (url string, stop func()) {
	t.Helper()
	env := app.Env{Stdout: io.Discard, Stderr: io.Discard, Environ: []string{"COMANDA_DB=" + database, "COMANDA_ADDR=127.0.0.1:0"}}
	server, err := app.Open(t.Context(), env, append([]string{"serve", "--no-relay"}, flags...)...)
	noError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- server.Run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		noError(t, <-ended)
	})
	t.Cleanup(stop)
	return server.URL(), stop
}

func postTicket(t *testing.T, url, body string) {
	t.Helper()
	res := must(http.Post(url+"/api/tickets", "application/json", strings.NewReader(body)))
	defer res.Body.Close()
	if res.StatusCode != http.StatusCreated {
		t.Fatalf("%s: %s", res.Status, must(io.ReadAll(res.Body)))
	}
}

// settingsOf is what a database has recorded under the names that match a condition.
func settingsOf(t *testing.T, database, condition string) string {
	return rows(t, database,
		`SELECT name, mode, url, delivery FROM targets WHERE name `+condition+` ORDER BY 1`,
		`SELECT * FROM workflows WHERE name `+condition+` ORDER BY 1`,
		`SELECT name, cron, zone, zone_rules, role FROM periodic WHERE name `+condition+` ORDER BY 1`,
		`SELECT * FROM effect_retention WHERE effect_type `+condition+` ORDER BY 1`,
		`SELECT * FROM rules WHERE ticket `+condition)
}

func libraryConfig(database, url string) queue.Config {
	hook := queue.NewHTTPEffect[any]("lib.hook", queue.Endpoint{URL: url}, &queue.EffectOptions{AtLeastOnce: true})
	w := &queue.Workflow[any, any]{Name: "lib.flow", Steps: []queue.Step{{Name: "a", Do: hook}}}
	return queue.Config{Database: database, Retention: time.Hour, Zone: "Pacific/Auckland", Periodic: []queue.Periodic{{Name: "lib.leap", Cron: "0 0 29 2 *", Do: w}}}
}

func TestServerWithoutSettingsKeepsALibrarys(t *testing.T) {
	testrun.Slow(t, "a server")
	database, bank := storetest.Path(t), newBank(t)
	config := libraryConfig(database, bank.url)
	noError(t, open(t, config).Close())
	before := settingsOf(t, database, "LIKE 'lib.%'")

	url, _ := serve(t, database)
	command(t, database, "doctor")
	if !strings.Contains(command(t, database, "graph"), "lib.flow") {
		t.Error("the graph lacks the workflow")
	}
	after := settingsOf(t, database, "LIKE 'lib.%'")
	if after != before || !strings.Contains(before, "Auckland") {
		t.Errorf("before: %s\nafter:  %s", before, after)
	}
	postTicket(t, url, `{"aggregate_id":"1","effect_type":"lib.hook","idempotency_key":"1","payload":[1]}`)
	q := open(t, config)
	q.Start()
	awaitState(t, q, "1", "done")
	clash := app.Env{Stderr: io.Discard, Environ: []string{"COMANDA_DB=" + database}}
	clash.Queue.Tasks = []queue.Task{nothing[int]("lib.hook")}
	wantError(t, errOf(app.Open(t.Context(), clash, "relay")), db.ErrRefused, "rename one")
	noError(t, q.Close())

	// Only a library removes what a library has set up.
	start(t, database, nothing[int]("other"))
	left := rows(t, database, `SELECT name FROM workflows WHERE removed = 0`)
	if left != "[]" {
		t.Errorf("left: %s", left)
	}
}

const shopSettings = `
zone = "America/Bogota"
[effect.courier]
url = "https://courier.example/"
[[workflow.deliver.step]]
name = "a"
effect = "courier"
[[periodic]]
name = "leap"
cron = "0 0 29 2 *"
ticket = "deliver"
[[rule]]
on = "refund.done"
ticket = "courier"
`

func TestLibraryLeavesAShopAlone(t *testing.T) {
	testrun.Slow(t, "a server")
	database, bank := storetest.Path(t), newBank(t)
	settings := filepath.Join(t.TempDir(), "comanda.toml")
	noError(t, os.WriteFile(settings, []byte(shopSettings), 0o600))
	url, stop := serve(t, database, "--config", settings)
	postTicket(t, url, `{"aggregate_id":"1","effect_type":"issue_refund","idempotency_key":"refund:1","payload":{"amount":5,"currency":"MXN"}}`)
	postTicket(t, url, `{"aggregate_id":"2","effect_type":"courier","idempotency_key":"2","payload":{}}`)
	postTicket(t, url, `{"aggregate_id":"3","effect_type":"deliver","idempotency_key":"3","payload":{}}`)
	stop()
	before := settingsOf(t, database, "NOT LIKE 'lib.%'")

	clash := queue.Config{Database: database, Tasks: []queue.Task{nothing[int]("courier")}}
	wantError(t, errOf(queue.Open(t.Context(), clash)), db.ErrRefused, "rename yours")

	var log testrun.Log
	config := libraryConfig(database, bank.url)
	config.Logger = slog.New(slog.NewTextHandler(&log, nil))
	q := open(t, config)
	q.Start()
	storetest.Exec(t, database, `DELETE FROM deployments`) // as a failover may, after which the queue applies the settings again
	testrun.Await(t, "the warning", func() bool { return strings.Contains(log.String(), "that type is built in") })
	testrun.Await(t, "the settings", func() bool { return strings.Contains(log.String(), "are now those of the running") })
	noError(t, q.Close())

	tickets := rows(t, database, `SELECT DISTINCT status, attempts FROM outbox`)
	after := settingsOf(t, database, "NOT LIKE 'lib.%'")
	if tickets != "[[pending 0]]" || after != before {
		t.Errorf("tickets: %s\nbefore: %s\nafter:  %s", tickets, before, after)
	}
}
