package egress

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"testing"
)

// pipeTo is a connection in memory that claims to end at an address.
type pipeTo struct {
	net.Conn
	remote netip.AddrPort
}

func (p pipeTo) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(p.remote) }

func TestDialOfTheCallerIsJudged(t *testing.T) {
	for _, c := range []struct {
		address, leadsTo string
		dialled, refused bool
	}{
		{"gateway.example:443", "192.0.2.7:443", true, false},
		{"localhost:80", "127.0.0.1:80", true, false},
		{"gateway.example:443", "127.0.0.1:443", true, true},
		{"localhost:80", "192.0.2.7:80", true, true},
		{"240.0.0.1:80", "240.0.0.1:80", false, true},
	} {
		var far net.Conn
		dial := func(context.Context, string, string) (net.Conn, error) {
			var near net.Conn
			near, far = net.Pipe()
			return pipeTo{near, netip.MustParseAddrPort(c.leadsTo)}, nil
		}
		_, err := TransportOver(dial).DialContext(t.Context(), "tcp", c.address)
		if _, refused := errors.AsType[*RefusedError](err); refused != c.refused || (far != nil) != c.dialled {
			t.Errorf("%s at %s: dialled %t, error %v", c.address, c.leadsTo, far != nil, err)
		}
	}
}
