package breakit

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/e2e/world"
	"comanda/schema/breakit"
	"comanda/store/wake"
)

// breakGateway is the world's stand-in for Stripe behind a door. All faults of the gateway happen at that door, and so does the
// loss of the key: comanda itself has no way to send a refund without one.
type breakGateway struct {
	game   *BreakIt
	url    string
	world  *world.World
	inside http.Handler
	server *http.Server
	log    *harness.Outside // the world's file
	fatal  *breakOrder      // its send kills the relay; under game.mu
}

func openBreakGateway(g *BreakIt) (_ *breakGateway, err error) {
	file := filepath.Join(filepath.Dir(g.file), "gateway.db")
	w := &breakGateway{game: g}
	if w.world, err = world.Open(g.ctx, world.Options{DB: file, As: world.As{Name: "stripe", OwnKeyTTL: true, Currency: "MXN"}}); err != nil {
		return nil, err
	}
	if w.log, err = harness.OpenOutside(file); err != nil {
		return nil, errors.Join(err, w.world.Close())
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, errors.Join(err, w.log.Close(), w.world.Close())
	}
	w.url, w.inside = "http://"+listener.Addr().String(), w.world.Handler()
	w.server = &http.Server{Handler: http.HandlerFunc(w.door), ReadHeaderTimeout: 10 * time.Second, BaseContext: func(net.Listener) context.Context { return g.ctx }}
	go func() { _ = w.server.Serve(listener) }() // it ends with Shutdown
	return w, nil
}

func (w *breakGateway) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = w.server.Shutdown(ctx) // Close cuts what is left
	return errors.Join(w.server.Close(), w.log.Close(), w.world.Close())
}

// tell calls one of the world's own routes, which the door does not let through.
func (w *breakGateway) tell(method, path, body string) error {
	answer := httptest.NewRecorder()
	w.inside.ServeHTTP(answer, httptest.NewRequest(method, path, strings.NewReader(body)))
	if answer.Code/100 != 2 {
		return fmt.Errorf("the gateway answered %s %s with %d %s", method, path, answer.Code, answer.Body)
	}
	return nil
}

// passage says how the door treats one request.
type passage struct {
	away, keyless bool
	before, after time.Duration // waits around the gateway's work
	hold          func()        // a further wait before it, or nil
}

func (w *breakGateway) door(out http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(out, r.Body, 64<<10))
	if err != nil || !strings.HasPrefix(r.URL.Path, "/v1/refunds") || r.Header.Get("Authorization") == "" { // another site's page can't send that header
		http.NotFound(out, r)
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	form, _ := url.ParseQuery(string(body)) // the gateway refuses a bad one
	p := w.admit(form.Get("payment_intent"))
	if p.away {
		panic(http.ErrAbortHandler) // breaks the connection; the port stays ours
	}
	if p.keyless {
		r.Header.Del("Idempotency-Key")
	}
	_ = wake.Sleep(r.Context(), p.before)
	if p.hold != nil {
		p.hold()
	}
	w.inside.ServeHTTP(out, r) // its short answer leaves when the door returns
	_ = wake.Sleep(r.Context(), p.after)
}

// admit plans the passage of a request, and arms the fault of its order. payment is "" for a request that pays nothing.
func (w *breakGateway) admit(payment string) passage {
	g := w.game
	g.mu.Lock()
	defer g.mu.Unlock()
	p := passage{away: g.away, keyless: g.keyless}
	i := slices.IndexFunc(g.orders, func(o *breakOrder) bool { return o.payment() == payment })
	if p.away || i < 0 {
		return p
	}
	o := g.orders[i]
	if i == len(g.orders)-1 { // a backlog goes at full speed
		p.before, p.after = g.pace.step, g.pace.step
	}
	switch first := o.struck.IsZero(); {
	case o.button == breakit.Kill && first:
		w.fatal, p.after = o, 0
		g.trouble = cmp.Or(g.trouble, harness.WriteFiles(filepath.Dir(g.trigger()), map[string]string{filepath.Base(g.trigger()): ""}))
	case o.button == breakit.Lie && first:
		o.struck, p.after = time.Now(), 0
		g.trouble = cmp.Or(g.trouble, w.tell(http.MethodPut, "/faults", `{"faults":["refund:perform-then-500:1"]}`))
	case o.button == breakit.Lie && o == g.subject:
		p.before = time.Until(o.struck.Add(g.pace.gap))
		p.hold = g.pace.hold
	}
	return p
}
