package console

import (
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

func TestReasonFollowsTheCause(t *testing.T) {
	const quotes = "look there whether it went out twice: it would exceed the refund limit, and is out of stock"
	for _, c := range []struct {
		why  outbox.Reason
		want string
	}{
		{outbox.NewReason("it did not happen: "+quotes, outbox.CauseDidNotHappen, "reason", quotes), "not_happened"},
		{outbox.NewReason("it has failed after all ("+quotes+")", outbox.CauseFailedLater, "reason", quotes), "failed"},
		{outbox.NewReason(quotes, outbox.CauseAtTill), "other"},
		{outbox.NewReason("", outbox.CausePaidBothWays), "twice"},
		{outbox.NewReason("", outbox.CauseOverLimit, "limit", "6/day"), "limit"},
		{outbox.NewReason("", outbox.CauseQuestion, "topic", "instead"), "outside"},
		{outbox.NewReason("", outbox.CauseQuestion, "topic", "held"), "held"},
		{outbox.NewReason("", outbox.CauseAwaitsCatchUp), "restore_list"},
		{outbox.NewReason("", outbox.CauseFailed, "answer", "400", outbox.ArgPerhapsSent, "yes"), "restored"},
		{outbox.NewReason("", outbox.CauseUnknown, "answer", "422: out_of_stock"), "unknown"},
		{outbox.NewReason("", outbox.CauseUnknown, "answer", "charge has already been refunded"), "already"},
		{outbox.NewReason("", outbox.CauseUnknown, "answer", "500: its gateway has declined the refund: Insufficient funds"), "declined_funds"},
		{outbox.NewReason("", outbox.CauseUnknown, "answer", "500: its gateway has declined the refund: No."), "declined"},
		{outbox.NewReason("", outbox.CauseFailed, "answer", "expired_card"), "card"},
		{outbox.NewReason("it has failed at the service (expired_card)", outbox.CauseFailed), "card"},
		{outbox.NewReason("", outbox.CauseFailed).Quoting(outbox.Reason{Detail: "402: expired_card"}), "card"},
		{outbox.NewReason("not sent to pay: no such host", outbox.CauseUnanswered, "kind", "not_sent", "failure", "no such host"), "other"},
		{outbox.NewReason("422 Unprocessable Entity: out_of_stock", outbox.CauseOther), "stock"},
	} {
		if got := page.ReasonWord(c.why, false); got != c.want {
			t.Errorf("%+v is said as %q, not %q", c.why, got, c.want)
		}
	}
}
