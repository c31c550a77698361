package app

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"comanda/handlers/ticket"
	"comanda/store"
)

// caller is the relay.Client of a Func. Its letter is the ticket itself.
type caller struct{ f Func }

func (caller) Key(o store.Outgoing) string { return o.EffectKey }

func (caller) Letter(_ context.Context, o store.Outgoing) (store.Letter, error) {
	return store.Letter{Key: o.EffectKey, Body: []byte(o.Payload), Header: map[string]string{"aggregate": o.OrderID}}, nil
}

func (caller) Lookup(context.Context, store.Outgoing) store.Finding {
	return store.Finding{Knowledge: store.Unclear, Detail: "a function can't be asked"}
}

func (c caller) Send(ctx context.Context, l store.Letter) store.Reply {
	t := ticket.Ticket{Type: c.f.Type, Key: l.Key, AggregateID: l.Header["aggregate"], Payload: l.Body}
	return replyOf(c.f.Do(ticket.WithAttempt(ctx, l.Attempt), t))
}

// replyOf is the meaning of a function's result.
func replyOf(err error) store.Reply {
	if err == nil {
		return store.Reply{Evidence: store.Happened}
	}
	reply := store.Reply{Evidence: store.Unknown, Detail: storable(fmt.Sprintf("%.500s", err))}
	var later *ticket.LaterError
	switch {
	case errors.Is(err, ticket.ErrPermanent):
		reply.Evidence = store.Rejected
	case errors.As(err, &later):
		reply.Evidence = store.NotYet
		reply.Later = min(later.Wait, store.LongestWait) // a later due time is taken for the work of a wrong clock
		if later.Wait <= 0 {
			reply.Later = time.Second
		}
	case errors.Is(err, ticket.ErrUnavailable): // it may wrap a timeout, so the outcome stays unknown
		reply.Unreachable = true
		reply.ServiceDown = true
	}
	return reply
}

// storable makes one line of valid UTF-8, which both databases take.
func storable(text string) string {
	return strings.Map(func(r rune) rune { return max(r, ' ') }, text)
}
