package effects

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"comanda/effects/egress"
	"comanda/store/outbox"
)

// TargetConfig is the settings of a Target.
type TargetConfig struct {
	Name         string        // "refund", "inventory", "release"
	URL          string        // the complete address that is POSTed to
	Timeout      time.Duration // of one send or lookup, from before its first byte to the last of the answer
	Token        string        // sent to the host of URL and to no other; "" sends none. It stands in no error and no detail
	LookupURL    string        // {key} in it becomes the key; "" when the target can't be asked
	AcceptAny    bool          // an own effect's 2xx is done; a refund's or stock's unless it reports a failure
	AcceptPlain  bool          // a 2xx is done unless it names a failure, or another state at its top level, or is a web page
	RejectCodes  []string      // the values of "code" that make a 404, 405 or 409 a rejection
	SuccessWords []string      // states that mean done, beside the usual ones
	Done202      bool          // a 202 is done, not pending
	Assumes202   bool          // Done202 is only the default, which does not hold for a step that has dependents
	KeyHeader    string        // "" means Idempotency-Key; with KeyInBody there is none
	UUIDKey      bool          // the key is a UUID, not readable text
	Auth         string        // how the token is sent: "bearer" or "", "basic", a header's name, or that with ": " and a scheme
	Tokens       Tokens        // in place of Token; may be nil
	Dialect      Dialect       // nil means comanda's own format
	QuoteKey     bool          // the key as a structured field string, as draft-ietf-httpapi-idempotency-key-header has it
	Keep         int           // connections that are kept for the next sends; 0 gives each send one of its own

	RejectStatuses []int // the further 4xx statuses that are a rejection, as a 422 is

	// With a Delivery of outbox.AtLeastOnce a 2xx is done unless it refuses, and no response needs a person at once.
	outbox.EffectPolicy

	// Sign adds the headers of Standard Webhooks to each request to the host of URL, as it leaves; may be nil.
	Sign func(h http.Header, id string, at time.Time, body []byte)
	// SignsWith returns Sign's secrets as text, so that they can be hidden in the target's answers; may be nil.
	SignsWith func() []string

	CurrentToken func() string // in place of Token, for one that can be replaced; may be nil

	Heard func(*http.Request, http.Header) // is shown each request with the headers of its answer; may be nil

	Setting func(key string) string // how a person writes a setting of this target, such as success-words; may be nil
}

// Target sends to one target. It sends once: it repeats nothing by itself, follows no redirect, and takes
// credentials to no other host.
type Target struct {
	conf    TargetConfig
	sends   channel
	lookups channel // never on a connection that carried something else
	lists   channel
	now     func() time.Time
	secrets []string // our secrets, to be hidden if the target echoes them

	credentials []string // those of the secrets that no result may contain
}

// channel is the way of one kind of requests.
type channel struct {
	http.RoundTripper
	most int // bytes of an answer that are read
}

// NewTarget returns a Target. rt nil means transports of its own, which keep connections as c says.
func NewTarget(c TargetConfig, rt http.RoundTripper) *Target {
	if rt == nil {
		return new(Network).Target(c)
	}
	return newTarget(c, rt, rt)
}

func newTarget(c TargetConfig, sends, lookups http.RoundTripper) *Target {
	if c.Dialect == nil {
		c.Dialect = ownFormat{}
	}
	most := maxAnswer
	if c.AcceptPlain { // a service may repeat the whole payload
		most = maxPage
	}
	secrets, credentials := c.secrets()
	t := &Target{conf: c, sends: channel{sends, most}, lookups: channel{lookups, most}, lists: channel{lookups, maxPage},
		now: time.Now, secrets: secrets, credentials: credentials}
	if t.isOwnEffect() { // its lookup may search a list, and a page of Stripe's sessions has several hundred KiB
		t.lookups = t.lists
	}
	return t
}

// idleSendTimeout is how long a connection is kept for the next send. Servers wait longer before they close theirs:
// Node.js 5 s (https://nodejs.org/docs/latest-v22.x/api/http.html#serverkeepalivetimeout).
const idleSendTimeout = time.Second

// NewTransport returns a transport for sends that keeps the given number of idle connections. When a reused
// connection breaks, it is unknown whether the request arrived, so only a target that honours keys may have any.
func NewTransport(keep int) *http.Transport { return new(Network).Transport(keep) }

