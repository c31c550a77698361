package printing

import (
	"context"
	"fmt"
	"io"
	"net"
)

// Network is the way to printers that have a network address. Package app fills it from effects/egress, which the deciding
// half may not import. The zero value reaches none.
type Network struct {
	// Check refuses a HOST:PORT to which no target may send either.
	Check func(address string) error
	// Dial connects, and refuses likewise each IP address that a name leads to.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

func (n Network) connect(ctx context.Context, address string) (link, error) {
	if n.Check == nil || n.Dial == nil {
		return nil, Refused
	}
	err := n.Check(address)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", Refused, err)
	}
	conn, err := n.Dial(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", Away, err)
	}
	tcp, isTCP := conn.(*net.TCPConn)
	if !isTCP {
		_ = conn.Close()
		return nil, fmt.Errorf("a %T can't be aborted", conn)
	}
	// From now on closing resets the connection, also when the process is killed. After an ordinary close the kernel would
	// go on sending for minutes, and deliver a kick when the printer is back.
	err = tcp.SetLinger(0)
	if err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("%w: %w", Away, err)
	}
	return tcpLink{tcp}, nil
}

type tcpLink struct{ *net.TCPConn }

// mostSaid bounds what is read from a peer that talks on and on, which no printer does.
const mostSaid = 4096

// finish ends our side of the stream. A printer closes its own when it has read up to that end.
func (l tcpLink) finish() ([]byte, error) {
	err := l.CloseWrite()
	if err != nil {
		return nil, err
	}
	said, err := io.ReadAll(io.LimitReader(l, mostSaid))
	if len(said) == mostSaid {
		return nil, io.ErrShortBuffer
	}
	return said, err
}

// release needs no reset, since the printer has all. A reset might make it drop what it has not printed yet.
func (l tcpLink) release() {
	_ = l.SetLinger(-1)
	_ = l.Close()
}

func (l tcpLink) abort() { _ = l.Close() }
