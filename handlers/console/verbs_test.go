package console

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"comanda/handlers/acts/ticketact"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/tickets"
	"comanda/schema/translate"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
)

// ticketIn adds a ticket in a state, with or without a send in doubt.
func (s *testShop) ticketIn(effect, status string, inDoubt bool) (id int64) {
	s.Helper()
	key := fmt.Sprint("k", s.count(`SELECT count(*) FROM outbox`)+1)
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "of-" + key, EffectType: effect, Payload: `{"amount":2,"currency":"MXN"}`, Key: key})
		return err
	})
	id = int64(s.count(`SELECT max(id) FROM outbox`))
	if inDoubt {
		storetest.Exec(s.T, s.db.Path(), `INSERT INTO attempts (ticket_id, claim_token, begun_at, kind, target, address) VALUES ($1, 't', 1, 'send', 'refund', 'https://g')`, id)
	}
	switch status {
	case outbox.StatusDone:
		s.update(func(tx *outbox.Tx) error { _, err := tx.Remember(id, effect, "remote"); return err })
	case outbox.StatusDead:
		storetest.Exec(s.T, s.db.Path(), `UPDATE outbox SET status = 'dead', processed_at = 1 WHERE id = $1`, id)
	case outbox.StatusReview:
		storetest.Exec(s.T, s.db.Path(), `UPDATE outbox SET status = 'review' WHERE id = $1`, id)
	}
	return id
}

var offeredAct = regexp.MustCompile(`name="do" value="(\w+)"`)

// Each button of a ticket's page leads to a form that is taken.
func TestOfferedActsAreTaken(t *testing.T) {
	testrun.Slow(t, "many pages")
	s := newShop(t)
	pressed := map[string]bool{}
	for _, effect := range []string{outbox.TicketIssueRefund, outbox.TicketInventorySync, "mail"} {
		for _, status := range []string{outbox.StatusPending, outbox.StatusReview, outbox.StatusDead, outbox.StatusDone} {
			for _, inDoubt := range []bool{false, true} {
				offers := s.get(fmt.Sprint("/tickets/", s.ticketIn(effect, status, inDoubt))).wants(200)
				for _, button := range offeredAct.FindAllStringSubmatch(offers.body, -1) {
					id := s.ticketIn(effect, status, inDoubt)
					form := s.get(fmt.Sprint("/tickets/", id)).press("/rail/confirm", "do", button[1])
					after := form.press("/rail/act", "reason", "r", "happened", "yes", "confirm", tickets.SendAgain).wants(200)
					if strings.Contains(after.body, "Nothing was changed") {
						t.Errorf("%s %s, in doubt %t: %s is offered and refused", status, effect, inDoubt, button[1])
					}
					pressed[button[1]] = true
				}
			}
		}
	}
	if len(pressed) != len(ticketact.All) {
		t.Errorf("only these were offered: %v", pressed)
	}
}

func (p response) offeredActs() (all []string) {
	for _, button := range offeredAct.FindAllStringSubmatch(p.body, -1) {
		all = append(all, button[1])
	}
	return all
}

func TestRailOffersOnlyWhatIsAllowed(t *testing.T) {
	s := newShop(t)
	for _, c := range []struct {
		effect, status string
		inDoubt        bool
		want           string
	}{
		{outbox.TicketIssueRefund, outbox.StatusPending, true, "retry"},
		{outbox.TicketIssueRefund, outbox.StatusDead, true, "retry resolve"},
		{outbox.TicketIssueRefund, outbox.StatusDead, false, "retry discard settle"},
		{"mail", outbox.StatusReview, true, "retry discard resolve"},
		{"mail", outbox.StatusDone, false, ""},
	} {
		id := s.ticketIn(c.effect, c.status, c.inDoubt)
		rail := s.get(fmt.Sprint("/rail?key=k", id)).wants(200)
		if got := strings.Join(rail.offeredActs(), " "); got != c.want {
			t.Errorf("%+v: the rail offers %q", c, got)
		}
	}
	s.get("/rail").wants(200, `data-acts="retry resolve" name="id" value="2"`)
}

