package effects

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"

	"comanda/effects/egress"
)

// Network makes the clients of one appliance or command. The zero value uses the system's connections and clock. Its
// methods are for one goroutine; the clients that they return are for many.
type Network struct {
	Dial egress.Dial      // nil means the system's
	Now  func() time.Time // judges certificates and the dates in answers; nil means time.Now

	// InMemory says that Dial may return a net.Pipe, over which https goes without TLS. It is for tests and `comanda dev`, and is
	// ignored without a Dial.
	InMemory bool

	made []*http.Transport
}

// Target returns a Target with transports of its own, which keep connections as c says.
func (n *Network) Target(c TargetConfig) *Target {
	t := newTarget(c, n.Transport(c.Keep), n.Transport(0))
	if n.Now != nil {
		t.now = n.Now
	}
	return t
}

// Transport is NewTransport on this network.
func (n *Network) Transport(keep int) *http.Transport {
	t := n.PooledTransport(keep)
	t.DisableKeepAlives = keep == 0
	t.IdleConnTimeout = idleSendTimeout
	return t
}

// PooledTransport returns a transport for requests that are safe to repeat. It keeps the given number of idle
// connections a host.
func (n *Network) PooledTransport(idle int) *http.Transport {
	t := egress.TransportOver(n.Dial)
	t.MaxIdleConnsPerHost = idle
	t.IdleConnTimeout = time.Minute
	t.TLSClientConfig.Time = n.Now
	if n.InMemory && n.Dial != nil {
		t.DialTLSContext = withTLSUnlessPipe(t)
	}
	n.made = append(n.made, t)
	return t
}

// withTLSUnlessPipe leaves the handshake to the transport.
func withTLSUnlessPipe(t *http.Transport) egress.Dial {
	dial := t.DialContext
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil || conn.RemoteAddr().Network() == "pipe" {
			return conn, err
		}
		config := t.TLSClientConfig.Clone()
		config.ServerName, _, _ = net.SplitHostPort(address) // dial has split it
		return tls.Client(conn, config), nil
	}
}

// Close ends the idle connections of all its clients.
func (n *Network) Close() {
	for _, t := range n.made {
		t.CloseIdleConnections()
	}
}