// startAfresh closes the idle connections, so that the send after a doubtful answer gets a new one.
func (t *Target) startAfresh() {
	if kept, ok := t.sends.RoundTripper.(interface{ CloseIdleConnections() }); ok {
		kept.CloseIdleConnections()
	}
}

// exchange is the outcome of one request.
type exchange struct {
	answer *answer // nil when there was none
	err    error   // why there was none
	sent   bool    // bytes of the request may have left
	kept   bool    // on a connection that had carried another
}

// roundTrip makes one request. It counts as sent from the moment it gets a connection.
func (t *Target) roundTrip(ctx context.Context, by channel, req *http.Request) exchange {
	if ctx.Err() != nil {
		return exchange{err: ctx.Err()}
	}
	var connected, kept atomic.Bool
	var conn net.Conn
	trace := &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) {
		conn = c.Conn
		kept.Store(c.Reused)
		connected.Store(true)
	}, WroteHeaders: func() { // the headers are buffered and about to leave with the body
		end, limited := ctx.Deadline()
		if limited && !time.Now().Before(end) {
			_ = conn.Close() // a process that resumes after SIGSTOP gets here before Go's timers fire
		}
	}}
	req = req.WithContext(httptrace.WithClientTrace(ctx, trace))
	req.GetBody = nil // otherwise net/http repeats a request with an idempotency key by itself
	_, traced := by.RoundTripper.(*http.Transport)
	if traced && req.ContentLength == 0 {
		req.Header = withKeyInLowerCase(req.Header)
	}
	res, err := by.RoundTrip(req)
	if err != nil {
		mayHaveLeftUntraced := !traced && !beforeFirstByte(err)
		return exchange{err: err, sent: connected.Load() || mayHaveLeftUntraced}
	}
	if t.conf.Heard != nil {
		defer t.conf.Heard(req, res.Header) // last, so that it takes no time from reading the answer
	}
	defer res.Body.Close()
	return exchange{answer: t.read(ctx, res, by.most), sent: true, kept: kept.Load()}
}

// withKeyInLowerCase keeps net/http from repeating a request that has no body, for which it needs no GetBody. It looks for the
// idempotency key only under its canonical names.
func withKeyInLowerCase(h http.Header) http.Header {
	h = h.Clone()
	for _, name := range []string{"Idempotency-Key", "X-Idempotency-Key"} {
		h[strings.ToLower(name)] = h[name]
		delete(h, name)
	}
	return h
}

// beforeFirstByte reports whether err alone proves that the request never left. It serves transports that don't trace
// their connections.
func beforeFirstByte(err error) bool {
	var dns *net.DNSError
	var op *net.OpError
	var record tls.RecordHeaderError
	var alert tls.AlertError
	var verify *tls.CertificateVerificationError
	var unknown x509.UnknownAuthorityError
	var invalid x509.CertificateInvalidError
	var host x509.HostnameError
	switch {
	case errors.As(err, &dns), errors.As(err, &record), errors.As(err, &alert), errors.As(err, &verify),
		errors.As(err, &unknown), errors.As(err, &invalid), errors.As(err, &host):
		return true
	case errors.As(err, &op):
		return op.Op == "dial"
	}
	return false
}

// host is the address as it may be shown: without user, path or query.
func host(raw string) string {
	u, err := url.Parse(raw)
	if err != nil {
		return "the service"
	}
	return u.Scheme + "://" + u.Host
}

// plain is the text of an error without the URL, which may hold a secret.
func plain(err error) string {
	var u *url.Error
	if errors.As(err, &u) {
		err = u.Err
	}
	var refused *egress.RefusedError
	if errors.As(err, &refused) {
		err = refused
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return "no answer in time"
	case errors.Is(err, context.Canceled):
		return "the process stopped before an answer came"
	}
	return clean(err.Error(), 200)
}

// clean is text for the story of a ticket: one line, nothing that acts on a terminal, at most n runes.
func clean(s string, n int) string {
	var b strings.Builder
	count := 0
	for _, r := range strings.ToValidUTF8(s, "\uFFFD") {
		if count == n {
			b.WriteString("…")
			break
		}
		count++
		if unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp) { // control, format and line-breaking characters
			r = ' '
		}
		b.WriteRune(r)
	}
	return strings.TrimSpace(b.String())
}