func TestViewerIsOfferedNoAct(t *testing.T) {
	s := newShop(t)
	s.ticketIn("mail", outbox.StatusDead, false)
	s.account("eve", login.RoleView)
	eve := s.login("eve")
	for _, path := range []string{"/rail", "/tickets/1"} {
		s.do("GET", path, nil, keyed(eve)).wants(200).never(`name="do"`)
	}
}

func TestRailOffersForMatchesOffThePage(t *testing.T) {
	s := newShop(t)
	s.ticketIn(outbox.TicketIssueRefund, outbox.StatusDead, true)
	s.ticketIn(outbox.TicketIssueRefund, outbox.StatusDead, true)
	storetest.Exec(t, s.db.Path(), `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 50)
		INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, processed_at) SELECT 'a', 'mail', '{}', 'm' || i, 'discarded', 1 FROM n`)
	rail := s.get("/rail").wants(200, `data-acts="retry resolve" name="all"`)
	if got := strings.Join(rail.offeredActs(), " "); got != "retry resolve" {
		t.Errorf("the rail offers %q", got)
	}
}

func TestTicketSaysWhatItWaitsFor(t *testing.T) {
	s := newShop(t)
	s.ticketIn("mail", outbox.StatusPending, false)
	s.ticketIn("mail", outbox.StatusDone, false)
	s.ticketIn("sms", outbox.StatusPending, false)
	s.update(func(tx *outbox.Tx) error { return tx.PauseTarget("mail", "ana", "") })
	s.get("/tickets/1").wants(200, "state-paused", "will wait until it is resumed")
	s.get("/tickets/2").wants(200).never("will wait")
	s.get("/tickets/3").wants(200).never("will wait")
	var now int64
	s.update(func(tx *outbox.Tx) error { now = tx.Now(); return nil })
	storetest.Exec(t, s.db.Path(), `UPDATE targets SET paused = NULL, paused_at = NULL, hold_until = $1 WHERE name = 'mail'`, now+600_000)
	s.get("/tickets/1").wants(200, ">busy<", "will wait until it is back")
	storetest.Exec(t, s.db.Path(), `UPDATE targets SET hold_until = 0, offline_since = 1 WHERE name = 'mail'`)
	s.get("/tickets/1").wants(200, "out of reach", "will wait until it is back")
	s.update(func(tx *outbox.Tx) error { return tx.Pause(true, "ana") })
	s.get("/tickets/3").wants(200, "Everything is paused: this will wait")
}

func TestRefundWaitsOnlyForItsOwnGateway(t *testing.T) {
	s := newShop(t)
	s.ticketIn(outbox.TicketIssueRefund, outbox.StatusPending, false)
	s.ticketIn(outbox.TicketIssueRefund, outbox.StatusPending, true)
	s.update(func(tx *outbox.Tx) error { return tx.PauseTarget("refund.stripe", "ana", "") })
	s.get("/tickets/1").wants(200, "If this refund goes through")
	storetest.Exec(t, s.db.Path(), `UPDATE attempts SET target = 'refund.stripe'`)
	s.get("/tickets/2").wants(200, "(stripe) is paused: this will wait")
	storetest.Exec(t, s.db.Path(), `UPDATE attempts SET target = 'refund.conekta'`)
	s.get("/tickets/2").wants(200).never("will wait")
}

// A hash of a story that lacks a payload would differ from the audit trail's.
func TestPageOfALongPayloadShowsNoHash(t *testing.T) {
	s := newShop(t)
	s.ticketIn("mail", outbox.StatusPending, false)
	s.get("/orders/of-k1").wants(200, `class="quiet hash"`)
	storetest.Exec(t, s.db.Path(), `UPDATE outbox SET payload = $1`, `"`+strings.Repeat("x", 70_000)+`"`)
	s.get("/orders/of-k1").wants(200).never(`class="quiet hash"`)
	s.get("/orders/of-k1/receipt").wants(200, strings.Repeat("x", 70_000))
}

