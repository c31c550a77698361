package server

import (
	"context"
	"net"
)

// pipeListener is a listener for a synctest bubble, whose clock stands still while a goroutine reads from a socket.
type pipeListener struct {
	dialled chan net.Conn
	closed  chan struct{}
}

func newPipeListener() pipeListener {
	return pipeListener{dialled: make(chan net.Conn), closed: make(chan struct{})}
}

func (l pipeListener) dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	select {
	case l.dialled <- pipeConn{server, l.Addr()}:
		return client, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.dialled:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l pipeListener) Close() error {
	close(l.closed)
	return nil
}

func (pipeListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8080} }

// pipeConn has a peer with an IP address, by which the server grants access.
type pipeConn struct {
	net.Conn
	peer net.Addr
}

func (c pipeConn) RemoteAddr() net.Addr { return c.peer }
