package server

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"comanda/handlers/acts"
	"comanda/store/centre"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// mails adds n tickets of an own effect to an aggregate. Their keys are the aggregate, a dash and a number from 0.
func (r *rig) mails(aggregate string, n int, payload string) {
	r.t.Helper()
	tickets := make([]outbox.NewTicket, n)
	for i := range tickets {
		tickets[i] = outbox.NewTicket{AggregateID: aggregate, EffectType: "mail", Payload: payload, Key: fmt.Sprint(aggregate, "-", i)}
	}
	r.write(func(tx *outbox.Tx) error { _, err := tx.InsertTickets(tickets...); return err })
}

func (r *rig) write(fn func(*outbox.Tx) error) {
	r.t.Helper()
	if err := r.srv.opt.DB.Update(r.t.Context(), fn); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) succeeds(id int64) (end outbox.Settled) {
	r.t.Helper()
	r.write(func(tx *outbox.Tx) (err error) { end, err = tx.Remember(id, "mail", "remote"); return err })
	return end
}

func (r *rig) wantsCount(want int64, query string) {
	r.t.Helper()
	if got := r.count(query); got != want {
		r.t.Errorf("%s: %d, want %d", query, got, want)
	}
}

// ticketPage is a page of GET /api/tickets.
type ticketPage struct {
	page[outbox.Ticket]
	Pruned *outbox.PrunedKey
}

func TestFindTicket(t *testing.T) {
	r := newHandsRig(t)
	r.mails("ana", 2, "{}")
	r.mails("eva", 1, "{}")
	for query, want := range map[string]int{"idempotency_key=ana-1": 1, "idempotency_key=ana": 0, "idempotency_key=ana-1&status=dead": 0,
		"idempotency_key=ana-1&aggregate_id=eva": 0, "aggregate_id=ana": 2, "order_id=eva": 1} {
		var p ticketPage
		r.get("/api/tickets?" + query).wants(200).into(&p)
		if len(p.Items) != want || p.Pruned != nil {
			t.Errorf("%s: %+v", query, p)
		}
	}
	r.get("/api/tickets?idempotency_key=").wants(400)
	r.succeeds(1)
	r.exec(`DELETE FROM outbox WHERE id = 1`)
	r.get("/api/tickets?idempotency_key=ana-0").wants(200, `"items":[]`, `"pruned":{"idempotency_key":"ana-0","status":"done","aggregate_id":"ana"`)
}

func TestTicketListIsBounded(t *testing.T) {
	r := newHandsRig(t)
	ofSize := func(n int) string { return `"` + strings.Repeat("x", n-2) + `"` }
	r.mails("ana", 70, ofSize(65536))
	r.mails("eva", 1, ofSize(65537))
	var first, second ticketPage
	r.get("/api/tickets?limit=500").wants(200).into(&first)
	if len(first.Items) != 64 || first.Next == nil {
		t.Fatalf("%d tickets, next %v", len(first.Items), first.Next)
	}
	if long := first.Items[0]; long.Payload != "" || long.PayloadOmitted != 65537 {
		t.Errorf("%d bytes are listed, and %d omitted", len(long.Payload), long.PayloadOmitted)
	}
	r.get("/api/tickets?limit=500&cursor=" + *first.Next).wants(200).into(&second)
	if len(second.Items) != 7 || second.Next != nil || second.Items[0].Payload != ofSize(65536) {
		t.Errorf("%d tickets, next %v", len(second.Items), second.Next)
	}
	r.get("/api/tickets/71").wants(200, strings.Repeat("x", 65535))
}

