package tryout_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pelletier/go-toml/v2"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/schema/workflow"
	"comanda/store/lab/testrun"
)

// Each row of three recipes is played again on the built program, with services on real sockets and the real clock.
func TestRowsAgreeWithARealServer(t *testing.T) {
	testrun.Slow(t, "starts a server for each row")
	compared := []string{"Wait for a webhook", "Ask for an approval", "Give up after a deadline"}
	for _, e := range examples(t) {
		if !slices.Contains(compared, e.heading) {
			continue
		}
		for _, r := range e.rows(t) {
			t.Run(e.heading+"/"+r.If, func(t *testing.T) {
				t.Parallel()
				openRealRun(t, e, r.If).playAndCompare(r)
			})
		}
	}
}

// realRun is one run on a server of its own. Its workflow is a line of steps.
type realRun struct {
	t *testing.T
	example
	mishap string
	steps  []workflow.Step
	url    string
	file   string

	mu  sync.Mutex
	got []string // each request's path and status
}

func openRealRun(t *testing.T, e example, mishap string) *realRun {
	dir := t.TempDir()
	r := &realRun{t: t, example: e, mishap: mishap, file: filepath.Join(dir, "comanda.db")}
	services := httptest.NewServer(r)
	t.Cleanup(services.Close)
	settings := strings.ReplaceAll(e.settings, "http://127.0.0.1:8025", services.URL)
	var file struct {
		Workflow map[string]struct{ Step []workflow.Step }
	}
	if err := toml.Unmarshal([]byte(settings), &file); err != nil {
		t.Fatal(err)
	}
	r.steps = file.Workflow[e.workflow].Step
	e2etest.WriteText(t, filepath.Join(dir, "comanda.toml"), settings)
	args := []string{"serve", "--db", r.file, "--retry-budget", "2", "--retry-base", "10ms"}
	command := harness.Command{Exe: e2etest.BuiltProgram(t), Dir: dir, Name: "serve", Env: []string{e2etest.AnyPort},
		Args: append(args, harness.Quick...)}
	server := e2etest.Must(command.Start())(t)
	t.Cleanup(func() {
		server.Kill()
		<-server.Gone
	})
	r.url = server.URL
	return r
}

func (r *realRun) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	body, _ := io.ReadAll(request.Body)
	status, response := http.StatusOK, `{"id":"1"}`
	for _, s := range r.steps {
		isOfStep := strings.Contains(string(body), `:run:`+s.Name+`:0"`)
		switch {
		case isOfStep && r.mishap == s.Name+" is rejected":
			status, response = http.StatusPaymentRequired, `{"error":"no"}`
		case isOfStep && r.mishap == s.Name+" stays in doubt":
			status, response = http.StatusInternalServerError, `{"error":"oops"}`
		}
	}
	r.mu.Lock()
	r.got = append(r.got, fmt.Sprint(request.URL.Path, " ", status/100))
	r.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, response)
}

func (r *realRun) post(path, body string) {
	r.t.Helper()
	client := harness.NewClient()
	defer client.Close()
	response := e2etest.Must(client.Do(r.t.Context(), "POST", r.url+path, body))(r.t)
	if response.Code >= 300 {
		r.t.Fatalf("%s: %+v", path, response)
	}
}

func (r *realRun) add(ticketType, key, payload string) {
	r.post("/api/tickets", fmt.Sprintf(`{"effect_type":%q,"idempotency_key":%q,"aggregate_id":"a","payload":%s}`, ticketType, key, payload))
}

func (r *realRun) await(query, want string) {
	r.t.Helper()
	e2etest.Await(r.t, r.file, query, want)
}

func (r *realRun) playAndCompare(want row) {
	for _, s := range r.steps {
		if s.Effect != "" && r.mishap == "cancelled before "+s.Name {
			r.post("/api/targets/"+s.Effect+"/pause", "{}")
		}
	}
	r.add(r.workflow, "run", r.input)
	for _, s := range r.steps {
		if !r.goesOnAfter(s) {
			break
		}
	}
	r.await(`SELECT state || ' ' || CASE WHEN waits_for <> '' THEN waits_for
		WHEN EXISTS (SELECT 1 FROM outbox WHERE effect_type = 'comanda.signal' AND status = 'dead') THEN 'dead_letter' ELSE '' END
		FROM runs WHERE NOT EXISTS (SELECT 1 FROM outbox WHERE status IN ('pending', 'processing'))`, want.State+" "+want.Operator)

	var wanted []string
	for _, request := range want.Requests {
		wanted = append(wanted, fmt.Sprint(strings.TrimPrefix(request.URL, "http://127.0.0.1:8025"), " ", request.Status/100))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Equal(r.got, wanted) {
		r.t.Errorf("the services got %q, and the row has %q", r.got, wanted)
	}
}

// goesOnAfter does what the application does at a step, and reports whether the next step will begin.
func (r *realRun) goesOnAfter(s workflow.Step) bool {
	r.await(`SELECT count(*) FROM run_steps WHERE undo = 0 AND step = '`+s.Name+`'`, "1")
	var responses map[string]json.RawMessage
	_ = json.Unmarshal([]byte(r.responses), &responses)
	signal := func(data string) {
		r.add("comanda.signal", "signal", fmt.Sprintf(`{"run":"run","signal":%q,"data":%s}`, s.Signal, data))
	}
	switch r.mishap {
	case "cancelled before " + s.Name:
		r.add("comanda.cancel", "cancel", `{"run":"run"}`)
	case s.Name + " is rejected", s.Name + " stays in doubt":
	case s.Name + " fails by fail-when":
		signal(`{"id":"wrong"}`)
	case s.Name + " times out":
		r.expireTimers()
	case s.Name + " comes late":
		r.expireTimers()
		signal(string(responses[s.Name]))
	default:
		if s.Signal != "" {
			signal(string(responses[s.Name]))
		}
		return true
	}
	return false
}

// expireTimers stands in for the days that would pass.
func (r *realRun) expireTimers() {
	outside := e2etest.Must(harness.OpenOutside(r.file))(r.t)
	defer outside.Close()
	e2etest.Must(outside.Exec(r.t.Context(), `UPDATE run_timers SET due_at = 1`))(r.t)
	r.await(`SELECT count(*) FROM runs WHERE ended_at IS NOT NULL`, "1")
}
