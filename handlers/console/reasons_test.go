package console

import (
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/store"
)

func TestReasonFollowsTheCause(t *testing.T) {
	const quotes = "look there whether it went out twice: it would exceed the refund limit, and is out of stock"
	for _, c := range []struct {
		why  store.Why
		want string
	}{
		{store.NewWhy("it did not happen: "+quotes, store.CauseDidNotHappen, "reason", quotes), "not_happened"},
		{store.NewWhy("it has failed after all ("+quotes+")", store.CauseFailedLater, "reason", quotes), "failed"},
		{store.NewWhy(quotes, store.CauseAtTill), "other"},
		{store.NewWhy("", store.CausePaidBothWays), "twice"},
		{store.NewWhy("", store.CauseOverLimit, "limit", "6/day"), "limit"},
		{store.NewWhy("", store.CauseQuestion, "topic", "instead"), "outside"},
		{store.NewWhy("", store.CauseQuestion, "topic", "held"), "held"},
		{store.NewWhy("", store.CauseAwaitsCatchUp), "restore_list"},
		{store.NewWhy("", store.CauseFailed, "answer", "400", store.ArgPerhapsSent, "yes"), "restored"},
		{store.NewWhy("", store.CauseUnknown, "answer", "422: out_of_stock"), "unknown"},
		{store.NewWhy("", store.CauseUnknown, "answer", "charge has already been refunded"), "already"},
		{store.NewWhy("", store.CauseUnknown, "answer", "500: its gateway has declined the refund: Insufficient funds"), "declined_funds"},
		{store.NewWhy("", store.CauseUnknown, "answer", "500: its gateway has declined the refund: No."), "declined"},
		{store.NewWhy("", store.CauseFailed, "answer", "expired_card"), "card"},
		{store.NewWhy("it has failed at the target (expired_card)", store.CauseFailed), "card"},
		{store.NewWhy("", store.CauseFailed).Quoting(store.Why{Detail: "402: expired_card"}), "card"},
		{store.NewWhy("not sent to pay: no such host", store.CauseUnanswered, "kind", "not_sent", "failure", "no such host"), "other"},
		{store.NewWhy("422 Unprocessable Entity: out_of_stock", store.CauseOther), "stock"},
	} {
		if got := page.ReasonWord(c.why, false); got != c.want {
			t.Errorf("%+v is said as %q, not %q", c.why, got, c.want)
		}
	}
}