func TestGiveUpInDoubt(t *testing.T) {
	r := newHandsRig(t)
	r.exec(`INSERT INTO ordered_types (effect_type) VALUES ('mail')`)
	r.mails("ana", 2, "{}")
	r.state(1, "pending", true)
	r.wantsCount(1, `SELECT count(*) FROM turns`)
	r.act("/api/tickets/discard?preview=1", `{"ids":[1],"reason":"poison"}`).wants(200, `"may_have_happened":true`, `"mark":"pending.0.0"`)
	r.exec(`UPDATE outbox SET attempts = 1 WHERE id = 1`) // it was tried once more meanwhile
	r.act("/api/tickets/1/discard", `{"reason":"poison","seen":{"1":"pending.0.0"}}`).wants(200, `"status":"discarded"`, "may have happened: poison")
	r.wantsCount(0, `SELECT count(*) FROM turns`)

	if end := r.succeeds(1); end != outbox.Done {
		t.Errorf("its late success is %s", end)
	}
	r.get("/api/tickets/1").wants(200, `"status":"done"`, `"detail":""`)
	r.wantsCount(1, `SELECT sum(n) FROM ticket_counts WHERE status = 'done'`)
	r.wantsCount(0, `SELECT sum(n) FROM ticket_counts WHERE status = 'discarded'`)

	r.act("/api/tickets/2/discard", `{"reason":"not wanted"}`).wants(200, `"detail":"not wanted"`)
	if end := r.succeeds(2); end != outbox.TooLate {
		t.Errorf("the success of a ticket that was not in doubt is %s", end)
	}
}

func TestResend(t *testing.T) {
	r := newHandsRig(t)
	r.mails("ana", 1, `{"to":"ana"}`)
	r.act("/api/tickets/1/resend", `{}`).wants(409, "is not done")
	r.succeeds(1)
	r.act("/api/tickets/1/resend", `{}`).wants(409, "a second time")
	r.act("/api/tickets/1/resend", `{"confirm":"yes"}`).wants(400)
	r.act("/api/tickets/1/resend", `{"confirm":"send again"}`).wants(201, `"id":2`, `"idempotency_key":"ana-0:comanda.resend:1"`, `"status":"pending"`, `{\"to\":\"ana\"}`)
	r.act("/api/tickets/1/resend", `{}`).wants(200, `"id":2`)
	r.act("/api/tickets/1/resend", `{"id":"b","confirm":"send again"}`).wants(201, `"id":3`)
	r.act("/api/tickets/1/resend", `{"id":"a\nb"}`).wants(400)
	r.succeeds(2)
	r.exec(`DELETE FROM outbox WHERE id = 2`)
	r.act("/api/tickets/1/resend", `{}`).wants(409, "pruned")
	r.wantsCount(2, `SELECT count(*) FROM outbox`)
	r.wantsCount(2, `SELECT count(*) FROM operator_log WHERE act = 'ticket.resent'`)
}

func TestResendAndKeysOfTheApplication(t *testing.T) {
	r := newHandsRig(t)
	r.mails("ana", 1, "{}")
	r.succeeds(1)
	adds := func(key string) (added int) {
		r.write(func(tx *outbox.Tx) (err error) {
			added, err = tx.InsertTickets(outbox.NewTicket{AggregateID: "ana", EffectType: "mail", Payload: "{}", Key: key})
			return err
		})
		return added
	}
	adds("ana-0:resend:1")
	r.act("/api/tickets/1/resend", `{"confirm":"send again"}`).wants(201, `"id":3`)
	r.act("/api/tickets/1/resend", `{"id":"2","confirm":"send again"}`).wants(201, `"id":4`)
	if adds("ana-0:resend:2") != 1 {
		t.Error("a copy has taken the application's key")
	}

	adds("ana-0:comanda.resend:kept")
	r.exec(`INSERT INTO pruned_keys (effect_key, ticket_id, withdrawn) VALUES ('ana-0:comanda.resend:gone', 900, 0)`)
	r.act("/api/tickets/1/resend", `{"id":"kept"}`).wants(409, "another ticket has taken the key")
	r.act("/api/tickets/1/resend", `{"id":"gone"}`).wants(409, "another ticket has taken the key")
	r.wantsCount(2, `SELECT count(*) FROM operator_log WHERE act = 'ticket.resent'`)
}

