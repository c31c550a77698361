package machine

import (
	"context"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
)

// Network is TCP in memory. It has one set of ports, and every host's name leads to 127.0.0.1. It opens no socket.
type Network struct {
	mu        sync.Mutex // also guards every listener, connection and owner
	listeners map[int]*listener
	picked    int // ports that the network chose
	made      int // connections and listeners
	outside   owner
}

// The ports that the network chooses by itself, as Linux does.
const (
	firstFreePort = 32768
	freePorts     = 28232
)

// NewNetwork returns a network on which nothing listens.
func NewNetwork() *Network { return &Network{listeners: map[int]*listener{}} }

// Listen listens on HOST:PORT for the outside world. Port 0 picks a free one.
func (n *Network) Listen(address string) (net.Listener, error) { return n.listen(&n.outside, address) }

// Dial connects the outside world to HOST:PORT, at once. It fails with ECONNREFUSED where nothing listens.
func (n *Network) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	return n.dial(ctx, &n.outside, address)
}

func loopback(port int) *net.TCPAddr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port} }

func portOf(address string) (int, error) {
	_, digits, err := net.SplitHostPort(address)
	if err != nil {
		return 0, err
	}
	port, err := strconv.ParseUint(digits, 10, 16)
	if err != nil {
		return 0, &net.AddrError{Err: "invalid port", Addr: address}
	}
	return int(port), nil
}

func (n *Network) freePort() int {
	for {
		n.picked++
		if port := firstFreePort + n.picked%freePorts; n.listeners[port] == nil {
			return port
		}
	}
}

func (n *Network) listen(o *owner, address string) (net.Listener, error) {
	port, err := portOf(address)
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Err: err}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case o.gone:
		return nil, failure("listen", loopback(port), net.ErrClosed)
	case n.listeners[port] != nil:
		return nil, failure("listen", loopback(port), os.NewSyscallError("bind", syscall.EADDRINUSE))
	case port == 0:
		port = n.freePort()
	}
	l := &listener{network: n, owner: o, addr: loopback(port), arrived: sync.Cond{L: &n.mu}}
	l.id, n.listeners[port] = n.own(o, l), l
	return l, nil
}

func (n *Network) dial(ctx context.Context, o *owner, address string) (net.Conn, error) {
	port, err := portOf(address)
	if err == nil {
		err = ctx.Err()
	}
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[port]
	if l == nil || o.gone {
		return nil, failure("dial", loopback(port), os.NewSyscallError("connect", syscall.ECONNREFUSED))
	}
	client, server := n.newConn(o, loopback(n.freePort())), n.newConn(l.owner, l.addr)
	client.peer, server.peer = server, client
	l.backlog = append(l.backlog, server)
	l.arrived.Signal()
	return client, nil
}

func failure(op string, addr net.Addr, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Addr: addr, Err: err}
}

// A socket is a listener or one end of a connection.
type socket interface {
	// abort closes it and resets its peers. The caller holds the network's lock.
	abort()
}

// owner is the open sockets of a process, or of the outside world.
type owner struct {
	sockets map[int]socket
	gone    bool
}

func (n *Network) own(o *owner, s socket) (id int) {
	if o.sockets == nil {
		o.sockets = map[int]socket{}
	}
	n.made++
	o.sockets[n.made] = s
	return n.made
}

// disconnect aborts an owner's sockets, the oldest first, and refuses it new ones.
func (n *Network) disconnect(o *owner) {
	n.mu.Lock()
	defer n.mu.Unlock()
	o.gone = true
	for _, id := range slices.Sorted(maps.Keys(o.sockets)) {
		if s := o.sockets[id]; s != nil { // a listener takes its backlog along
			s.abort()
		}
	}
}

type listener struct {
	network *Network
	owner   *owner
	id      int
	addr    *net.TCPAddr
	backlog []*conn
	closed  bool
	arrived sync.Cond
}

func (l *listener) Addr() net.Addr { return l.addr }

func (l *listener) Accept() (net.Conn, error) {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	for len(l.backlog) == 0 && !l.closed {
		l.arrived.Wait()
	}
	if l.closed {
		return nil, failure("accept", l.addr, net.ErrClosed)
	}
	c := l.backlog[0]
	l.backlog = slices.Delete(l.backlog, 0, 1)
	return c, nil
}

func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.closed {
		return failure("close", l.addr, net.ErrClosed)
	}
	l.abort()
	return nil
}

func (l *listener) abort() {
	for _, c := range l.backlog {
		c.abort()
	}
	l.backlog, l.closed = nil, true
	delete(l.network.listeners, l.addr.Port)
	delete(l.owner.sockets, l.id)
	l.arrived.Broadcast()
}
