// Package relaytest has the fixtures that the tests of the relay's packages share: a fake target, effects, and databases with
// tickets. Only tests import it.
package relaytest

import (
	"context"
	"maps"
	"strings"
	"sync"
	"time"

	"comanda/relay/config"
	"comanda/store"
	"comanda/store/outbox"
)

// Gateway is the far side of a Client: what it was sent, what it did, and how it answers.
type Gateway struct {
	Mu       sync.Mutex
	OnSend   func(ctx context.Context, l outbox.Request) outbox.Reply // nil does it and says so
	OnLookup func(ctx context.Context, key string) (f outbox.Finding) // nil tells the truth
	Check    func(outbox.Outgoing) error                              // nil makes every request

	Sent  []string       // keys, in the order in which they came
	Did   map[string]int // how often each key was carried out
	Body  map[string]string
	Asked []string
	At    []time.Time // of the sends
}

// NewGateway returns a gateway that carries every request out.
func NewGateway() *Gateway {
	return &Gateway{Did: map[string]int{}, Body: map[string]string{}}
}

func (g *Gateway) Request(_ context.Context, o outbox.Outgoing) (outbox.Request, error) {
	if o.Payload == "poison" {
		return outbox.Request{}, store.ErrUndecodable
	}
	if g.Check != nil {
		if err := g.Check(o); err != nil {
			return outbox.Request{}, err
		}
	}
	return outbox.Request{Key: g.Key(o), Body: []byte(o.LedgerType + " " + o.Payload)}, nil
}

func (g *Gateway) Key(o outbox.Outgoing) string {
	return o.EffectKey + strings.Repeat("'", o.Retired)
}

func (g *Gateway) Send(ctx context.Context, l outbox.Request) outbox.Reply {
	g.Mu.Lock()
	answer := g.OnSend
	g.Sent, g.At = append(g.Sent, l.Key), append(g.At, time.Now())
	if was, ok := g.Body[l.Key]; ok && was != string(l.Body) {
		panic("another body under the same key: " + l.Key)
	}
	g.Body[l.Key] = string(l.Body)
	g.Mu.Unlock()
	if answer == nil {
		return g.Perform(l)
	}
	return answer(ctx, l)
}

// Perform does the effect, once a key, as a target that honours keys.
func (g *Gateway) Perform(l outbox.Request) outbox.Reply {
	g.Mu.Lock()
	defer g.Mu.Unlock()
	if g.Did[l.Key] == 0 {
		g.Did[l.Key]++
	}
	return outbox.Reply{Evidence: outbox.Happened, Status: 200, Receipt: "rf_" + l.Key, Detail: "200 OK"}
}

func (g *Gateway) Lookup(ctx context.Context, o outbox.Outgoing) outbox.Finding {
	key := o.Key
	if key == "" {
		panic("asked for no key at all: a list of everything would be taken for an answer")
	}
	g.Mu.Lock()
	g.Asked = append(g.Asked, key)
	lookup, did := g.OnLookup, g.Did[key]
	g.Mu.Unlock()
	switch {
	case lookup != nil:
		return lookup(ctx, key)
	case did > 0:
		return outbox.Finding{Lookup: outbox.Found, Status: 200, Receipt: "rf_" + key, Detail: "found"}
	}
	return outbox.Finding{Lookup: outbox.Absent, Status: 404, Detail: "not found"}
}

func (g *Gateway) Set(answer func(context.Context, outbox.Request) outbox.Reply) {
	g.Mu.Lock()
	defer g.Mu.Unlock()
	g.OnSend = answer
}

func (g *Gateway) Seen() (sent, asked int, did map[string]int) {
	g.Mu.Lock()
	defer g.Mu.Unlock()
	return len(g.Sent), len(g.Asked), maps.Clone(g.Did)
}

func (g *Gateway) Forget() {
	g.Mu.Lock()
	defer g.Mu.Unlock()
	g.Sent, g.Asked, g.At = nil, nil, nil
}

const GatewayAddress = "https://gateway.example/refunds"

// Remote is a target of the tests, patient and fast.
func Remote(g *Gateway) config.Remote {
	return config.Remote{Name: "test", Address: GatewayAddress, Client: g, Timeout: 20 * time.Second, KeyTTL: 24 * time.Hour, Concurrency: 1, Credential: "token",
		PlainRequests: true}
}

// Prefetching is a target whose lane may prefetch.
func Prefetching(g *Gateway, workers int) config.Remote {
	remote := Remote(g)
	remote.Delivery = outbox.AtLeastOnce
	remote.RequestsAskNothing = true
	remote.Concurrency = workers
	return remote
}
