package inbox

import (
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"comanda/handlers/shop/triage"
	"comanda/schema/book"
	"comanda/schema/health"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Inbox maps and decides the deliveries of shops' systems. Several servers may do so on one file: a delivery is settled in
// the transaction that decides its order, and only while it waits.
type Inbox struct {
	director *triage.Director
	order    []*Source          // as they were given
	sources  map[string]*Source // by name, those with a mapping
	log      *slog.Logger
	now      func() time.Time
	verbatim func(ticketType string) bool
	bells    map[string]chan struct{} // of the lanes, by source

	refundsAll bool // real refunds follow from the local credit book alone
	found      atomic.Pointer[health.List]
	finding    sync.Mutex // so that an older check does not replace a newer one
	large      sync.Mutex // held while a large body is mapped
	deaths     *deathWatch
}

// Options configure an Inbox. Director is needed, the rest may be zero.
type Options struct {
	Director *triage.Director // has the file, the credit source and the rules
	Sources  []*Source
	Marks    Marks            // nil: a delivery that ends the process is not found
	Log      *slog.Logger     // nil discards
	Now      func() time.Time // nil means time.Now

	// Verbatim reports whether a ticket type takes any JSON value as its payload; nil means that none does.
	Verbatim func(ticketType string) bool
}

// New builds an inbox. Call Start, then Run.
func New(opt Options) *Inbox {
	b := &Inbox{director: opt.Director, order: opt.Sources, sources: map[string]*Source{}, log: opt.Log, now: opt.Now, bells: map[string]chan struct{}{}}
	b.verbatim = opt.Verbatim
	if b.log == nil {
		b.log = slog.New(slog.DiscardHandler)
	}
	if b.now == nil {
		b.now = time.Now
	}
	for _, s := range opt.Sources {
		if s.Mapping != nil {
			b.sources[s.Name] = s
			b.bells[s.Name] = make(chan struct{}, 1)
		}
	}
	b.deaths = newDeathWatch(opt.Marks, b.sources)
	return b
}

// Names are the names of the sources that have a mapping, sorted.
func (b *Inbox) Names() []string { return slices.Sorted(maps.Keys(b.sources)) }

// TicketSourceNames are those of Names whose sources have tickets.
func (b *Inbox) TicketSourceNames() []string {
	return slices.DeleteFunc(b.Names(), func(name string) bool { return !b.sources[name].AddsTickets() })
}

// HoldHeader is kept with a delivery that came with a token that holds refunds. Its order is decided after the answer, when
// the token is no longer known.
const HoldHeader = "comanda-hold"

// Keep commits a webhook whose signature was checked, and reports whether it is new. A source with tickets has them
// added in the same transaction. Its errors are those of store.DB.Accept.
func (b *Inbox) Keep(ctx context.Context, s *Source, h http.Header, body []byte) (fresh bool, err error) {
	kept := s.Kept(h)
	if h.Get(HoldHeader) == string(book.Token) {
		kept[HoldHeader] = string(book.Token)
	}
	headers, err := json.Marshal(kept) // sorted by name
	if err != nil {
		return false, err
	}
	d := shop.Delivery{Source: s.Name, CameBy: shop.ByWebhook, Headers: headers, Body: body, Digest: digestOf(headers, body)}
	if s.AddsTickets() {
		return b.keepWithTickets(ctx, s, d)
	}
	err = b.director.DB.AcceptOptimistic(ctx, []string{string(d.Digest)}, func(tx *outbox.Tx) (err error) {
		fresh, err = shop.In(tx).KeepDelivery(d)
		return err
	})
	if err != nil {
		return fresh, err
	}
	b.Wake()
	return fresh, nil
}

// Digest is the digest that Keep gives to this delivery.
func (s *Source) Digest(h http.Header, body []byte) []byte {
	headers, _ := json.Marshal(s.Kept(h)) // texts always marshal
	return digestOf(headers, body)
}

// RunOnce decides every delivery that is due, and returns.
func (b *Inbox) RunOnce(ctx context.Context) error {
	for _, s := range b.sources {
		l := &lane{Inbox: b, source: s}
		for {
			more, err := l.pass(ctx)
			if err != nil {
				return err
			}
			if !more {
				break
			}
		}
	}
	return nil
}

// Wake tells the lanes that a delivery is due. It never waits.
func (b *Inbox) Wake() {
	for _, bell := range b.bells {
		select {
		case bell <- struct{}{}:
		default: // one is waiting already
		}
	}
}

// Run decides deliveries as they come, until ctx ends.
func (b *Inbox) Run(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	for _, s := range b.sources {
		all.Go(func() { (&lane{Inbox: b, source: s}).run(ctx) })
		all.Go(func() { b.keepPulling(ctx, s) })
	}
	all.Go(func() { b.serveRecords(ctx) })
	b.watchTroubles(ctx)
}