func TestOneFormResendsOnce(t *testing.T) {
	s := newShop(t)
	s.ticketIn("mail", outbox.StatusDone, false)
	for want := 2; want <= 3; want++ {
		form := s.get("/tickets/1").press("/rail/confirm", "do", "resend").wants(200, "with a new idempotency key", `name="confirm"`, "a second time")
		form.press("/rail/act", "reason", "lost").wants(200, "a second time").never("Will be sent again")
		for range 2 {
			form.press("/rail/act", "reason", "lost", "confirm", "send again").wants(200, fmt.Sprint("Ticket ", want), "Will be sent again")
		}
		if got := int(s.count(`SELECT count(*) FROM outbox`)); got != want {
			t.Errorf("%d tickets, want %d", got, want)
		}
	}
}

func TestResendOfSeveralTicketsAsks(t *testing.T) {
	s := newShop(t)
	s.ticketIn("mail", outbox.StatusDone, false)
	s.ticketIn("mail", outbox.StatusDone, false)
	form := s.get("/rail/confirm?do=resend&id=1,2").wants(200, `name="confirm"`)
	form.press("/rail/act", "reason", "lost").wants(200, "a second time")
	if got := s.count(`SELECT count(*) FROM outbox`); got != 2 {
		t.Errorf("%d tickets, want 2", got)
	}
}

func TestGivingUpSaysItMayHaveHappened(t *testing.T) {
	s := newShop(t)
	s.ticketIn("mail", outbox.StatusPending, true)
	form := s.get("/tickets/1").press("/rail/confirm", "do", "discard").wants(200, "may have arrived")
	form.press("/rail/act", "reason", "poison").wants(200, "Given up", "it may have happened: ")
}

func TestRailFindsByKey(t *testing.T) {
	s := newShop(t)
	s.ticketIn("mail", outbox.StatusDone, false)
	s.ticketIn("mail", outbox.StatusPending, false)
	s.get("/rail?key=k1").wants(200, `href="/tickets/1"`).never(`href="/tickets/2"`)
	s.get("/rail?key=k2").wants(200, `value="discard"`).never(`value="resolve"`)
	storetest.Exec(t, s.db.Path(), `DELETE FROM outbox WHERE id = 1`)
	s.get("/search?"+url.Values{"q": {"k1"}}.Encode()).follow().wants(200, "was pruned", "of-k1")
	s.get("/rail?key=k9").wants(200, "No ticket matches").never("was pruned")
	storetest.Exec(t, s.db.Path(), `INSERT INTO pruned_keys (effect_key, ticket_id, withdrawn) VALUES ('k9', 9, 0)`)
	s.get("/search?q=+k9").follow().wants(200, "was discarded, and later it was pruned")
}

func TestRefundInDoubtIsNotOfferedAnotherWay(t *testing.T) {
	s := newShop(t)
	id := s.decide("O")
	s.bury(id, "no")
	s.get("/orders/O").wants(200, "do=paid")
	paid := orders.MoneyPath("O", "paid", "return", "refund:O")
	s.get(paid).follow().wants(200, `name="step"`)
	storetest.Exec(t, s.db.Path(), `INSERT INTO attempts (ticket_id, claim_token, begun_at, kind, target, address) VALUES ($1, 't', 1, 'send', 'refund', 'https://g')`, id)
	s.get("/orders/O").wants(200).never("do=paid")
	s.get(paid).follow().wants(422).never(`name="step"`)
}

