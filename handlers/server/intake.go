package server

import (
	"context"
	"log/slog"
	"math"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"comanda/handlers/access/signature"
	"comanda/handlers/server/problem"
	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/store/shop"
)

// DefaultSenderConcurrency is how many requests of one sender may be under way. The rest of maxInFlight is for other
// senders and the operator.
const DefaultSenderConcurrency = 768

// Sender is a system that may send orders.
type Sender struct {
	Name    string              // its path is /webhooks/NAME/orders and its ids begin with NAME/; "" is /webhooks/orders
	Secrets *signature.Ring     // nil asks for no signature
	Signed  *signature.Verifier // instead of Secrets, for one that signs in another way
	MaxAge  source.Duration     // how old its signatures may be; Options.SignatureWindow if not given
}

// asksForSignature reports whether this sender's requests must be signed.
func (s Sender) asksForSignature() bool {
	return s.Secrets != nil || (s.Signed != nil && !s.Signed.Open())
}

func (s Sender) check(r signature.Request) error {
	if s.Signed != nil {
		return s.Signed.Verify(r)
	}
	return s.Secrets.Verify(r.Header, r.Body, r.Now, r.Window)
}

// intake is where the requests of one sender come in.
type intake struct {
	sender  Sender
	source  *inbox.Source  // nil for a sender of comanda's own format
	terms   triage.Arrival // the credit settings of a source in that format
	ids     order.Sender
	most    int64
	under   atomic.Int64
	limiter *rate.Limiter // nil: none
	pause   int           // seconds until another one may come
}

func newIntakes(opt Options) []*intake {
	var intakes []*intake
	for _, sender := range opt.Senders {
		g := newIntake(opt, sender)
		if sender.Name == "" {
			g.ids.Reserved = reserved(opt)
		}
		intakes = append(intakes, g)
	}
	for _, s := range opt.Sources {
		if s.ByList() { // it has no secret, so it has no address
			continue
		}
		g := newIntake(opt, Sender{Name: s.Name, Signed: s.Signed, MaxAge: s.MaxAge})
		if s.Mapping != nil {
			g.source = s
		}
		g.terms = triage.Arrival{PaidAtOnce: s.Credit != nil && !*s.Credit, TakeUnknown: s.Unknown == inbox.UnknownAccept}
		intakes = append(intakes, g)
	}
	return intakes
}

func newIntake(opt Options, sender Sender) *intake {
	g := &intake{sender: sender, ids: order.Sender{Prefix: triage.IDPrefix(sender.Name)}, most: int64(opt.SenderConcurrency)}
	if opt.SenderRate > 0 {
		g.limiter = rate.NewLimiter(rate.Limit(opt.SenderRate), int(math.Ceil(opt.SenderRate)))
		g.pause = int(math.Ceil(1 / opt.SenderRate))
	}
	return g
}

// reserved are the id prefixes of named senders, which /webhooks/orders refuses.
func reserved(opt Options) (prefixes []string) {
	for _, s := range opt.Senders {
		if s.Name != "" {
			prefixes = append(prefixes, triage.IDPrefix(s.Name))
		}
	}
	for _, s := range opt.Sources {
		if !s.AddsTickets() {
			prefixes = append(prefixes, triage.IDPrefix(s.Name))
		}
	}
	return prefixes
}

// isOpen reports whether this is /webhooks/orders without a secret.
func (g *intake) isOpen() bool { return g.sender.Name == "" && !g.sender.asksForSignature() }

func (g *intake) path() string {
	if g.source != nil {
		return g.source.Address()
	}
	return "/webhooks/" + triage.IDPrefix(g.sender.Name) + "orders"
}

// enter refuses a request beyond the sender's rate or concurrency, before its body is read.
func (g *intake) enter(now time.Time) (leave func(), err error) {
	leave = func() { g.under.Add(-1) }
	if g.under.Add(1) > g.most {
		leave()
		return nil, problem.NotNow("busy", 1, "too many requests of this sender at once; nothing was kept", nil)
	}
	if g.limiter != nil && !g.limiter.AllowN(now, 1) {
		leave()
		return nil, problem.NotNow("busy", g.pause, "more requests a second than this sender may make; nothing was kept", nil)
	}
	return leave, nil
}

// arrival collects the facts of a request beside its body.
func (g *intake) arrival(h http.Header, doubt string) triage.Arrival {
	from := g.terms
	from.Sender, from.Source, from.WebhookID, from.ClockUntrusted = g.ids, g.sender.Name, signature.ID(h), doubt
	return from
}

// arrivalFields are the log's fields for an arrival. signature.ID has made the webhook id safe to log.
func arrivalFields(a triage.Arrival) (fields []slog.Attr) {
	if a.Source != "" {
		fields = append(fields, slog.String("source", a.Source))
	}
	if a.WebhookID != "" {
		fields = append(fields, slog.String("webhook_id", a.WebhookID))
	}
	if a.ClockUntrusted != "" {
		fields = append(fields, slog.String("clock_untrusted", a.ClockUntrusted))
	}
	return fields
}

// doubt is why the clock can't be trusted for this event, or "". An unsynchronised clock matters only for the age of a
// signature.
func (s *Server) doubt(ctx context.Context, g *intake) string {
	reason := s.opt.ClockDoubt(ctx)
	if reason == shop.ClockUnsynchronised && !g.sender.asksForSignature() {
		return ""
	}
	return reason
}
