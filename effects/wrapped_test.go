package effects

import (
	"strings"
	"testing"

	"comanda/store"
)

// Another program's client may wrap a Target and rewrite its sentences. It knows nothing of their causes.
func TestRewrittenDetailLosesItsCause(t *testing.T) {
	ours := before(remarkOfLookup, store.Why{Detail: "402: card 4242 is closed"})
	reply, finding, list := store.Reply{}.Saying(ours), store.Finding{}.Saying(ours), store.Listing{}.Saying(ours)
	hide := strings.NewReplacer("closed", "…").Replace
	all := func() []store.Why {
		return []store.Why{reply.Hiding(hide).Why(), finding.Hiding(hide).Why(), list.Why().Hiding(hide)}
	}
	for i, why := range all() {
		if why != ours.Hiding(hide) {
			t.Errorf("%d, untouched: %+v", i, why)
		}
	}
	reply.Detail, finding.Detail, list.Unusable = "declined", "declined", "declined"
	for i, why := range all() {
		if why != store.NewWhy("declined", store.CauseAnswered, "answer", "declined") {
			t.Errorf("%d, rewritten: %+v", i, why)
		}
	}
	list.Unusable = ""
	if !list.Understood() {
		t.Error("a list whose fault was cleared still holds its refund back")
	}
}
