package server

import (
	"fmt"
	"strings"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// handlers/app has the tests with a relay. This one holds each answer against openapi.json.
func TestRunsAPI(t *testing.T) { answered{newRig(t), map[string]bool{}}.runs() }

func (a answered) runs() {
	r := a.r
	r.t.Helper()
	define := func(payload string) {
		d := workflow.Definition{Name: "checkout", Steps: []workflow.Step{{Name: "reserve", Effect: "stock.reserve", Payload: payload}, {Name: "paid", Signal: "payment"}}}
		err := r.db.Update(r.t.Context(), func(tx *outbox.Tx) error { return runs.In(tx).SetWorkflows([]workflow.Definition{d}, "test") })
		if err != nil {
			r.t.Fatal(err)
		}
	}
	define(".input")
	r.srv.api.LedgerTypes = map[string]string{"checkout": "checkout", "stock.reserve": "stock.reserve"}
	for i, effect := range []string{"checkout", "checkout", "checkout", "checkout", "stock.reserve"} {
		a.do("POST", "/api/tickets", fmt.Sprintf(`{"aggregate_id":"A","effect_type":%q,"idempotency_key":"k/%d","payload":{"n":1}}`, effect, i+1), 201)
	}
	const repeated = `{"aggregate_id":"A","effect_type":"checkout","idempotency_key":"k/1","payload":{"n":%d}}`
	a.do("POST", "/api/runs", fmt.Sprintf(repeated, 1), 200)
	a.do("POST", "/api/runs", fmt.Sprintf(repeated, 2), 409)
	r.exec(`UPDATE outbox SET status = 'done', processed_at = 1 WHERE id <> 4`)
	r.exec(`INSERT INTO runs (id, workflow, digest, started_at) SELECT id, 'checkout', (SELECT digest FROM workflows), 1 FROM outbox WHERE id < 4`)
	r.exec(`UPDATE runs SET held = 1, waits_for = 'restored' WHERE id > 1`)
	r.exec(`UPDATE runs SET waits_for = 'missing_result', waits_step = 'reserve' WHERE id = 1`)
	r.exec(`INSERT INTO run_steps (run_id, step, undo, item, ticket_id) VALUES (1, 'reserve', 0, 0, 5)`)
	r.exec(`INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, kind, target, address, outcome) VALUES (5, 't', 1, 1, 'send', 'stock.reserve', 'https://s', 'done')`)

	var first page[runs.Run]
	a.do("GET", "/api/runs?limit=2&waiting=1&workflow=checkout&state=running&aggregate_id=A", "", 200).into(&first)
	a.do("GET", "/api/runs?cursor="+*first.Next, "", 200).wants(200, `{"items":[{"id":1,`, `"next":null`)
	a.do("GET", "/api/runs?state=failed", "", 200).wants(200, `"items":[]`)
	for _, query := range []string{"state=done", "waiting=0", "key=", "key=%00", "workflow=%ff", "key=k&state=running", "status=running", "wait=1s", "key=k&wait=soon", "key=k&wait=-1s"} {
		a.do("GET", "/api/runs?"+query, "", 400)
	}
	for _, query := range []string{"step=reserve", "step=&wait=1s", "step=%00&wait=1s", "step=other&wait=1s"} {
		a.do("GET", "/api/runs?key=k%2F1&"+query, "", 400)
	}
	a.do("GET", "/api/runs?key=k%2F1", "", 200).wants(200, `"results":{},"missing_results":["reserve"]`, `"result_missing":true`)
	a.do("GET", "/api/runs?key=k%2F4", "", 200).wants(200, `"items":[]`, `"not_started":{"id":4,`)
	a.do("GET", "/api/runs?key=other", "", 200).wants(200, `"items":[]`, "no run has this key")
	a.do("GET", "/api/runs/1", "", 200).wants(200, "comanda runs supply 1 reserve --result JSON")
	a.do("GET", "/api/runs/4", "", 202).wants(202, `"state":"not_started"`)
	a.do("GET", "/api/runs/5", "", 404).wants(404, "a step of run 1")
	a.do("GET", "/api/runs/k", "", 404)
	a.do("GET", "/api/tickets/5", "", 200).wants(200, `"run_id":1`)

	const signal = `{"signal":"payment","data":{"id":1}}`
	a.do("POST", "/api/runs/1/signal", signal, 200).wants(200, `"signal_kept":true`)
	a.do("POST", "/api/runs/1/signal", signal, 409)
	const asTicket = `{"aggregate_id":"A","effect_type":"comanda.signal","idempotency_key":"p1","payload":{"run":"k/9"%s}}`
	a.do("POST", "/api/tickets", fmt.Sprintf(asTicket, ""), 400)
	a.do("POST", "/api/tickets", fmt.Sprintf(asTicket, `,"signal":"payment"`), 201)

	const supplied = `{"step":"reserve","result":null}`
	for do, body := range map[string]string{"cancel": "", "continue": "", "dismiss": "", "end": "", "refresh": "", "supply": supplied, "signal": signal} {
		a.do("POST", "/api/runs/99/"+do, body, 404)
		a.do("POST", "/api/runs/4/"+do, body, 409).wants(409, `"state":"not_started"`)
		a.do("POST", "/api/runs/1/"+do, `{"force":true}`, 400)
		a.do("POST", "/api/runs/1/"+do+"?preview=1", body, 400)
	}
	tooLarge := `{"step":"reserve","result":"` + strings.Repeat("x", workflow.MaxResult) + `"}`
	for _, body := range []string{`{"step":"reserve"}`, `{"step":"reserve","item":null,"result":1}`, `{"step":"reserve","item":-1,"result":1}`, tooLarge} {
		a.do("POST", "/api/runs/1/supply", body, 400)
	}
	define(".input.n")
	a.do("POST", "/api/runs/1/refresh", "", 200)
	a.do("POST", "/api/runs/1/supply", supplied, 200).wants(200, `"results":{"reserve":null},"missing_results":[]`)
	a.do("POST", "/api/runs/1/supply", supplied, 409)

	large := `"` + strings.Repeat("x", 60_000) + `"`
	r.exec(`UPDATE run_steps SET result = '` + large + `'`)
	for _, path := range []string{"/api/runs/1?", "/api/runs?key=k%2F1&"} {
		a.do("GET", path+"results=true", "", 200).wants(200, `"results":{"reserve":`+large+`}`, `"result":`+large+`}`)
		a.do("GET", path+"results=false", "", 200).wants(200, `"results":{},"missing_results":[]`, `"attempts":0}`)
		a.do("GET", path+"results=no", "", 400)
	}

	for _, body := range []string{`{"preview":true}`, `{"workflow":"checkout"}`, `{"state":"failed","preview":true}`, `{"restored":true,"waiting":true}`} {
		a.do("POST", "/api/runs/refresh", body, 400)
	}
	for _, body := range []string{`{"status":40,"preview":true}`, `{"status":"","preview":true}`, `{"restored":true,"ignore_later_runs":true}`} {
		a.do("POST", "/api/runs/refresh", body, 400)
	}
	a.do("GET", "/api/runs?status=402", "", 200).wants(200, `"items":[]`)
	a.do("POST", "/api/runs/refresh", `{"status":402,"ignore_later_runs":true,"preview":true}`, 200).wants(200, `"runs":[]`)
	a.do("POST", "/api/tickets/retry", `{"match":{},"ignore_later_runs":true,"preview":true}`, 200)
	a.do("POST", "/api/tickets/retry", `{"ids":[1],"ignore_later_runs":true}`, 400)
	var matching struct{ Previewed string }
	a.do("POST", "/api/runs/refresh", `{"workflow":"checkout","preview":true}`, 200).into(&matching)
	confirmed := fmt.Sprintf(`{"workflow":"checkout","previewed":%q}`, matching.Previewed)
	a.do("POST", "/api/runs/cancel", confirmed, 409)
	a.do("POST", "/api/runs/refresh", `{"workflow":"checkout","previewed":"1"}`, 409)
	a.do("POST", "/api/runs/refresh", confirmed, 200).wants(200, "2 runs left out", `"runs":[]`, `"left_out":[{"id":2,`)
	const including = `{"workflow":"checkout","ignore_later_runs":true,`
	a.do("POST", "/api/runs/refresh", including+fmt.Sprintf(`"previewed":%q}`, matching.Previewed), 409)
	a.do("POST", "/api/runs/refresh", including+`"preview":true}`, 200).into(&matching)
	a.do("POST", "/api/runs/refresh", including+fmt.Sprintf(`"previewed":%q}`, matching.Previewed), 200).wants(200, "this gives 2 runs")

	a.do("POST", "/api/runs/cancel", "", 400)
	previewed := func(says string) (body string) {
		var report struct{ Previewed string }
		preview := a.do("POST", "/api/runs/cancel?preview=1", `{"restored":true}`, 200)
		preview.wants(200, says)
		preview.into(&report)
		return fmt.Sprintf(`{"restored":true,"previewed":%q}`, report.Previewed)
	}
	r.exec(`UPDATE runs SET held = 0, waits_for = '' WHERE id = 2`)
	onlyNewest := previewed("this cancels 1 run")
	r.exec(`UPDATE runs SET held = 1, waits_for = 'restored' WHERE id = 2`) // as when an older ticket starts later
	a.do("POST", "/api/runs/cancel", onlyNewest, 409)
	a.do("POST", "/api/runs/continue", onlyNewest, 409)
	previewed("this cancels 2 runs")
	a.do("POST", "/api/runs/2/continue", "", 200).wants(200, `"state":"running"`, `"waits_for":""`)
	a.do("POST", "/api/runs/cancel", onlyNewest, 200).wants(200, `"runs":[{"id":3,`, "rolling_back")
	a.do("POST", "/api/runs/continue", `{"restored":true}`, 200).wants(200, `"runs":[]`)
	a.do("POST", "/api/runs/1/cancel", "", 200).wants(200, `"cancelled":true`)

	const notSent = `{"not_sent":"reserve"}`
	a.do("POST", "/api/runs/2/cancel", notSent, 409)
	r.exec(`UPDATE runs SET waits_for = 'expression', waits_step = 'reserve', unplanned_in_doubt = 1 WHERE id = 3`)
	a.do("POST", "/api/runs/3/cancel", "", 409).wants(409, "may have sent")
	a.do("POST", "/api/runs/3/cancel", notSent, 200)

	for cause, advice := range map[string]string{"irreversible": "goes on with the rollback", "late_pivot": "goes forward"} {
		r.exec(`UPDATE runs SET state = 'rolling_back', waits_step = 'reserve', waits_for = '` + cause + `' WHERE id = 1`)
		a.do("GET", "/api/runs/1", "", 200).wants(200, advice, "comanda runs end 1", `"offers":["continue","end"]`)
		a.do("POST", "/api/runs/1/end", "", 200).wants(200, "ending without a rollback", `"rolled_back":0`, `"outcome":"stays"`)
	}
	a.dismiss()
	a.rerun()
}

func (a answered) dismiss() {
	const path = "/api/runs/dismiss"
	fail := func(id string) {
		a.r.exec(`UPDATE runs SET state = 'failed', waits_for = 'uncompensated', due = 0, ended_at = 2 WHERE id = ` + id)
	}
	a.do("POST", "/api/runs/2/cancel", "", 200).wants(200, `"never_sent":[{"workflow":"checkout","step":"reserve"`)
	for _, body := range []string{"", `{"restored":true}`, `{"waiting":true}`, `{"state":"done","preview":true}`} {
		a.do("POST", path, body, 400)
	}
	fail("3")
	var preview struct{ Previewed string }
	a.do("POST", path, `{"workflow":"checkout","preview":true}`, 200).into(&preview)
	confirmed := fmt.Sprintf(`{"workflow":"checkout","previewed":%q}`, preview.Previewed)
	fail("1") // which the operator has not seen
	a.do("POST", path, confirmed, 409)
	a.do("GET", "/api/runs/1", "", 200).wants(200, `"stays_done":["reserve"]`, `"offers":["dismiss"]`)
	a.do("POST", "/api/runs/1/dismiss", "", 200).wants(200, `"waits_for":""`)
	a.do("POST", path, confirmed, 200).wants(200, "this dismisses 1 run")
}

func (a answered) rerun() {
	a.r.exec(`UPDATE runs SET state = 'failed', waits_for = '', due = 0, ended_at = 2 WHERE id = 1`)
	const path = "/api/runs/rerun"
	for _, body := range []string{`{"id":1}`, `{"workflow":"checkout","preview":true}`, `{"state":"failed","since":"then","preview":true}`} {
		a.do("POST", path, body, 400)
	}
	a.do("POST", path, `{"id":99,"preview":true}`, 404)
	var preview struct{ Previewed string }
	a.do("POST", path, `{"id":1,"keep_done":false,"preview":true}`, 200).into(&preview)
	a.do("POST", path, fmt.Sprintf(`{"id":1,"previewed":%q}`, preview.Previewed), 409) // the default keeps what is done
	a.do("POST", path, fmt.Sprintf(`{"id":2,"previewed":%q}`, preview.Previewed), 409)
	confirmed := fmt.Sprintf(`{"id":1,"keep_done":false,"previewed":%q}`, preview.Previewed)
	a.do("POST", path, confirmed, 200).wants(200, `"runs":[{"id":1,`, `"step":"reserve","standing":1`, `"signal":true`)
	a.do("POST", path, confirmed, 200).wants(200, `"runs":[]`, "rerun_before")
}
