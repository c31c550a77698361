package dev_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/e2e/commands"
	"comanda/handlers/app"
	"comanda/schema/effect"
	"comanda/store/lab/testrun"
)

// kitReply is one response of a route. Without an outcome it is not the kit's.
type kitReply struct {
	status        int
	outcome, body string
}

// route stands in for an application. It lists the function "work", and responds to calls and lookups as it is told.
type route struct {
	mu           sync.Mutex
	call, lookup kitReply
	bodies       []string // of the calls
}

func (r *route) set(call, lookup kitReply) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.call, r.lookup = call, lookup
}

func (r *route) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	body, _ := io.ReadAll(request.Body)
	var message struct{ Action string }
	_ = json.Unmarshal(body, &message)
	reply := map[string]kitReply{"call": r.call, "lookup": r.lookup, "list": {200, "listed", `{"functions":["work"]}`}}[message.Action]
	if message.Action == "call" {
		r.bodies = append(r.bodies, string(body))
	}
	if request.Header.Get("Content-Type") != effect.KitType || request.Header.Get("Webhook-Signature") == "" {
		reply = kitReply{401, "", `{"error":"unsigned"}`}
	}
	if reply.outcome != "" {
		w.Header().Set(effect.OutcomeHeader, reply.outcome)
	}
	w.WriteHeader(reply.status)
	_, _ = io.WriteString(w, reply.body)
}

// appSettings can't start without --app-url, since their variable is not set.
func appSettings(effects string) string {
	return `retry-budget = 2
[app]
url = "https://shop.example/comanda"
secret-env = "APP_SECRET"
effects = [` + effects + `]

[[workflow.job.step]]
name = "work"
effect = "work"
undo = "work"

[[workflow.job.step]]
name = "then"
after = ["work"]
signal = "go"
`
}

func withRoute(t *testing.T, effects string) (*running, *route) {
	r := &route{}
	server := httptest.NewServer(r)
	t.Cleanup(server.Close)
	return start{settings: appSettings(effects), flags: []string{"--app-url", server.URL}}.must(t), r
}

func TestValueOfAFunctionIsItsResult(t *testing.T) {
	t.Parallel()
	d, r := withRoute(t, `"work"`)
	values := []string{`null`, `"error"`, `[]`, `{"status":"declined"}`, `{"error":"none"}`, `{"data":{"status":"pending"}}`, `{"ID":2,"id":1}`,
		`{"errors":[{"message":"Internal error"}]}`}
	for i, value := range values {
		done := kitReply{200, "done", value}
		for way, call := range map[string]kitReply{"call": done, "lookup": {500, "", `{"error":"lost"}`}} {
			r.set(call, done)
			key := fmt.Sprint(way, i)
			d.add("job", key, `{"cents":1.10,"id":12345678901234567890,"key":"\u0000"}`)
			d.advance(time.Minute)
			run := d.call(http.MethodGet, runOf(key)+"&step=work&wait=1ms", "", http.StatusOK)
			if !strings.Contains(run, `"results":{"work":`+value+`}`) || !strings.Contains(run, `"has_step_result":true`) {
				t.Errorf("%s by a %s: %s", value, way, run)
			}
		}
	}
	d.hasProblems()
	if want := `"payload":{"cents":1.10,"id":12345678901234567890,"key":"\u0000"}`; !strings.Contains(r.bodies[0], want) {
		t.Errorf("the first call is %s", r.bodies[0])
	}
}

func TestOnlyTheKitDecides(t *testing.T) {
	t.Parallel()
	d, r := withRoute(t, `"work"`)
	for _, other := range []kitReply{
		{200, "", "<html>shop</html>"}, {200, "", "OK"}, {204, "", ""}, {200, "", `{"id":1,"status":"succeeded"}`},
		{400, "", "Bad Request"}, {400, "", ""}, {422, "", `{"error":"invalid"}`},
	} {
		d.post("/dev/reset")
		r.set(other, other)
		d.add("job", "job", `{}`)
		d.hasProblems("failing_ticket comanda.step:job:work:0 " + fmt.Sprint(other.status))
		if run := d.call(http.MethodGet, runOf("job")+"&step=work&wait=1ms", "", http.StatusOK); strings.Contains(run, "has_step_result") || strings.Contains(run, "accept =") {
			t.Errorf("%v has given a result, or the advice to take it for one: %s", other, run)
		}
	}
	r.set(kitReply{422, "rejected", `{"error":"sold out"}`}, kitReply{})
	d.advance(time.Minute)
	d.wants(runOf("job"), "items.0.state", "rolled_back")
	d.wants(runOf("job"), "items.0.error.message", "sold out")
}

// No earlier ticket is there for a control query.
func TestFenceEndsTheDoubtOfTheFirstTicket(t *testing.T) {
	t.Parallel()
	d, r := withRoute(t, `"work"`)
	r.set(kitReply{500, "", `{"error":"crashed"}`}, kitReply{200, "absent", `{}`})
	d.add("job", "job", `{}`)
	d.advance(10 * time.Second)
	r.set(kitReply{200, "done", `7`}, kitReply{200, "absent", `{}`})
	d.advance(10 * time.Minute)
	d.wants(runOf("job"), "items.0.results.work", "7")
}

func TestMissingFunctionIsAProblem(t *testing.T) {
	t.Parallel()
	d, _ := withRoute(t, `"work", "wrok"`)
	d.hasProblems(`missing_function wrok no such function, only "work"`)
}

func TestEffectOfAppTakesAStatedResponse(t *testing.T) {
	t.Parallel()
	d := start{settings: appSettings(`"work"`), flags: []string{"--responses", `{"work":{"id":7}}`}}.must(t)
	d.add("job", "job", `{}`)
	d.wants(runOf("job"), "items.0.results.work.id", "7")
	d.hasProblems()
}

func TestCommandsKnowTheApp(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(&route{})
	defer server.Close()
	secret := []string{"APP_SECRET=" + strings.Repeat("A", 44)}
	d := start{settings: strings.Replace(appSettings(`"work", "wrok"`), "https://shop.example", server.URL, 1), environ: secret}.must(t)
	for _, c := range []struct {
		line    string
		environ []string
		code    int
		says    string
	}{
		{"targets check", secret, 1, "work: the application has this function\nwrok: the application has no such function"},
		{"targets check work", secret, 0, "work: the application has this function"},
		{"targets check", []string{}, 2, "APP_SECRET, which has no valid secret"},
		{"config check", secret, 0, `from [app]: lookup = { action: "lookup", function: "work", key: $key }`},
		{"try job", []string{}, 0, "rolled_back"},
		{"dev --addr 127.0.0.1:0 --until-stdin-closes", secret, 0, ""},
	} {
		var out testrun.Log
		env := app.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Environ: c.environ, Lab: commands.Lab()}
		code := app.Main(t.Context(), append(strings.Fields(c.line), "--config", d.settings), env)
		if code != c.code || !strings.Contains(out.String(), c.says) {
			t.Errorf("%s exits with %d, want %d and %q:\n%s", c.line, code, c.code, c.says, out.String())
		}
	}
	testrun.Await(t, "the log names the effect", func() bool { return strings.Contains(d.log.String(), "effect=wrok") })
}