// The box never had this ticket, so nobody else could send it again.
func TestCentreResendsItsOwnTicket(t *testing.T) {
	r := newHandsRig(t)
	r.mails("norte:7", 1, "{}")
	r.succeeds(1)
	r.write(func(tx *outbox.Tx) error {
		_, err := centre.In(tx).AddBox("norte", [32]byte{1}, "test")
		return err
	})
	r.act("/api/tickets/1/resend", `{"confirm":"send again"}`).wants(201, `"aggregate_id":"norte:7"`)
}

func TestStoryIsBounded(t *testing.T) {
	r := newHandsRig(t)
	ofSize := func(n int) string { return `"` + strings.Repeat("x", n-2) + `"` }
	r.mails("ana", 1, ofSize(65537))
	r.mails("ana", 66, ofSize(65536))
	var story views.Story
	r.get("/api/orders/ana").wants(200).into(&story)
	if len(story.Tickets) != 66 {
		t.Fatalf("%d tickets", len(story.Tickets))
	}
	for i, want := range map[int][2]int{0: {0, 65537}, 1: {65536, 0}, 64: {65536, 0}, 65: {0, 65536}} {
		ticket := story.Tickets[i]
		if got := [2]int{len(ticket.Payload), int(ticket.PayloadOmitted)}; got != want {
			t.Errorf("ticket %d: %v bytes are listed and omitted, want %v", ticket.ID, got, want)
		}
	}
}

func TestOnlyListsOmitALongPayload(t *testing.T) {
	r := newHandsRig(t)
	long := `{"amount":2,"currency":"MXN","note":"` + strings.Repeat("x", 70_000) + `"}`
	r.mails("ana", 2, long)
	r.state(1, "dead", false)
	r.write(func(tx *outbox.Tx) error {
		stuck, err := views.In(tx).StuckTickets()
		if err != nil {
			return err
		}
		waiting, err := views.In(tx).WaitingTickets()
		if err != nil {
			return err
		}
		if read := len(stuck[0].Payload) + len(waiting[0].Payload); read > 0 {
			t.Errorf("%d bytes of payloads were read", read)
		}
		retry := operator.TicketAction{Do: outbox.ActRetry, Who: "ana"}
		checked, err := shop.Operator(tx).MayAct(1, retry)
		if err != nil {
			return err
		}
		retried, err := shop.Operator(tx).Act(1, retry)
		if checked.Payload != long || retried.Payload != long {
			t.Errorf("a check returns %d bytes of the payload, and an act %d", len(checked.Payload), len(retried.Payload))
		}
		return err
	})

	// A copy needs the whole payload, and a refund's money counts whatever stands beside it.
	r.succeeds(2)
	r.act("/api/tickets/2/resend", `{"confirm":"send again"}`).wants(201, strings.Repeat("x", 70_000))
	r.write(func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "A", EffectType: outbox.TicketIssueRefund, Payload: long, Key: "refund:A"})
		return err
	})
	r.act("/api/tickets/discard?preview=1", `{"ids":[4],"reason":"r"}`).wants(200, "MXN in all")
}

// previewed returns the body that carries out what a preview of it has shown.
func (r *rig) previewed(do, fields string, tickets int) (body string, report acts.Report) {
	r.t.Helper()
	r.act("/api/tickets/"+do+"?preview=1", "{"+fields+"}").wants(200).into(&report)
	if len(report.Tickets) != tickets {
		r.t.Errorf("the preview has %d tickets, want %d: %s", len(report.Tickets), tickets, report.Text)
	}
	return fmt.Sprintf(`{%s,"previewed":%q}`, fields, report.Previewed), report
}

