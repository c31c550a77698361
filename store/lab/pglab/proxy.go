package pglab

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"strings"
	"sync"
	"time"
)

// Proxy is a network between clients and a server that can be slow or fail. It is safe for concurrent use.
type Proxy struct {
	url, server string
	listener    net.Listener
	running     sync.WaitGroup
	open        context.Context
	close       context.CancelFunc

	mu      sync.Mutex
	uncut   context.Context // of the connections since the last Cut
	cut     context.CancelFunc
	held    context.Context // done unless Hold is in force
	delay   time.Duration
	cutWhen func(toServer bool, data []byte) bool
	swallow bool // in place of the cut
	flights int
	counted Count
	only    []byte // see CountOnly
}

// Count is what the calls of a process have sent.
type Count struct{ Trips, Statements int }

// link is the state of one connection, under the proxy's mutex.
type link struct {
	dead  bool // see SwallowWhen
	asked bool // the last bytes were the client's
	aside bool // see CountOf
	isOwn bool // see CountOnly
}

// NewProxy listens on a free port of the loopback, for the server of a URL.
func NewProxy(serverURL string) (*Proxy, error) {
	u, err := url.Parse(serverURL)
	if err != nil || u.Hostname() == "" || strings.Contains(u.Host, ",") { // the error would quote the password
		return nil, errors.New("a proxy needs a URL with one host: write postgres://USER@HOST:5432/DATABASE")
	}
	p := &Proxy{server: net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "5432"))}
	if p.listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		return nil, err
	}
	u.Host = p.listener.Addr().String()
	p.url = u.String()
	p.open, p.close = context.WithCancel(context.Background())
	p.uncut, p.cut = context.WithCancel(p.open)
	p.Hold()()
	p.running.Go(func() {
		for client, err := p.listener.Accept(); err == nil; client, err = p.listener.Accept() {
			p.running.Go(func() { p.carry(client) })
		}
	})
	return p, nil
}

// URL is the server's with the proxy as its host.
func (p *Proxy) URL() string { return p.url }

// Delay adds d to every round trip. It does not limit the throughput.
func (p *Proxy) Delay(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.delay = d
}

// Flights counts the round trips so far: how often a client began to send, at first or after the server had sent.
func (p *Proxy) Flights() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.flights
}

// CountOf counts what is sent during a call. It leaves out two things that comanda sends in the background, at times that
// depend on the machine's speed: the ROLLBACK after a read, and the traffic of the session that announces commits.
// The caller must keep polls away, by a long db.Options.Heartbeat.
func (p *Proxy) CountOf(call func()) Count {
	p.mu.Lock()
	p.counted = Count{}
	p.mu.Unlock()
	call()
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.counted
}

// CountOnly limits CountOf to the connections on which the client sends a text from now on.
func (p *Proxy) CountOnly(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.only = []byte(text)
}

// count notes a client's bytes for CountOf.
func (p *Proxy) count(data []byte, l *link) {
	const (
		announcement = "SELECT pg_notify("
		rollback     = "Q\x00\x00\x00\x0dROLLBACK\x00"
		execute      = "E\x00\x00\x00\x09\x00\x00\x00\x00\x00" // the protocol's message that runs one statement
	)
	if bytes.Contains(data, []byte(announcement)) {
		l.aside = true
	}
	l.isOwn = l.isOwn || bytes.Contains(data, p.only)
	if l.aside || !l.isOwn || string(data) == rollback {
		return
	}
	if !l.asked {
		p.counted.Trips++
	}
	p.counted.Statements += bytes.Count(data, []byte(execute))
}

// Cut closes the present connections, and loses the bytes under way.
func (p *Proxy) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut()
	p.uncut, p.cut = context.WithCancel(p.open)
}

// CutWhen closes one connection, in place of passing on the first bytes that match. match must not use the proxy.
func (p *Proxy) CutWhen(match func(toServer bool, data []byte) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cutWhen, p.swallow = match, false
}

// SwallowWhen is CutWhen without a sign to either end: nothing more gets through that connection.
func (p *Proxy) SwallowWhen(match func(toServer bool, data []byte) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cutWhen, p.swallow = match, true
}

// Hold is a pulled cable: until release, neither bytes nor the end of a connection get through.
func (p *Proxy) Hold() (release func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.held, release = context.WithCancel(context.Background())
	return release
}

// Close ends the proxy and its connections.
func (p *Proxy) Close() {
	_ = p.listener.Close() // fails only the second time
	p.close()
	p.running.Wait()
}

// packet is the bytes of one read. Without any it ends the connection.
type packet struct {
	data []byte
	due  time.Time
	held <-chan struct{}
}

func (p *Proxy) carry(client net.Conn) {
	defer client.Close()
	p.mu.Lock()
	ctx, end := context.WithCancel(p.uncut)
	p.mu.Unlock()
	defer end()
	server, err := net.DialTimeout("tcp", p.server, 3*time.Second)
	if err != nil {
		return
	}
	defer server.Close()
	var l link
	for from, to := range map[net.Conn]net.Conn{client: server, server: client} {
		underWay := make(chan packet, 256)
		p.running.Go(func() { p.receive(ctx, from, to == server, underWay, &l) })
		p.running.Go(func() { deliver(ctx, underWay, to); end() })
	}
	<-ctx.Done()
}

func (p *Proxy) receive(ctx context.Context, from net.Conn, toServer bool, underWay chan<- packet, l *link) {
	defer close(underWay)
	buffer := make([]byte, 32<<10)
	for more := true; more; {
		n, _ := from.Read(buffer) // 0 at any error
		next := p.pack(toServer, buffer[:n], l)
		select {
		case underWay <- next:
			more = len(next.data) > 0
		case <-ctx.Done():
			return
		}
	}
}

func (p *Proxy) pack(toServer bool, data []byte, l *link) packet {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cutWhen != nil && len(data) > 0 && p.cutWhen(toServer, data) {
		p.cutWhen, data = nil, nil
		if p.swallow {
			l.dead = true
		}
	}
	if l.dead {
		return packet{} // held for ever
	}
	if toServer && !l.asked && len(data) > 0 {
		p.flights++
	}
	if toServer && len(data) > 0 {
		p.count(data, l)
	}
	l.asked = toServer
	next := packet{bytes.Clone(data), time.Now(), p.held.Done()}
	if toServer { // one sleep errs less than two
		next.due = next.due.Add(p.delay)
	}
	return next
}

func deliver(ctx context.Context, underWay <-chan packet, to net.Conn) {
	sleep, release := newAlarm()
	defer release()
	for next := range underWay {
		select {
		case <-next.held:
			sleep(time.Until(next.due))
		case <-ctx.Done():
		}
		if ctx.Err() != nil || len(next.data) == 0 {
			return
		}
		if _, err := to.Write(next.data); err != nil {
			return
		}
	}
}
