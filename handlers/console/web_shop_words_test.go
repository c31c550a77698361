package console

import (
	"strings"
	"testing"

	"comanda/store"
)

func TestHomeNamesTheVendor(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, webShop, "")
	s.update(func(tx *store.Tx) error { return tx.PutSource(store.Source{Name: "web", SeenAt: tx.Now()}) })
	s.decide("ORD-1")
	s.get("/").wants(200, "WooCommerce: web")
}

func TestAManagedFormBeginsWithASentence(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine, "")
	s.get(editRefund+"&preset=stripe@1").wants(200, "Refunds a payment at Stripe.").lacks(s.path)
	s.get("/settings").wants(200, s.path)
}

func TestOnlyACounterIsAskedForItsPaper(t *testing.T) {
	t.Parallel()
	s := newConfigured(t, managedLine, "")
	s.get("/welcome/account?way="+atCounter).wants(200, "Usual paper")
	s.get("/welcome/account?way="+online).wants(200).lacks("Usual paper", "CFDI")
}

func TestTheTargetsAnswerComesFirst(t *testing.T) {
	t.Parallel()
	l := newShop(t).console.shown()["en"]
	said := string(l.why(store.NewWhy("stored", store.CauseUnknown, "kind", "not_said", "answer", "No funds")))
	if !strings.HasPrefix(said, `it was answered with <q lang="">No funds</q>`) {
		t.Error(said)
	}
	if got := l.argument("answer", "nothing was sent: amend refused it: none is out", ""); got != quote("nothing was sent: none is out") {
		t.Error(got)
	}
}
