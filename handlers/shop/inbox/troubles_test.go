package inbox

import (
	"strings"
	"testing"

	"comanda/handlers/shop/source"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Deliveries of a source that was taken out of the settings wait, and a person hears of it.
func TestSourceTakenAway(t *testing.T) {
	r := newRig(t, shopSource(t))
	r.deliver(`{"id":1}`)
	r.exec(`UPDATE deliveries SET state = 'waiting', settled_at = NULL`)
	without := r.another()
	if err := without.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	if details := without.Problems().Sentences(); len(details) != 1 || !strings.Contains(details[0], "put its [[source]] back") {
		t.Errorf("%v", details)
	}
	if details := r.inbox.Problems().Sentences(); details != nil {
		t.Errorf("%v", details)
	}
}

// While refunds are real a source has to say who has credit, and without any source an empty credit book is told.
func TestRealRefundsWantToKnow(t *testing.T) {
	r := newRig(t)
	r.update(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: "https://gateway.example"}}, "start")
		return err
	})
	start := func(sources ...*Source) (*Inbox, error) {
		b := r.another(sources...)
		return b, b.Start(t.Context())
	}
	if _, err := start(shopSource(t, func(c *source.Config) { c.Credit = nil })); err == nil || !strings.Contains(err.Error(), "unknown") {
		t.Errorf("a source that does not say: %v", err)
	}
	if _, err := start(shopSource(t)); err != nil {
		t.Error(err)
	}
	plain, err := start()
	if details := plain.Problems().Sentences(); err != nil || len(details) != 1 || !strings.Contains(details[0], "no customer has a credit limit") {
		t.Errorf("%v, %v", details, err)
	}
	r.update(func(tx *outbox.Tx) error {
		return shop.In(tx).SetCredit(shop.Credit{CustomerID: "CUS-7", Currency: "MXN", Limit: "5.00"}, "test")
	})
	plain.findTroubles(t.Context())
	if len(*plain.found.Load()) != 0 {
		t.Error("a limit changes nothing")
	}
}
