package relay

import (
	"context"
	"strings"
	"testing"

	"comanda/relay/internal/relaytest"
	"comanda/store/outbox"
)

// A page says why the gateway has declined a refund, although the last thing that it said was the answer to a lookup.
func TestCauseKeepsTheAnswerToTheSend(t *testing.T) {
	s := newRestoredShop(t, "refund")
	s.g.OnSend = func(context.Context, outbox.Request) outbox.Reply {
		return outbox.Reply{Evidence: outbox.Unknown, Status: 500, MadeBefore: true, Detail: "declined: no funds"}
	}
	s.g.OnLookup = func(context.Context, string) outbox.Finding {
		return outbox.Finding{Lookup: outbox.Unclear, Status: 200, Detail: "lists 0 refunds"}
	}
	s.refuse("O")
	s.drain()
	cause := relaytest.Ticket(t, s.db, s.ticketOf("O")).Cause
	if cause.Code != outbox.CauseUnknown || !strings.Contains(cause.Args.Get("answer"), "no funds") {
		t.Errorf("its cause is %+v", cause)
	}
}