func TestMatchActsOnlyOnItsPreview(t *testing.T) {
	r := newHandsRig(t)
	r.mails("ana", 6, "{}")
	r.mails("eva", 1, "{}")
	r.state(2, "dead", false)
	r.state(3, "processing", false)
	r.exec(`UPDATE outbox SET claimed_seq = 5 WHERE id = 3`)
	const fields = `"match":{"status":"pending","aggregate_id":"ana"},"reason":"r"`
	body, _ := r.previewed("discard", fields, 4)
	r.act("/api/tickets/discard", "{"+fields+"}").wants(400, "preview it first")
	r.act("/api/tickets/discard", strings.Replace(body, "ana", "eva", 1)).wants(409)
	r.act("/api/tickets/discard", strings.Replace(body, "aggregate_id", "aggregate", 1)).wants(400)

	// Three more come to match, and three of the preview no longer do.
	r.act("/api/tickets/2/retry", "").wants(200)
	r.state(3, "pending", false)
	r.mails("ana", 7, "{}")
	for _, id := range []int64{1, 4, 5} {
		r.succeeds(id)
	}
	r.act("/api/tickets/discard", body).wants(200, "this discards 1 ticket", `"changed":2`)
	r.wantsCount(6, `SELECT sum(id) FROM outbox WHERE status = 'discarded'`)
}

func TestMatchNeedsTheSameConfirmation(t *testing.T) {
	r := newHandsRig(t)
	r.mails("ana", 3, "{}")
	r.state(1, "dead", false)
	r.state(2, "review", true)
	r.exec(`UPDATE outbox SET not_before = 253402300799999 WHERE id = 3`)
	plain, _ := r.previewed("retry", `"match":{}`, 1)
	r.act("/api/tickets/retry", `{"confirm":"send again",`+plain[1:]).wants(409)
	confirmed, _ := r.previewed("retry", `"match":{},"confirm":"send again"`, 2)
	r.act("/api/tickets/retry", confirmed).wants(200, "this sends 2 calls")
	r.act("/api/tickets/retry", confirmed).wants(200, "this does nothing")
	r.wantsCount(1, `SELECT count(*) FROM outbox WHERE due_at > 0`)
}

