package console

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"comanda/store"
	"comanda/store/storetest"
	"comanda/store/testrun"
)

// ticketIn adds a ticket in a state, with or without a send in doubt.
func (s *shop) ticketIn(effect, status string, inDoubt bool) (id int64) {
	s.Helper()
	key := fmt.Sprint("k", s.count(`SELECT count(*) FROM outbox`)+1)
	s.update(func(tx *store.Tx) error {
		_, err := tx.InsertTickets(store.NewTicket{OrderID: "of-" + key, EffectType: effect, Payload: `{"amount":2,"currency":"MXN"}`, Key: key})
		return err
	})
	id = int64(s.count(`SELECT max(id) FROM outbox`))
	if inDoubt {
		storetest.Exec(s.T, s.db.Path(), `INSERT INTO attempts (ticket_id, claim_token, begun_at, kind, target, address) VALUES ($1, 't', 1, 'send', 'refund', 'https://g')`, id)
	}
	switch status {
	case store.StatusDone:
		s.update(func(tx *store.Tx) error { _, err := tx.Remember(id, effect, "remote"); return err })
	case store.StatusDead:
		storetest.Exec(s.T, s.db.Path(), `UPDATE outbox SET status = 'dead', processed_at = 1 WHERE id = $1`, id)
	case store.StatusReview:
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
	for _, effect := range []string{store.TicketIssueRefund, store.TicketInventorySync, "mail"} {
		for _, status := range []string{store.StatusPending, store.StatusReview, store.StatusDead, store.StatusDone} {
			for _, inDoubt := range []bool{false, true} {
				offers := s.get(fmt.Sprint("/tickets/", s.ticketIn(effect, status, inDoubt))).wants(200)
				for _, button := range offeredAct.FindAllStringSubmatch(offers.body, -1) {
					id := s.ticketIn(effect, status, inDoubt)
					form := s.get(fmt.Sprint("/tickets/", id)).press("/rail/confirm", "do", button[1])
					after := form.press("/rail/act", "reason", "r", "happened", "yes", "confirm", sendAgain).wants(200)
					if strings.Contains(after.body, "Nothing was changed") {
						t.Errorf("%s %s, in doubt %t: %s is offered and refused", status, effect, inDoubt, button[1])
					}
					pressed[button[1]] = true
				}
			}
		}
	}
	if len(pressed) != len(doable) {
		t.Errorf("only these were offered: %v", pressed)
	}
}

func TestOneFormResendsOnce(t *testing.T) {
	s := newShop(t)
	s.ticketIn("mail", store.StatusDone, false)
	for want := 2; want <= 3; want++ {
		form := s.get("/tickets/1").press("/rail/confirm", "do", "resend").wants(200, "with a new key")
		for range 2 {
			form.press("/rail/act", "reason", "lost").wants(200, fmt.Sprint("Ticket ", want), "Will be sent again")
		}
		if got := int(s.count(`SELECT count(*) FROM outbox`)); got != want {
			t.Errorf("%d tickets, want %d", got, want)
		}
	}
}

func TestGivingUpSaysItMayHaveHappened(t *testing.T) {
	s := newShop(t)
	s.ticketIn("mail", store.StatusPending, true)
	form := s.get("/tickets/1").press("/rail/confirm", "do", "discard").wants(200, "may have arrived")
	form.press("/rail/act", "reason", "poison").wants(200, "Given up", "it may have happened: ")
}

func TestRailFindsByKey(t *testing.T) {
	s := newShop(t)
	s.ticketIn("mail", store.StatusDone, false)
	s.ticketIn("mail", store.StatusPending, false)
	s.get("/rail?key=k1").wants(200, `href="/tickets/1"`).never(`href="/tickets/2"`)
	s.get("/rail?key=k2").wants(200, `value="discard"`).never(`value="resolve"`)
	storetest.Exec(t, s.db.Path(), `DELETE FROM outbox WHERE id = 1`)
	s.get("/search?"+url.Values{"q": {"k1"}}.Encode()).follow().wants(200, "was pruned", "of-k1")
	s.get("/rail?key=k9").wants(200, "No ticket matches").never("was pruned")
}

func TestRefundInDoubtIsNotOfferedAnotherWay(t *testing.T) {
	s := newShop(t)
	id := s.decide("O")
	s.bury(id, "no")
	s.get("/orders/O").wants(200, "do=paid")
	paid := moneyPath("O", "paid", "return", "refund:O")
	s.get(paid).follow().wants(200, `name="step"`)
	storetest.Exec(t, s.db.Path(), `INSERT INTO attempts (ticket_id, claim_token, begun_at, kind, target, address) VALUES ($1, 't', 1, 'send', 'refund', 'https://g')`, id)
	s.get("/orders/O").wants(200).never("do=paid")
	s.get(paid).follow().wants(422).never(`name="step"`)
}
