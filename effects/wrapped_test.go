package effects

import (
	"strings"
	"testing"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// Another program's client may wrap a Target and rewrite its sentences. It knows nothing of their causes.
func TestRewrittenDetailLosesItsCause(t *testing.T) {
	ours := before(remarkOfLookup, outbox.Reason{Detail: "402: card 4242 is closed"})
	reply, finding, list := outbox.Reply{}.Saying(ours), outbox.Finding{}.Saying(ours), shop.Listing{}.Saying(ours)
	hide := strings.NewReplacer("closed", "…").Replace
	all := func() []outbox.Reason {
		return []outbox.Reason{reply.Hiding(hide).Reason(), finding.Hiding(hide).Reason(), list.Reason().Hiding(hide)}
	}
	for i, reason := range all() {
		if reason != ours.Hiding(hide) {
			t.Errorf("%d, untouched: %+v", i, reason)
		}
	}
	reply.Detail, finding.Detail, list.Unusable = "declined", "declined", "declined"
	for i, reason := range all() {
		if reason != outbox.NewReason("declined", outbox.CauseAnswered, "answer", "declined") {
			t.Errorf("%d, rewritten: %+v", i, reason)
		}
	}
	list.Unusable = ""
	if !list.Understood() {
		t.Error("a list whose fault was cleared still holds its refund back")
	}
}
