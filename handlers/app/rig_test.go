package app_test

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"comanda/handlers/app"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
)

// rig is a directory, a network in memory and a clock, inside a synctest bubble.
type rig struct {
	*testing.T
	dir, db string
	env     app.Env
	log     lockedBuffer

	mu        sync.Mutex
	listeners map[string]*listener
	heard     []string // each request to a stand-in: "HOST PATH"
}

// openLocalhost lets a rig's requests in without a token. The tests of the login at localhost leave it out.
const openLocalhost = "COMANDA_REQUIRE_LOGIN=false"

// today is far from both the bubble's clock and the machine's.
var today = time.Date(2091, time.March, 4, 12, 0, 0, 0, time.UTC)

// newRig has a SQLite file, so the conformance run has no reason to repeat its test.
func newRig(t *testing.T) *rig {
	pgtest.FileOnly(t, "the rig's file")
	return newRigOfEitherEngine(t)
}

// newRigOfEitherEngine is for a test that replaces db with a database of storetest.
func newRigOfEitherEngine(t *testing.T) *rig {
	r := &rig{T: t, dir: t.TempDir(), listeners: map[string]*listener{}}
	r.db = filepath.Join(r.dir, "shop.db")
	began := time.Now()
	r.env = app.Env{
		Stdout: io.Discard, Stderr: &r.log, Environ: []string{openLocalhost}, NoBallast: true, Dial: r.dial, Listen: r.listen, Machine: "box",
		Now:          func() time.Time { return today.Add(time.Since(began)) },
		Boot:         func() (string, int64) { return "boot", time.Since(began).Milliseconds() },
		Synchronised: func() (bool, error) { return true, nil },
		Disk:         db.Options{Readers: 2, Synchronous: "OFF", WatchWAL: func(context.Context, string) <-chan struct{} { return nil }},
	}
	r.env = app.WithSeededJitter(r.env)
	return r
}

func (r *rig) write(name, text string) string {
	path := filepath.Join(r.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		r.Fatal(err)
	}
	return path
}

// command runs a command line on the rig's database, and returns its output.
func (r *rig) command(args ...string) string {
	r.Helper()
	var out bytes.Buffer
	env := r.env
	env.Stdout = &out
	if code := app.Main(r.Context(), append(args, "--db", r.db), env); code != 0 {
		r.Fatalf("%q ends with %d:\n%s%s", args, code, &out, r.log.String())
	}
	return out.String()
}

// start runs serve or relay until stop is called.
func (r *rig) start(args ...string) (stop func()) {
	r.Helper()
	ctx, cancel := context.WithCancel(r.Context())
	code := make(chan int, 1)
	go func() { code <- app.Main(ctx, append(args, "--db", r.db), r.env) }()
	time.Sleep(time.Second) // the bubble's clock moves only once the start is over
	stop = sync.OnceFunc(func() {
		cancel()
		if code := <-code; code != 0 {
			r.Errorf("%q ends with %d:\n%s", args, code, r.log.String())
		}
	})
	r.Cleanup(stop)
	return stop
}

// ask sends a request with a JSON body, and returns the answer's body.
func (r *rig) ask(method, url, body string) string {
	r.Helper()
	status, text := r.try(method, url, body)
	if status >= 300 {
		r.Fatalf("%s %s: %d %s", method, url, status, text)
	}
	return text
}

// try is ask for a request that may be refused.
func (r *rig) try(method, url, body string) (status int, answer string) {
	r.Helper()
	req, _ := http.NewRequest(method, url, strings.NewReader(body))
	req.Header.Set("Content-Type", "application/json")
	res, err := (&http.Transport{DialContext: r.dial, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		r.Fatalf("%v\n%s", err, r.log.String())
	}
	defer res.Body.Close()
	text, _ := io.ReadAll(res.Body)
	return res.StatusCode, string(text)
}

// order sends an order of a customer without credit, which is to be refunded.
func (r *rig) order(base, id string) {
	r.Helper()
	r.ask("POST", base+"/webhooks/orders", `{"event_id":"`+id+`","order_id":"`+id+`","customer_id":"C","amount":5,"currency":"MXN","line_items":[{"sku":"A","quantity":1}]}`)
}

// refundedOrder is order for a customer with a limit of 0, whose real refund waits for nobody.
func (r *rig) refundedOrder(base, id string) {
	r.Helper()
	r.ask("PUT", base+"/api/customers/C/credit", `{"limit":"0","currency":"MXN"}`)
	r.order(base, id)
}

// standIn answers every request to address with the same body, until the test ends.
func (r *rig) standIn(address, answer string) {
	l, err := r.listen(address)
	if err != nil {
		r.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		_, _ = io.Copy(io.Discard, req.Body)
		r.mu.Lock()
		r.heard = append(r.heard, req.Host+" "+req.URL.Path)
		r.mu.Unlock()
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, answer)
	})}
	go func() { _ = server.Serve(l) }()
	r.Cleanup(func() { _ = l.Close() }) // and not its connections: one that the appliance leaves open fails the bubble
}

func (r *rig) requests() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Join(r.heard, "\n")
}

// isFree checks that no appliance holds a port of this machine or a lock file.
func (r *rig) isFree() {
	r.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	for address := range r.listeners {
		if strings.HasPrefix(address, "127.") {
			r.Errorf("%s is still listened on", address)
		}
	}
	if locks, _ := filepath.Glob(r.db + "*lock*"); locks != nil {
		r.Errorf("lock files are left: %q", locks)
	}
}

func (r *rig) exec(text string) {
	db := storetest.Client(r, r.db)
	defer db.Close()
	if _, err := db.Exec(text); err != nil {
		r.Fatal(err)
	}
}

func (r *rig) listen(address string) (net.Listener, error) {
	address = strings.Replace(address, "localhost", "127.0.0.1", 1)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.listeners[address] != nil {
		return nil, syscall.EADDRINUSE
	}
	l := &listener{address: pipeAddr(address), conns: make(chan net.Conn), closed: make(chan struct{})}
	l.close = sync.OnceFunc(func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.listeners, address)
		close(l.closed)
	})
	r.listeners[address] = l
	return l, nil
}

func (r *rig) dial(ctx context.Context, _, address string) (net.Conn, error) {
	r.mu.Lock()
	l := r.listeners[address]
	r.mu.Unlock()
	if l == nil {
		return nil, syscall.ECONNREFUSED
	}
	near, far := net.Pipe()
	select {
	case l.conns <- fromHere{far}:
		return near, nil
	case <-l.closed:
		return nil, syscall.ECONNREFUSED
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

type listener struct {
	address pipeAddr
	conns   chan net.Conn
	closed  chan struct{}
	close   func()
}

func (l *listener) Addr() net.Addr { return l.address }
func (l *listener) Close() error   { l.close(); return nil }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

type pipeAddr string

func (a pipeAddr) Network() string { return "tcp" }
func (a pipeAddr) String() string  { return string(a) }

// fromHere is a server's end of a connection from its own machine.
type fromHere struct{ net.Conn }

func (fromHere) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 50000} }
func (fromHere) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8080} }

type lockedBuffer struct {
	atStop atomic.Pointer[func()] // is called once, at the line of a server that has stopped
	mu     sync.Mutex
	text   bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("stopped")) {
		if do := b.atStop.Swap(nil); do != nil {
			(*do)()
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}