func TestMatchOfRefundsIsExact(t *testing.T) {
	r := newHandsRig(t)
	r.exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, processed_at) VALUES
		('A', 'issue_refund', '{"amount":2,"currency":"MXN"}', 'refund:A', 'dead', 1), ('B', 'issue_refund', '{"amount":9,"currency":"MXN"}', 'refund:B', 'dead', 1)`)
	r.state(2, "dead", true)
	body, _ := r.previewed("discard", `"match":{},"reason":"r"`, 1)
	r.state(1, "dead", true)
	r.state(2, "dead", false)
	r.act("/api/tickets/discard", body).wants(409, "preview it again")
}

func TestMatchGoesOnBelowItsLimit(t *testing.T) {
	testrun.Slow(t, "a thousand tickets")
	r := newHandsRig(t)
	r.mails("ana", acts.MostAtOnce+2, "{}")
	body, report := r.previewed("discard", `"match":{"effect_type":"mail"},"reason":"r"`, acts.MostAtOnce)
	r.succeeds(500) // which makes no room for an older one
	r.act("/api/tickets/discard", body).wants(200, "this discards 999 tickets")
	r.previewed("discard", fmt.Sprintf(`"match":{"before":%d},"reason":"r"`, report.Older), 2)
}

func TestListsShortenLongIDs(t *testing.T) {
	pgtest.FileOnly(t, "no index of a server takes such ids")
	r := newHandsRig(t)
	long := strings.Repeat("A", 200_000)
	longest := long[:4096]
	r.write(func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(
			outbox.NewTicket{AggregateID: long + "1", EffectType: "mail", Payload: "{}", Key: "1"},
			outbox.NewTicket{AggregateID: long + "2", EffectType: "mail", Payload: "{}", Key: "2"},
			outbox.NewTicket{AggregateID: "ana", EffectType: "mail", Payload: "{}", Key: long},
			outbox.NewTicket{AggregateID: "ana", EffectType: long, Payload: "{}", Key: "4"},
			outbox.NewTicket{AggregateID: longest, EffectType: "mail", Payload: "{}", Key: longest})
		return err
	})
	r.succeeds(3)
	for _, a := range []reply{r.get("/api/tickets"), r.get("/api/orders/ana"), r.act("/api/tickets/discard?preview=1", `{"ids":[1,2,3,4],"reason":"long"}`)} {
		var body json.RawMessage
		a.wants(200, "shortened from 200000 bytes").into(&body)
		if len(body) > 20_000 {
			t.Errorf("%d bytes: %.200s", len(body), body)
		}
	}
	var p ticketPage
	r.get("/api/tickets").into(&p)
	if whole := p.Items[0]; whole.Shortened || whole.AggregateID != longest || whole.Key != longest {
		t.Errorf("an id of 4 KiB is listed as %.200s", whole.AggregateID)
	}
	first, second := p.Items[4], p.Items[3]
	if !first.Shortened || first.AggregateID == second.AggregateID {
		t.Errorf("two aggregates are listed as %.200s and %.200s", first.AggregateID, second.AggregateID)
	}
	r.act("/api/tickets/retry", `{"match":{"aggregate_id":"`+first.AggregateID+`"},"preview":true}`).wants(400, "by their numbers")

	r.succeeds(1)
	r.act("/api/tickets/1/resend", `{"confirm":"send again"}`).wants(201, `"aggregate_id":"`+long+`1"`)
	r.get("/api/tickets/3").wants(200, long)
}

func TestStoryHasOnlyItsNewestRows(t *testing.T) {
	r := newHandsRig(t)
	r.mails("ana & eva", 500, "{}")
	var story struct {
		views.Story
		AllTickets string `json:"all_tickets"`
	}
	const path = "/api/orders/ana%20&%20eva"
	r.get(path).wants(200).into(&story)
	if story.IsCut() || story.AllTickets != "" {
		t.Errorf("a story of 500 tickets is cut, and points to %q", story.AllTickets)
	}
	r.mails("ana & eva", 503, "{}")
	r.exec(`INSERT INTO ledger (effect_key, order_id, effect_type, status, seq) SELECT idempotency_key, aggregate_id, 'mail', 'done', id FROM outbox`)
	r.exec(`INSERT INTO external_effects_log (effect_key, order_id, effect_type) SELECT idempotency_key, aggregate_id, 'mail' FROM outbox ORDER BY id`)
	r.get(path).wants(200, `"tickets_omitted":3,"ledger_omitted":3,"effects_omitted":3`).into(&story)
	oldest := [3]string{story.Tickets[0].Key, story.Ledger[0].EffectKey, story.Effects[0].EffectKey}
	if want := "ana & eva-3"; oldest != [3]string{want, want, want} {
		t.Errorf("the oldest rows are %q", oldest)
	}
	r.get(story.AllTickets).wants(200, `"ana & eva-502"`)
}

func TestDiscardNamesWhatItReleases(t *testing.T) {
	r := newHandsRig(t)
	r.exec(`INSERT INTO ordered_types (effect_type) VALUES ('mail')`)
	r.mails("ana", 6, "{}")
	r.state(1, "dead", false)
	r.act("/api/tickets/discard", `{"match":{"status":"dead"},"reason":"declined","preview":true}`).wants(200, `"releases":[{"id":2,`, "releases 1 ticket")
	r.act("/api/tickets/1/discard", `{"reason":"declined"}`).wants(200, `"releases":[{"id":2,`)
	r.act("/api/tickets/discard", `{"ids":[2,3,5],"reason":"declined"}`).wants(200, `"releases":[{"id":4,`, "releases 1 ticket")
}

func TestHangingTicketIsDiscardedAfterAPause(t *testing.T) {
	r := newHandsRig(t)
	r.mails("ana", 1, "{}")
	r.exec(`UPDATE outbox SET status = 'processing', claim_token = 't', lease_holder = 'h', lease_ms = 60000, claimed_at = 1`)
	r.act("/api/tickets/1/discard", `{"reason":"hangs"}`).wants(409, "comanda targets pause", "/api/targets/NAME/pause")
	r.act("/api/tickets/1/discard", `{"reason":"hangs","seen":{"1":"pending.0.0"}}`).wants(409, "comanda targets pause")
	r.act("/api/tickets/discard", `{"match":{"effect_type":"mail"},"reason":"hangs","preview":true}`).wants(200, "comanda targets pause")
}
