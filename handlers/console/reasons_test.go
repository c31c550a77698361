package console

import (
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

func TestReasonFollowsTheCause(t *testing.T) {
	const quotes = "look there whether it went out twice: it would exceed the refund limit, and is out of stock"
	for _, c := range []struct {
		why  outbox.Why
		want string
	}{
		{outbox.NewWhy("it did not happen: "+quotes, outbox.CauseDidNotHappen, "reason", quotes), "not_happened"},
		{outbox.NewWhy("it has failed after all ("+quotes+")", outbox.CauseFailedLater, "reason", quotes), "failed"},
		{outbox.NewWhy(quotes, outbox.CauseAtTill), "other"},
		{outbox.NewWhy("", outbox.CausePaidBothWays), "twice"},
		{outbox.NewWhy("", outbox.CauseOverLimit, "limit", "6/day"), "limit"},
		{outbox.NewWhy("", outbox.CauseQuestion, "topic", "instead"), "outside"},
		{outbox.NewWhy("", outbox.CauseQuestion, "topic", "held"), "held"},
		{outbox.NewWhy("", outbox.CauseAwaitsCatchUp), "restore_list"},
		{outbox.NewWhy("", outbox.CauseFailed, "answer", "400", outbox.ArgPerhapsSent, "yes"), "restored"},
		{outbox.NewWhy("", outbox.CauseUnknown, "answer", "422: out_of_stock"), "unknown"},
		{outbox.NewWhy("", outbox.CauseUnknown, "answer", "charge has already been refunded"), "already"},
		{outbox.NewWhy("", outbox.CauseUnknown, "answer", "500: its gateway has declined the refund: Insufficient funds"), "declined_funds"},
		{outbox.NewWhy("", outbox.CauseUnknown, "answer", "500: its gateway has declined the refund: No."), "declined"},
		{outbox.NewWhy("", outbox.CauseFailed, "answer", "expired_card"), "card"},
		{outbox.NewWhy("it has failed at the target (expired_card)", outbox.CauseFailed), "card"},
		{outbox.NewWhy("", outbox.CauseFailed).Quoting(outbox.Why{Detail: "402: expired_card"}), "card"},
		{outbox.NewWhy("not sent to pay: no such host", outbox.CauseUnanswered, "kind", "not_sent", "failure", "no such host"), "other"},
		{outbox.NewWhy("422 Unprocessable Entity: out_of_stock", outbox.CauseOther), "stock"},
	} {
		if got := page.ReasonWord(c.why, false); got != c.want {
			t.Errorf("%+v is said as %q, not %q", c.why, got, c.want)
		}
	}
}