// A list of tickets stays small whatever ids an application has inserted, and links to no page that can't exist.
func TestPagesShortenLongIDs(t *testing.T) {
	pgtest.FileOnly(t, "no index of a server takes such ids")
	s := newShop(t)
	for range 3 {
		s.ticketIn("mail", outbox.StatusDead, false)
	}
	long := strings.Repeat("A", 200_000)
	storetest.Exec(t, s.db.Path(), `UPDATE outbox SET aggregate_id = $1 || id, idempotency_key = $1 || id, detail = $1`, long)
	storetest.Exec(t, s.db.Path(), `UPDATE outbox SET effect_type = $1 WHERE id = 3`, long)
	for _, path := range []string{"/rail", "/attention", "/rail/confirm?do=retry&id=1,2,3", "/rail/confirm?do=discard&id=1", "/rail/confirm?do=resend&id=1"} {
		p := s.get(path).wants(200, "shortened from 200001 bytes")
		p.never(long[:100])
		p.never(`href="/orders/A`)
	}
}

func TestPageOfALongStorySaysThatItIsCut(t *testing.T) {
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error {
		tickets := make([]outbox.NewTicket, 502)
		for i := range tickets {
			tickets[i] = outbox.NewTicket{AggregateID: "ana", EffectType: "mail", Payload: "{}", Key: fmt.Sprint("k", i)}
		}
		_, err := tx.InsertTickets(tickets...)
		return err
	})
	p := s.get("/orders/ana").wants(200, "Only the newest part", "Older tickets left out: 2.", `<a href="/rail?order=ana">`, `"/tickets/3"`)
	p.never(`"/tickets/2"`)
	p.never(`class="quiet hash"`)
	p.never("v-in_progress")
}

func TestHangingTicketSaysHowToGiveItUp(t *testing.T) {
	s := newShop(t)
	s.ticketIn("mail", outbox.StatusPending, false)
	const advice = "first pause its effect"
	s.get("/tickets/1").wants(200).never(advice)
	storetest.Exec(t, s.db.Path(), `UPDATE outbox SET status = 'processing', claim_token = 't', lease_holder = 'h', lease_ms = 60000, claimed_at = 1`)
	s.get("/tickets/1").wants(200, advice)
	s.get("/rail/confirm?do=discard&id=1").wants(200, advice)
}

// After a 429 without Retry-After the time is that of comanda's own next probe.
func TestBusyTargetHasAskedForNoTime(t *testing.T) {
	s := newShop(t)
	var now int64
	s.update(func(tx *outbox.Tx) error { now = tx.Now(); return tx.HoldTarget("refund", 1) })
	storetest.Exec(t, s.db.Path(), `UPDATE targets SET hold_until = 0, busy = 1, held_since = 1, probe_at = $1 WHERE name = 'refund'`, now+600_000)
	s.get("/?try").wants(200, "takes nothing for now, and the next try is at", "next try:").never("to wait until")
	s.get("/attention").wants(200, "it is busy").never("asked")
	s.lang = "es"
	s.get("/?try").wants(200, "próximo intento").never("pidió")
}

// An aggregate may have many tickets, so its id alone does not say which of them an act is for.
func TestPreviewNamesEachTicket(t *testing.T) {
	s := newShop(t)
	s.ticketIn("mail", outbox.StatusDead, false)
	s.ticketIn("mail", outbox.StatusDead, false)
	s.get("/rail/confirm?do=retry&id=1,2").wants(200, "of-k1", ">Ticket 1<", ">Ticket 2<")
}

// The ids of an act's texts are made of its name, so no other test would miss one.
func TestEveryTicketActHasItsTexts(t *testing.T) {
	t.Parallel()
	for _, code := range translate.Languages {
		words := readWords(t, code)
		for _, kind := range ticketact.All {
			prefixes := []string{"act.", "confirm.title.", "confirm.do."}
			if kind.Name != outbox.ActRetry { // its page lists the calls
				prefixes = append(prefixes, "confirm.does.")
			}
			if !kind.AsksIfHappened() { // its result is worded by the ticket's new state
				prefixes = append(prefixes, "result.")
			}
			for _, prefix := range prefixes {
				if words[prefix+kind.Name] == "" {
					t.Errorf("%s lacks the text %s", code, prefix+kind.Name)
				}
			}
		}
	}
}
