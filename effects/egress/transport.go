package egress

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"syscall"
	"time"
)

// Dial makes a connection, as net.Dialer.DialContext does.
type Dial = func(ctx context.Context, network, address string) (net.Conn, error)

// TransportOver returns a transport that asks no proxy and no environment, speaks HTTP/1.1, and connects to no address that
// is never right. dial makes its connections; nil means the system's. The caller may set its pool.
func TransportOver(dial Dial) *http.Transport { return transport(dialer{over: dial}) }

func transport(d dialer) *http.Transport {
	return &http.Transport{
		Proxy:                  nil,
		DialContext:            d.dial,
		TLSHandshakeTimeout:    10 * time.Second,
		MaxResponseHeaderBytes: 64 << 10,
		DisableCompression:     true,
		ForceAttemptHTTP2:      false, // HTTP/2 resends refused requests by itself, and lets one connection fail many requests
		TLSClientConfig:        &tls.Config{MinVersion: tls.VersionTLS12},
		TLSNextProto:           map[string]func(string, *tls.Conn) http.RoundTripper{},
	}
}

// dialer makes the connections. Its resolver and passed are nil outside tests.
type dialer struct {
	over     Dial
	resolver *net.Resolver
	passed   func(netip.Addr) error // sees each address that was judged fit; an error stops the connection before it begins
}

// dial connects to host:port. Each address that the host's name leads to is judged right before the system connects
// to it, so that a name which leads elsewhere a moment later gains nothing.
func (d dialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	here := namesThisMachine(host)
	if d.over != nil {
		return d.dialOver(ctx, network, address, here)
	}
	to := &net.Dialer{Timeout: dialWithin, KeepAlive: 15 * time.Second, Resolver: d.resolver,
		ControlContext: func(_ context.Context, _, resolved string, _ syscall.RawConn) error {
			at, err := netip.ParseAddrPort(resolved)
			if err != nil {
				return err
			}
			if err := judge(at.Addr(), here); err != nil {
				return err
			}
			if d.passed == nil {
				return nil
			}
			return d.passed(at.Addr())
		}}
	return to.DialContext(ctx, network, address)
}

const dialWithin = 10 * time.Second

// dialOver judges an IP address before it is dialled. Where a name leads is known only to d.over, so the other end of the
// connection is judged too, before a byte is written.
func (d dialer) dialOver(ctx context.Context, network, address string, here bool) (net.Conn, error) {
	judgeIP := func(address string) error {
		at, err := netip.ParseAddrPort(address)
		if err != nil {
			return nil // it is a name
		}
		return judge(at.Addr(), here)
	}
	if err := judgeIP(address); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, dialWithin)
	defer cancel()
	conn, err := d.over(ctx, network, address)
	if err != nil {
		return nil, err
	}
	if err := judgeIP(conn.RemoteAddr().String()); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}
