//go:build integration

package simulation

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"
)

// world is everything outside the box. The walk holds its lock, except while it waits.
type world struct {
	sync.Mutex
	root    uint64 // the seed of all streams
	counts  *counts
	history *history

	services  []*service
	gateways  []*gateway // Stripe first
	stripe    stripe
	shop      shop
	warehouse warehouse
	pager     pager
	courier   courier
	post      []*letter // webhooks and the till's orders, in the order in which they were written

	down    bool // the gateways and the shop answer 503
	offline bool // no connection crosses the internet, in either direction; down is set too
	rough   bool // a fault has struck since the program was last at rest
	stirred bool // the program has sent or learnt something since the walk last looked
	ended   chan struct{}

	broughtAt time.Time // the program was last given a webhook, or a list with news

	listRead func(source string) // is called with the last page of a list
}

// object is a JSON object.
type object = map[string]any

// service is a server of the world.
type service struct {
	name    string
	address string
	clock   vendorClock
	inHouse bool       // it is reached without the internet
	mishaps []mishap   // that it is prone to
	flaky   int        // so many of its next requests meet one
	dice    *rand.Rand // for its mishaps
	pace    *rand.Rand // for the time that each answer takes
	answer  func(r *http.Request, body []byte, m mishap) reply
}

// mishap is what a client gets in the place of an answer.
type mishap string

const (
	errs      mishap = "an error"
	hangs     mishap = "silence"
	resets    mishap = "a reset"
	portal    mishap = "a login page"
	garbles   mishap = "broken JSON"
	strays    mishap = "JSON of another shape" // only reads at a gateway are spoilt so
	redirects mishap = "a redirect"
	throttles mishap = "a request to slow down"
	denies    mishap = "a refused token"
	frozen    mishap = "a frozen shop"
	locked    mishap = "a locked shop"
)

var (
	plainMishaps = []mishap{errs, hangs, resets}
	lies         = []mishap{portal, garbles, redirects} // they look like answers
	refusals     = []mishap{throttles, denies}          // the request is never carried out
	allMishaps   = append(append(append([]mishap{}, plainMishaps...), lies...), refusals...)
)

// reply is an answer of the world.
type reply struct {
	status int
	header map[string]string
	body   any
	mishap mishap // the client gets this instead
	given  func() // is called once the answer has left whole
}

var nowhere = reply{status: http.StatusNotFound, body: object{"code": "none"}}

func ok(body any) reply { return reply{status: http.StatusOK, body: body} }

// newWorld returns a world that is locked, and does not listen yet.
func newWorld(seed uint64, all *counts, h *history) *world {
	w := &world{root: seed, counts: all, history: h, ended: make(chan struct{})}
	w.Lock()
	for _, v := range vendors {
		w.gateways = append(w.gateways, newGateway(w, v))
	}
	w.stripe.open(w.gateways[0])
	w.shop.open(w)
	w.warehouse.open(w)
	w.pager.open(w)
	w.courier.open(w)
	return w
}

// add gives a service the next port.
func (w *world) add(s *service) *service {
	s.address = fmt.Sprint("127.0.0.1:", 9000+len(w.services))
	s.dice, s.pace = w.stream("mishaps", s.name), w.stream("pace", s.name)
	w.services = append(w.services, s)
	return s
}

func (s *service) url() string { return "http://" + s.address }

// meanwhile lets the world answer requests while wait runs.
func (w *world) meanwhile(wait func()) {
	w.Unlock()
	defer w.Lock()
	wait()
}

// handler carries a request out as it arrives, and answers after a while.
func (w *world) handler(s *service) http.HandlerFunc {
	return func(out http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // its sender was killed
		}
		w.Lock()
		a := w.answer(s, r, body)
		text, _ := json.Marshal(a.body)
		w.history.exchange(s.name, r.Method+" "+r.URL.RequestURI()+" "+r.Header.Get("Idempotency-Key"), body, fmt.Sprint(a.status, " ", a.mishap), text)
		delay := time.Duration(5+s.pace.IntN(300)) * time.Millisecond
		w.Unlock()
		if a.mishap == hangs {
			delay = time.Hour
		}
		select {
		case <-time.After(delay):
		case <-r.Context().Done():
			return
		case <-w.ended:
			return
		}
		s.clock.setHeader(out.Header())
		a.write(out, text)
		if a.given != nil && a.mishap == "" {
			w.Lock()
			defer w.Unlock()
			a.given()
		}
	}
}

