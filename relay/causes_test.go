package relay

import (
	"context"
	"strings"
	"testing"

	"comanda/store"
)

// A page says why the gateway has declined a refund, although the last thing that it said was the answer to a lookup.
func TestCauseKeepsTheAnswerToTheSend(t *testing.T) {
	s := newRestoredShop(t, "refund")
	s.g.answer = func(context.Context, store.Letter) store.Reply {
		return store.Reply{Evidence: store.Unknown, Status: 500, MadeBefore: true, Detail: "declined: no funds"}
	}
	s.g.lookup = func(context.Context, string) store.Finding {
		return store.Finding{Knowledge: store.Unclear, Status: 200, Detail: "lists 0 refunds"}
	}
	s.refuse("O")
	s.drain()
	cause := ticket(t, s.db, s.ticketOf("O")).Cause
	if cause.Code != store.CauseUnknown || !strings.Contains(cause.Args.Get("answer"), "no funds") {
		t.Errorf("its cause is %+v", cause)
	}
}
