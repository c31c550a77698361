package inbox

import (
	"testing"

	"comanda/handlers/shop/inbox/shoptest"
	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
)

// rig is an inbox on a real file. It decides only when a test tells it to.
type rig struct {
	t     testing.TB
	db    *store.DB
	inbox *Inbox
}

func newRig(t testing.TB, sources ...*Source) *rig {
	t.Helper()
	return newRigOn(t, db.Options{}, sources...)
}

func newRigOn(t testing.TB, opt db.Options, sources ...*Source) *rig {
	t.Helper()
	db := storetest.New(t, opt)
	r := &rig{t: t, db: db}
	r.inbox = r.another(sources...)
	if err := r.inbox.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return r
}

// another is a further inbox on the same file, not yet started.
func (r *rig) another(sources ...*Source) *Inbox {
	return New(Options{Director: &triage.Director{DB: r.db}, Sources: sources})
}

// keep takes bodies as webhooks of the source "shop".
func (r *rig) keep(bodies ...string) {
	r.t.Helper()
	for _, body := range bodies {
		if _, err := r.inbox.Keep(r.t.Context(), r.inbox.sources["shop"], nil, []byte(body)); err != nil {
			r.t.Fatal(err)
		}
	}
}

// deliver keeps bodies and has them decided.
func (r *rig) deliver(bodies ...string) {
	r.t.Helper()
	r.keep(bodies...)
	r.settle()
}

func (r *rig) update(fn func(*outbox.Tx) error) {
	r.t.Helper()
	if err := r.db.Update(r.t.Context(), fn); err != nil {
		r.t.Fatal(err)
	}
}

// exec changes the file as another client.
func (r *rig) exec(query string) {
	r.t.Helper()
	storetest.Exec(r.t, r.db.Path(), query)
}

// value is the first column of a query's first row.
func (r *rig) value(query string) any {
	r.t.Helper()
	a, err := r.db.Query(r.t.Context(), query)
	if err != nil {
		r.t.Fatal(err)
	}
	return a.Rows[0][0]
}

func (r *rig) count(query string) int64 { r.t.Helper(); return r.value(query).(int64) }

// settle decides the deliveries that are due.
func (r *rig) settle() {
	r.t.Helper()
	if err := r.inbox.RunOnce(r.t.Context()); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) outcome() string { return shoptest.Outcome(r.t, r.db) }

func shopSource(t testing.TB, change ...func(*source.Config)) *Source {
	t.Helper()
	s, err := OpenSource(shoptest.Config(change...), nil)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

const line = `"lines":[{"sku":"A","quantity":2}]`

// wants compares the states of all deliveries, and the tickets, with shoptest.Outcome's text.
func (r *rig) wants(want string) {
	r.t.Helper()
	if got := r.outcome(); got != want {
		r.t.Errorf("got  %s\nwant %s", got, want)
	}
}
