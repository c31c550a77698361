package app_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/queue"
)

// Each run goes on after the awaited step, so only that step can end the wait.
func TestCallerWaitsForAStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		open := queue.NewEffectWithResult("open", func(_ context.Context, t rawTicket) (any, error) {
			time.Sleep(time.Second)
			if strings.Contains(string(t.Payload), "slow") {
				time.Sleep(time.Second)
			}
			if strings.Contains(string(t.Payload), "declined") {
				return nil, queue.ErrPermanent
			}
			return "https://pay.example/1", nil
		}, nil)
		r.inGo(&queue.Workflow[any, any]{Name: "checkout", Steps: []queue.Step{
			{Name: "session", Do: open, When: ".input.items?", Each: ".input.items", Payload: "{item}",
				Optional: true, FailWhen: `.item == "wrong"`},
			{Name: "paid", Signal: queue.Signal[any]("payment")},
		}})
		r.write("shop.toml", "")
		r.start("serve")
		begin := func(key, input, more string) {
			const start = `{"aggregate_id":%q,"effect_type":"checkout","idempotency_key":%[1]q,"payload":%s%s}`
			r.ask("POST", runDeskURL+"/api/tickets", fmt.Sprintf(start, key, input, more))
		}
		await := func(query string, wantStatus int, wantText string, after time.Duration) {
			t.Helper()
			began := time.Now() // by the bubble's clock
			status, body := r.try("GET", runDeskURL+"/api/runs?"+query, "")
			took := time.Since(began)
			isOnTime := took.Round(time.Second) == after
			if status != wantStatus || !strings.Contains(body, wantText) || !isOnTime {
				t.Errorf("%s: want %d with %s after %v, got after %v: %d %s", query, wantStatus, wantText, after, took, status, body)
			}
		}
		for i, c := range []struct {
			input, want string
			after       time.Duration
		}{
			{`{"items":["a"]}`, `"results":{"session":["https://pay.example/1"]}`, time.Second},
			{`{"items":["a","slow"]}`, `"results":{"session":["https://pay.example/1","https://pay.example/1"]}`, 2 * time.Second},
			{`{"items":["declined"]}`, `"results":{"session":[null]}`, time.Second},
			{`{"items":["wrong"]}`, `"result_fails":true`, time.Second},
			{`{}`, `"status":"skipped"`, 0},
		} {
			begin(fmt.Sprint(i), c.input, "")
			await(fmt.Sprintf("key=%d&step=session&wait=30s", i), 200, c.want, c.after)
		}
		await("key=0&step=session&wait=30s", 200, "pay.example", 0)
		await("key=0&step=paid&wait=30s", 200, `"status":"waiting"`, 30*time.Second)
		await("key=0&step=sesion&wait=30s", 400, "its steps are session, paid", 0)

		begin("tomorrow", `{}`, fmt.Sprintf(`,"not_before":%q`, r.env.Now().Add(24*time.Hour).Format(time.RFC3339)))
		await("key=tomorrow&step=sesion&wait=30s", 400, "its steps are session, paid", 0)
		await("key=tomorrow&step=session&wait=30s", 200, `"not_started"`, 30*time.Second)

		time.AfterFunc(time.Second, func() { begin("late", `{"items":["a"]}`, "") })
		await("key=late&step=session&wait=30s", 200, "pay.example", 2*time.Second)
	})
}
