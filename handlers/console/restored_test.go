package console

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/handlers/console/internal/home"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/restore"
	"comanda/store/shop"
)

// restoredShop has a real gateway that no relay asks, and an epoch that awaits its first start.
type restoredShop struct {
	*testShop
	start func()
}

func newRestoredShop(t *testing.T) restoredShop {
	s := newShop(t)
	h, err := s.db.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { h.Close() })
	start := func() {
		if _, err := s.db.MoveIn(t.Context(), h, "old", false); err != nil {
			t.Fatal(err)
		}
	}
	start()
	s.update(func(tx *outbox.Tx) error {
		if _, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: "https://gateway.example"}}, "ana"); err != nil {
			return err
		}
		return tx.Adopt("", "ana")
	})
	return restoredShop{s, start}
}

func (s restoredShop) wantWaiting(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	s.update(func(tx *outbox.Tx) error {
		all, err := restore.In(tx).AwaitingCatchUp()
		got = nil
		for _, r := range all {
			got = append(got, r.OrderID)
		}
		return err
	})
	if !slices.Equal(got, want) {
		t.Errorf("the refunds of %q wait, want %q", got, want)
	}
}

// seenOn is the form of a page, as a browser would send it.
func seenOn(body string) url.Values {
	_, rest, _ := strings.Cut(body, `action="/restore/caught-up"`)
	_, rest, _ = strings.Cut(rest, `name="seen" value="`)
	seen, _, _ := strings.Cut(rest, `"`)
	return url.Values{"seen": {seen}}
}

func TestRestoreButtonReleasesOnlyWhatItsPageShowed(t *testing.T) {
	s := newRestoredShop(t)
	lookedUp := s.decide("<i>ORD-1")
	s.claim(lookedUp, func(tx *outbox.Tx, token string) (bool, error) {
		ticket, err := tx.Ticket(lookedUp)
		if err != nil {
			return false, err
		}
		why, err := shop.In(tx).AskGate(ticket)
		if err != nil {
			return false, err
		}
		return shop.In(tx).StopFor(token, ticket, why)
	})
	s.get("/attention").press("/restore/caught-up").wants(http.StatusConflict, "has not been started")
	s.start()
	for _, bad := range []string{"", "many", "9", "1.2_x"} {
		s.submit("/restore/caught-up", url.Values{"seen": {bad}}).wants(http.StatusBadRequest)
	}
	s.decide("ORD-2")
	kept := s.decide("ORD-3")
	page := s.get("/attention").wants(http.StatusOK, "A backup was restored", "<i>ORD-1", "Refunds that wait: 3", "6,462.00", "has not been asked yet")
	if strings.Contains(page.body, "<i>ORD-1") {
		t.Error("an order's id has become markup")
	}
	if lists, settles := strings.Count(page.body, `class="card cause"`), strings.Count(page.body, "do=settle"); lists != 1 || settles != 1 {
		t.Errorf("the refunds stand in %d lists, and %d can be settled", lists, settles)
	}

	s.decide("ORD-4") // joins between the page and the press
	form := seenOn(page.body)
	form.Set("keep", fmt.Sprint(kept))
	for range 2 { // the second is another tab
		s.submit("/restore/caught-up", form)
		s.wantWaiting(t, "ORD-3", "ORD-4")
	}
	s.decide("ORD-5")
	s.wantWaiting(t, "ORD-3", "ORD-4")
	s.get("/").wants(http.StatusOK, "Refunds that wait: 2")
	s.get("/attention").wants(http.StatusOK, "Send these refunds").press("/restore/caught-up").wants(http.StatusOK, "go out as usual")
	s.wantWaiting(t)
}

func TestRestoreButtonOfAnEarlierRestoreDoesNothing(t *testing.T) {
	s := newRestoredShop(t)
	s.start()
	s.decide("ORD-1")
	page := s.get("/attention")
	// The same backup, restored again, has the same epoch and tickets. Only its beginning differs.
	again := newRestoredShop(t)
	time.Sleep(2 * time.Millisecond)
	again.start()
	again.decide("ORD-1")
	again.submit("/restore/caught-up", seenOn(page.body))
	again.wantWaiting(t, "ORD-1")
	again.get("/attention").wants(http.StatusOK, "The old orders are in")
}

func TestRestoreListLongerThanItsPage(t *testing.T) {
	s := newRestoredShop(t)
	s.start()
	s.update(func(tx *outbox.Tx) error {
		var tickets []outbox.NewTicket
		for i := range home.MostRestored + 1 {
			order := fmt.Sprint("ORD-", i)
			tickets = append(tickets, outbox.NewTicket{AggregateID: order, EffectType: outbox.TicketIssueRefund, Key: "refund:" + order, Payload: shop.RefundPayload("1.00", "MXN")})
		}
		_, err := tx.InsertTickets(tickets...)
		return err
	})
	first := s.get("/attention").wants(http.StatusOK, "Refunds that wait: 201", "201.00", "Not shown here: 1")
	second := first.press("/restore/caught-up").wants(http.StatusOK, "Refunds that still wait: 1", "ORD-200")
	s.wantWaiting(t, "ORD-200")
	second.press("/restore/caught-up")
	s.wantWaiting(t)
}

func TestFailoverIsNotCalledARestoredBackup(t *testing.T) {
	t.Parallel()
	s := newRestoredShop(t)
	s.start()
	storetest.Exec(t, s.db.Path(), `UPDATE epochs SET promoted = 1`)
	for lang, says := range map[string]string{"en": "has failed over", "es": "pasó a otro servidor"} {
		s.lang = lang
		for _, path := range []string{"/", "/attention"} {
			s.get(path).wants(200, says).lacks("was restored", "Se restauró")
		}
	}
}

func TestSendItNowWarnsOfARestore(t *testing.T) {
	t.Parallel()
	s := newRestoredShop(t)
	s.start()
	s.decide("ORD-1")
	storetest.Exec(t, s.db.Path(), `UPDATE outbox SET status = 'review'`)
	s.get("/rail/confirm?do=resolve&id=1").wants(200, "A restore or repair may have lost records")
}
