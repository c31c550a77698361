package endpoint

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// longestHold is how long a request waits for the next server before it gets 503.
const longestHold = 20 * time.Second

// starting is the body of that 503.
const starting = `comanda is starting. If it has to check or replace its file, that can take some minutes.
Leave the box on, and write any sales on paper meanwhile. This page comes back by itself.

comanda está arrancando. Si tiene que revisar o reemplazar su archivo, puede tardar unos minutos.
Deje el equipo encendido, y mientras tanto anote las ventas en papel. Esta página vuelve por sí sola.`

// Board keeps listeners and connections open while one server takes the place of another, and holds the requests that
// come meanwhile. Only Hold may be called from several goroutines.
type Board struct {
	listen  Listen
	lines   []*line
	failed  chan error
	serving sync.WaitGroup

	mu      sync.Mutex
	held    chan struct{} // closed when requests go on; nil while they do
	current *shift
}

// line is one listener.
type line struct {
	Endpoint
	address string // as the settings have it
	secure  bool
	index   atomic.Int32 // of its server
	speak   atomic.Pointer[tls.Config]
}

// shift is the time of one server on the board.
type shift struct {
	handlers []http.Handler
	requests sync.WaitGroup
}

// NewBoard makes a board without listeners.
func NewBoard(listen Listen) *Board {
	return &Board{listen: listen, failed: make(chan error, 1), held: make(chan struct{})}
}

// Open has the board listen on these addresses and no others. A client that connects waits until Connect.
func (b *Board) Open(addresses []string, secure bool) (all []Endpoint, err error) {
	kept := slices.DeleteFunc(b.lines, func(l *line) bool { // first, since a new address may need the port of an old one
		gone := l.secure != secure || !slices.Contains(addresses, l.address)
		if gone {
			l.retire()
		}
		return gone
	})
	b.lines = nil
	defer func() { b.lines = append(b.lines, kept...) }() // after an error
	for _, address := range addresses {
		l := &line{address: address, secure: secure}
		if i := slices.IndexFunc(kept, func(l *line) bool { return l.address == address }); i >= 0 {
			l = kept[i]
			kept = slices.Delete(kept, i, i+1)
		} else if l.Listener, l.Base, err = b.listen.Limited(address, len(addresses)); err != nil {
			return nil, err
		}
		if secure {
			l.Base = "https://" + l.Addr().String()
		}
		b.lines, all = append(b.lines, l), append(all, l.Endpoint)
	}
	return all, nil
}

// retire frees the port. The next server still answers the requests that wait there.
func (l *line) retire() {
	if l.Server != nil {
		now, cancel := context.WithCancel(context.Background())
		cancel()
		_ = l.Server.Shutdown(now)
	}
	_ = l.Close()
}

func (l *line) close() {
	if l.Server != nil {
		_ = l.Server.Close()
	}
	_ = l.Close()
}

// Connect gives each address of Open to the handler of the server at the same index, and lets the held requests go on. The
// limits of an address stay those of its first server. speak is nil without TLS. Servers without a handler only begin to
// accept connections, whose requests stay held.
func (b *Board) Connect(servers []*http.Server, speak *tls.Config) {
	next := &shift{}
	for _, server := range servers {
		next.handlers = append(next.handlers, server.Handler)
	}
	for i, l := range b.lines {
		l.index.Store(int32(i))
		l.speak.Store(speak)
		if l.Server == nil {
			b.serve(l, servers[i])
		}
	}
	if slices.Contains(next.handlers, nil) {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	close(b.held)
	b.held, b.current = nil, next
}

func (b *Board) serve(l *line, server *http.Server) {
	l.Server = server
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { b.answer(l, w, r) })
	if l.secure {
		server.TLSConfig = l.speak.Load().Clone()
		server.TLSConfig.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			return l.speak.Load().GetCertificate(hello)
		}
	}
	b.serving.Go(func() {
		if err := l.Endpoint.serve(); !errors.Is(err, http.ErrServerClosed) {
			select {
			case b.failed <- fmt.Errorf("serve HTTP: %w", err):
			default:
			}
		}
	})
}

func (b *Board) answer(l *line, w http.ResponseWriter, r *http.Request) {
	s, held := b.enter()
	if s == nil {
		s = b.await(r.Context(), held)
		if limit := l.Server.ReadTimeout; limit > 0 { // the wait was not the client's
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(limit))
		}
	}
	if s != nil {
		defer s.requests.Done()
	}
	if s == nil || s.handlers == nil {
		w.Header().Set("Retry-After", "5")
		w.Header().Set("Refresh", "5")
		http.Error(w, starting, http.StatusServiceUnavailable)
		return
	}
	s.handlers[l.index.Load()].ServeHTTP(w, r)
}

// enter counts a request for the present server, or returns the signal to wait for.
func (b *Board) enter() (*shift, <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.held != nil {
		return nil, b.held
	}
	b.current.requests.Add(1)
	return b.current, nil
}

// await is enter for a held request; nil if no server came in time.
func (b *Board) await(ctx context.Context, held <-chan struct{}) (s *shift) {
	ctx, cancel := context.WithTimeout(ctx, longestHold)
	defer cancel()
	for s == nil {
		select {
		case <-held:
			s, held = b.enter()
		case <-ctx.Done():
			return nil
		}
	}
	return s
}

// Hold has new requests wait for the next Connect.
func (b *Board) Hold() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.held == nil {
		b.held = make(chan struct{})
	}
}

// Drain holds new requests, and waits at most grace for those that the present server is answering.
func (b *Board) Drain(grace time.Duration) {
	b.Hold()
	drained, s := make(chan struct{}), b.current
	go func() { s.requests.Wait(); close(drained) }()
	select {
	case <-drained:
	case <-time.After(grace):
	}
}

// Failed gives the error of a listener that has stopped by itself.
func (b *Board) Failed() <-chan error { return b.failed }

// Close stops listening, and lets running requests finish within grace. Held ones get 503. A second call does nothing.
func (b *Board) Close(grace time.Duration) {
	b.mu.Lock()
	if b.held != nil {
		close(b.held)
		b.held, b.current = nil, &shift{}
	}
	b.mu.Unlock()
	var served []Endpoint
	for _, l := range b.lines {
		if l.Server != nil {
			served = append(served, l.Endpoint)
		}
	}
	shutDown(served, grace)
	for _, l := range b.lines {
		l.close()
	}
	b.lines = nil
	b.serving.Wait()
}
