package machine

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// conn is one end of a connection. A write never waits. A read waits on a sync.Cond, which lets a bubble's time pass.
type conn struct {
	network *Network
	owner   *owner
	id      int
	addr    *net.TCPAddr
	peer    *conn

	received bytes.Buffer
	ended    error // what a read returns after the received bytes: io.EOF or a reset
	changed  sync.Cond

	readBy, writeBy time.Time
	closed, shut    bool // shut: for writing
	resets          bool // at Close
}

func (n *Network) newConn(o *owner, addr *net.TCPAddr) *conn {
	c := &conn{network: n, owner: o, addr: addr, changed: sync.Cond{L: &n.mu}}
	c.id = n.own(o, c)
	return c
}

func (c *conn) LocalAddr() net.Addr  { return c.addr }
func (c *conn) RemoteAddr() net.Addr { return c.peer.addr }

func (c *conn) failure(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Source: c.addr, Addr: c.peer.addr, Err: err}
}

func passed(deadline time.Time) bool { return !deadline.IsZero() && !time.Now().Before(deadline) }

func (c *conn) Read(p []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	for {
		switch {
		case c.closed:
			return 0, c.failure("read", net.ErrClosed)
		case passed(c.readBy):
			return 0, c.failure("read", os.ErrDeadlineExceeded)
		case c.received.Len() > 0 || len(p) == 0:
			return c.received.Read(p)
		case c.ended != nil:
			return 0, c.ended
		}
		c.wait()
	}
}

// wait waits for a change, or for the deadline of reads.
func (c *conn) wait() {
	if !c.readBy.IsZero() {
		defer time.AfterFunc(time.Until(c.readBy), func() { _ = c.change("read", func() {}) }).Stop()
	}
	c.changed.Wait()
}

func (c *conn) Write(p []byte) (int, error) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	switch {
	case c.closed:
		return 0, c.failure("write", net.ErrClosed)
	case passed(c.writeBy):
		return 0, c.failure("write", os.ErrDeadlineExceeded)
	case c.shut || c.peer.closed:
		return 0, c.failure("write", os.NewSyscallError("write", syscall.EPIPE))
	}
	c.peer.changed.Broadcast()
	return c.peer.received.Write(p)
}

// change makes a change to an open connection, and wakes its readers.
func (c *conn) change(op string, change func()) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	if c.closed {
		return c.failure(op, net.ErrClosed)
	}
	change()
	c.changed.Broadcast()
	return nil
}

func (c *conn) SetDeadline(t time.Time) error {
	return c.change("set", func() { c.readBy, c.writeBy = t, t })
}

func (c *conn) SetReadDeadline(t time.Time) error  { return c.change("set", func() { c.readBy = t }) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.change("set", func() { c.writeBy = t }) }

// SetLinger with 0 makes Close reset the connection, as that of a net.TCPConn does.
func (c *conn) SetLinger(seconds int) error {
	return c.change("set", func() { c.resets = seconds == 0 })
}

// CloseWrite lets the peer read to the end, and keeps the other direction open.
func (c *conn) CloseWrite() error { return c.change("close", c.shutDown) }

func (c *conn) Close() error { return c.change("close", c.close) }

func (c *conn) abort() {
	c.resets = true
	c.close()
	c.changed.Broadcast()
}

func (c *conn) close() {
	if c.resets && !c.shut {
		c.peer.ended = c.peer.failure("read", os.NewSyscallError("read", syscall.ECONNRESET))
	}
	c.shutDown()
	c.closed = true
	delete(c.owner.sockets, c.id)
}

func (c *conn) shutDown() {
	c.shut = true
	if c.peer.ended == nil {
		c.peer.ended = io.EOF
	}
	c.peer.changed.Broadcast()
}
