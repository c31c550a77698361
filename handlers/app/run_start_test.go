package app_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/queue"
)

// startRig serves workflows whose effect takes a second. quote is one call, checkout then waits for a payment, and poll never ends.
type startRig struct {
	*rig
	t     *testing.T
	calls atomic.Int64
}

func newStartRig(t *testing.T) *startRig {
	r := &startRig{rig: newRig(t), t: t}
	open := queue.NewEffectWithResult("open", func(_ context.Context, t rawTicket) (any, error) {
		r.calls.Add(1)
		time.Sleep(time.Second)
		if strings.Contains(string(t.Payload), "declined") {
			return nil, queue.ErrPermanent
		}
		return "https://pay.example/1", nil
	}, nil)
	const failWhen = `if .input == ["odd"] then error("broken") else .input == ["wrong"] end`
	session := queue.Step{Name: "session", Do: open, Payload: ".input", FailWhen: failWhen}
	r.inGo(
		&queue.Workflow[any, any]{Name: "quote", Steps: []queue.Step{session}},
		&queue.Workflow[any, any]{Name: "checkout", Steps: []queue.Step{session, {Name: "paid", Signal: queue.Signal[any]("payment")}}},
		&queue.Workflow[any, any]{Name: "poll", Again: ".input", Steps: []queue.Step{session}},
	)
	r.write("shop.toml", "")
	r.start("serve")
	return r
}

func startBody(workflow, key, input string) string {
	return fmt.Sprintf(`{"aggregate_id":"A","effect_type":%q,"idempotency_key":%q,"payload":%s}`, workflow, key, input)
}

// wants checks a response, and how long it has taken by the bubble's clock.
func (r *startRig) wants(method, path, body string, wantStatus int, wantText string, after time.Duration) string {
	r.t.Helper()
	began := time.Now()
	status, response := r.try(method, runDeskURL+path, body)
	took := time.Since(began)
	if status != wantStatus || !strings.Contains(response, wantText) || took.Round(time.Second) != after {
		r.t.Errorf("%s %s: want %d with %s after %v, got after %v: %d %s", method, path, wantStatus, wantText, after, took, status, response)
	}
	return response
}

func TestOneRequestStartsARunAndWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newStartRig(t)
		first := r.wants("POST", "/api/runs?wait=30s", startBody("quote", "q1", "{}"), 200, `"state":"completed"`, time.Second)
		r.wants("POST", "/api/runs?wait=30s", startBody("quote", "q1", "{}"), 200, first, 0)
		r.wants("GET", "/api/runs?key=q1", "", 200, first, 0)
		r.wants("POST", "/api/runs?wait=30s", startBody("quote", "q1", `{"other":1}`), 409, "other content", 0)
		if r.calls.Load() != 1 {
			t.Errorf("one run has made %d calls", r.calls.Load())
		}

		r.wants("POST", "/api/runs?wait=30s&results=false", startBody("quote", "q2", "{}"), 200, `"results":{}`, time.Second)
		r.wants("POST", "/api/runs?wait=30s", startBody("quote", "q3", `["declined"]`), 200, `"waits_for":"refused"`, time.Second)
		r.wants("POST", "/api/runs?wait=30s&step=session", startBody("checkout", "c1", "{}"), 200, `"session":"https://pay.example/1"`, time.Second)
		r.wants("POST", "/api/runs?wait=5s", startBody("checkout", "c2", "{}"), 200, `"state":"running"`, 5*time.Second)
		r.wants("POST", "/api/runs", startBody("checkout", "c3", "{}"), 200, `"idempotency_key":"c3"`, 0)
	})
}

func TestRefusedStartAddsNoTicket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newStartRig(t)
		for _, c := range []struct{ query, effectType, want string }{
			{"wait=30s&step=sesion", "checkout", "its steps are session, paid"},
			{"step=session", "checkout", "add a time"},
			{"wait=soon", "checkout", "wait must be a time"},
			{"wait=-1s", "checkout", "wait must be a time"},
			{"wiat=30s", "checkout", "no parameter"},
			{"results=no", "checkout", "true or false"},
			{"wait=30s", "open", "with a workflow called"},
			{"wait=30s", "comanda.cancel", "with a workflow called"},
		} {
			r.wants("POST", "/api/runs?"+c.query, startBody(c.effectType, "k", "{}"), 400, c.want, 0)
		}
		r.wants("POST", "/api/tickets?wait=30s", startBody("checkout", "k", "{}"), 400, "POST /api/runs", 0)
		r.wants("GET", "/api/tickets", "", 200, `"items":[]`, 0)
	})
}

func TestCallerWaitsByID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newStartRig(t)
		r.wants("GET", "/api/runs/1?wait=30s", "", 404, "no run 1", 0)
		r.wants("POST", "/api/tickets", startBody("checkout", "c1", "{}"), 201, `"id":1,`, 0)
		r.wants("GET", "/api/runs/1?wait=30s&step=sesion", "", 400, "its steps are session, paid", 0)
		r.wants("GET", "/api/runs/1?wait=30s&step=session", "", 200, "pay.example", time.Second)
		r.wants("GET", "/api/runs/1?wait=3s", "", 200, `"state":"running"`, 3*time.Second)
		r.wants("GET", "/api/runs/2?wait=30s", "", 404, "a step of run 1", 0)

		// The key of a chain's first run stands for the whole chain, and its id does not.
		r.wants("POST", "/api/tickets", startBody("poll", "p1", "{}"), 201, `"id":3,`, 0)
		r.wants("GET", "/api/runs/3?wait=30s", "", 200, `"state":"completed"`, time.Second)
	})
}

func TestCommandWaitsForAStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := runDesk{rig: newStartRig(t).rig}
		d.says(0, "runs start checkout --wait --step session", `"https://pay.example/1"`)
		d.says(1, `runs start checkout --wait --step session --input ["declined"]`, "has no result to go on with")
		d.says(1, `runs start checkout --wait --step session --input ["wrong"]`, "has no result to go on with")
		d.says(1, `runs start checkout --wait --step session --input ["odd"]`, "has no result to go on with")
		d.says(0, "runs start poll --wait --step session --timeout 30s", `"https://pay.example/1"`)
		d.says(2, "runs start checkout --step session", "needs --wait")
		d.says(1, "runs start checkout --key typo --wait --step sesion", "its steps are session, paid")
		d.says(1, "runs show --key typo", "no run has this key")
	})
}

func TestRunShowsADeadlineThatPrecedesItsTimeout(t *testing.T) {
	const settings = `
[workflow.expense]
deadline = '1h'
step = [{ name = 'a', signal = 'go', timeout = '3d' }]
`
	synctest.Test(t, func(t *testing.T) {
		d := newRunDesk(t, settings)
		defer d.stop()
		d.says(0, "runs show "+d.begin("expense", "A", "{}"), "for the signal go until its deadline cancels it at")
	})
}
