package console

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/home"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/manual"
	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/views"
)

// miss has a try of the only ticket fail.
func (s *testShop) miss(id int64) {
	s.Helper()
	s.claim(id, func(tx *outbox.Tx, token string) (bool, error) {
		return tx.Requeue(token, id, outbox.Requeue{Failures: 1, Detail: "500"})
	})
}

func (s *testShop) addOfType(effectType string) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "user-1", EffectType: effectType, Payload: "{}", Key: "key:" + url.QueryEscape(effectType)})
		return err
	})
}

func TestSecondMissLeadsTheFirstPage(t *testing.T) {
	t.Parallel()
	for noun, add := range map[string]func(*testShop, string) int64{"ticket": (*testShop).addOwn, "refund": (*testShop).decide} {
		s := newShop(t)
		id := add(s, "ORD-1")
		s.miss(id)
		s.get("/").lacks("tried again")
		s.miss(id)
		s.get("/").wants(200, `id="headline">1 `+noun+" has failed a try and is being tried again").lacks("All is well")
	}
}

func TestBacklogHidesNoFailingTicket(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	id := s.addOwn("user-0")
	s.miss(id)
	s.claim(id, func(tx *outbox.Tx, token string) (bool, error) {
		return tx.Requeue(token, id, outbox.Requeue{Failures: 1, Detail: "500", WaitMS: time.Hour.Milliseconds()})
	})
	s.update(func(tx *outbox.Tx) error {
		var backlog []outbox.NewTicket
		for i := range views.MostOpen {
			backlog = append(backlog, outbox.NewTicket{AggregateID: fmt.Sprint("user-", i+1), EffectType: "user.created", Payload: "{}", Key: fmt.Sprint("backlog:", i)})
		}
		_, err := tx.InsertTickets(backlog...)
		return err
	})
	s.get("/").wants(200, "1 ticket has failed a try")
}

func TestStoppedGatewayDoesNotSpeakForAnother(t *testing.T) {
	gateway := func(name, state string) acts.Target {
		return acts.Target{Target: outbox.Target{Name: name, Mode: "real", Address: "https://pay.example"}, State: state}
	}
	paused, up := gateway("refund.stripe", outbox.TargetPaused), gateway("refund.paypal", outbox.TargetUp)
	if !home.StoppedFamilies([]acts.Target{paused})[outbox.LedgerRefund] {
		t.Error("the only gateway is paused, and refunds do not count as stopped")
	}
	if home.StoppedFamilies([]acts.Target{paused, up})[outbox.LedgerRefund] {
		t.Error("another gateway is up, and refunds count as stopped")
	}
}

func TestFailingEffectGetsACardAmongMany(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.bury(s.addOwn("user-7"), "rejected: 422")
	for i := range home.MostEffects {
		s.addOfType(fmt.Sprint("a", i))
	}
	s.get("/").wants(200, "<bdi>user.created</bdi>", "Dead letter1")
}

func TestStoredEffectTypeIsMadeVisible(t *testing.T) {
	t.Parallel()
	const effectType = "mail\u202e\x1b"
	s := newShop(t)
	s.addOfType(effectType)
	s.bury(1, "rejected: 422")
	for _, path := range []string{"/", "/rail", "/tickets/1", "/attention"} {
		s.get(path).wants(200).never(effectType + "<")
	}
	l := s.console.site.Languages()["en"]
	if said := l.Party(effectType) + l.Target(effectType); strings.ContainsAny(said, "\u202e\x1b") {
		t.Errorf("it is called %q", said)
	}
}

func TestHelpOfAnOutbox(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.addOwn("user-7")
	for _, path := range []string{"/", "/rail", "/attention"} {
		s.get(path).wants(200, `rel="help" href="/manual/effects`)
	}
	for _, s.lang = range translate.Languages {
		for view, section := range page.OutboxHelpSections {
			path, anchor, within := strings.Cut(manual.Address(section, s.lang), "#")
			if within && !strings.Contains(s.get(path).body, `id="`+anchor+`"`) {
				t.Errorf("the view %s links to %s#%s, which has no such heading in %s", view, path, anchor, s.lang)
			}
		}
	}
}

// addMails adds tickets of the ordered effect mail for one user. notBefore may be zero.
func (s *testShop) addMails(user string, n int, notBefore time.Time) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error {
		if _, err := tx.MakeReal([]outbox.TargetAddress{{Name: "mail", URL: "https://mail.example", Ordered: true}}, "test"); err != nil {
			return err
		}
		for i := range n {
			_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: user, EffectType: "mail", Payload: "{}", Key: fmt.Sprint("mail:", user, ":", i), NotBefore: notBefore})
			if err != nil {
				return err
			}
		}
		return nil
	})
}

func TestFirstPageShowsTicketsThatAreNotYetDue(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.addMails("later", 1, time.Now().AddDate(0, 0, 7))
	s.get("/").wants(200, "Scheduled1", "Next scheduled ticket", "waits=time").lacks("It has no ticket", "Behind another")
	s.addMails("busy", views.MostCounted+5, time.Time{})
	s.get("/").wants(200, "Scheduled1", "Behind another100+", "waits=turn")

	s.get("/rail?status=pending&type=mail&waits=time").wants(200, `href="/tickets/1"`).lacks(`href="/tickets/106"`)
	s.get("/rail?status=pending&type=mail&waits=turn").wants(200, `href="/tickets/106"`, "waits=turn").never(`name="all"`)
	s.get("/rail?status=pending&type=mail&waits=turn&before=4").wants(200, `href="/tickets/3"`).never(`href="/tickets/2"`)
	s.get("/rail?status=done&waits=turn").wants(400)
}

func TestDiscardSaysWhatItReleases(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.addMails("user-7", 3, time.Time{})
	s.get("/rail/confirm?do=discard&id=2").wants(200).lacks("releases")
	s.get("/rail/confirm?do=discard&id=1,2").wants(200, "This releases 1 ticket", `href="/tickets/3"`)
	s.confirmed(url.Values{"do": {"discard"}, "id": {"1"}, "reason": {"declined"}, "back": {"/attention"}}).follow().
		wants(200, "has released 1 ticket", `href="/tickets/2"`)
}