func (w *world) answer(s *service, r *http.Request, body []byte) reply {
	if w.offline && !s.inHouse {
		return reply{mishap: resets}
	}
	var m mishap
	if s.flaky > 0 {
		s.flaky--
		m = pick(s.dice, s.mishaps...)
	}
	a := s.answer(r, body, m)
	if a.mishap != "" {
		w.rough = true
		w.counts.add("mishap: " + string(a.mishap))
	}
	return a
}

func (a reply) write(out http.ResponseWriter, text []byte) {
	out.Header().Set("Content-Type", "application/json")
	switch a.mishap {
	case "":
		for name, value := range a.header {
			out.Header().Set(name, value)
		}
	case errs:
		a.status, text = http.StatusServiceUnavailable, []byte(`{"error":{"type":"api_error","message":"try later"}}`)
	case portal:
		out.Header().Set("Content-Type", "text/html")
		a.status, text = http.StatusOK, []byte("<html><h1>Log in to use this network</h1></html>")
	case garbles:
		a.status, text = http.StatusOK, text[:len(text)/2]
	case strays:
		a.status, text = http.StatusOK, []byte(`{"result":"fine"}`)
	case redirects:
		out.Header().Set("Location", "/login")
		a.status, text = http.StatusFound, nil
	case throttles:
		out.Header().Set("Retry-After", "20")
		a.status, text = http.StatusTooManyRequests, []byte(`{"message":"slow down"}`)
	case denies:
		a.status, text = http.StatusUnauthorized, []byte(`{"message":"unknown token"}`)
	case frozen, locked:
		a.status, text = map[mishap]int{frozen: http.StatusPaymentRequired, locked: http.StatusLocked}[a.mishap], []byte(`{"errors":"Unavailable Shop"}`)
	default:
		panic(http.ErrAbortHandler) // net/http's own way to break a connection
	}
	out.WriteHeader(a.status)
	_, _ = out.Write(text)
}

// letter is news on its way to the program, or from Stripe to the shop's plug-in.
type letter struct {
	payment *payment
	source  string // a source's name, or one of the three below
	about   string
	at      time.Time
	body    []byte
	records []*record // in a shop's letter
	sum     int       // of those
	payout  *payout   // in a letter about a refund
	state   state     // of that refund
	first   bool      // it brings its order
	fate    fate
	dice    *rand.Rand // for its fate
	listed  bool       // the program was given a list with its content
	perhaps bool       // it was listed before the program died, which may have stored it and need not ask again
	known   bool       // the program has its content
}

const (
	fromTill = "till"    // an order in the program's own format, which is repeated until it is answered
	toPlugIn = "plug-in" // the shop copies a refund
	byMouth  = "staff"   // a gateway without webhooks shows it in its dashboard, and the staff pass it on
)

// fate is what has become of a letter.
type fate int

const (
	written fate = iota
	late
	lost // only its sender's list tells of it
	arrived
)

// inAList reports whether the program can find a letter's content by itself.
func (l *letter) inAList() bool { return l.source == "woo" || l.source == "stripe" }

func (w *world) write(p *payment, source, about string, body any) *letter {
	text, _ := json.Marshal(body)
	p.written[source]++
	l := &letter{payment: p, source: source, about: about, at: time.Now(), body: text, dice: w.stream("letter", p.lot, source, p.written[source])}
	w.post, w.stirred = append(w.post, l), true
	return l
}

// listing is the given of a list's page that has the content of letters.
func (w *world) listing(source string, letters []*letter, last bool) func() {
	return func() {
		if len(letters) > 0 {
			w.broughtAt = time.Now()
		}
		for _, l := range letters {
			if !l.known {
				l.listed, w.stirred = true, true
			}
		}
		if last {
			w.listRead(source)
		}
	}
}
