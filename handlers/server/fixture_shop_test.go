package server

import (
	"net/http"
	"strings"
	"testing"

	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/inbox/shoptest"
	"comanda/handlers/shop/source"
)

// newRigWithSources is a server with sources whose inbox has started and does nothing by itself.
func newRigWithSources(t testing.TB, sources ...*inbox.Source) *rig {
	t.Helper()
	r := newRig(t, func(o *Options) { o.Sources = sources })
	if err := r.srv.Inbox().Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return r
}

// deliver posts bodies to the source and has them decided.
func (r *rig) deliver(bodies ...string) {
	r.t.Helper()
	for _, body := range bodies {
		res, err := http.Post(r.http.URL+"/webhooks/shop/orders", "application/json", strings.NewReader(body))
		if err != nil {
			r.t.Fatal(err)
		}
		_ = res.Body.Close()
		if res.StatusCode != http.StatusOK {
			r.t.Fatalf("%s: answered %d", body, res.StatusCode)
		}
	}
	r.settle()
}

// settle decides the deliveries that are due.
func (r *rig) settle() {
	r.t.Helper()
	if err := r.srv.inbox.RunOnce(r.t.Context()); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) outcome() string { return shoptest.Outcome(r.t, r.db) }

func shopSource(t testing.TB, change ...func(*source.Config)) *inbox.Source {
	t.Helper()
	s, err := inbox.OpenSource(shoptest.Config(change...), nil)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

const line = `"lines":[{"sku":"A","quantity":2}]`
