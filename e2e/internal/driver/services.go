package driver

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
)

// services is an HTTP server whose connections are pipes in memory. It is its own net.Listener.
type services struct {
	server  *http.Server // nil without a handler
	dialled chan net.Conn
	closed  chan struct{}
	closing sync.Once
	running sync.WaitGroup // Serve, and each of its connections
}

var errNoServices = errors.New("connection refused, since the box has no Options.Services or is stopped")

func serve(handler http.Handler) *services {
	s := &services{dialled: make(chan net.Conn), closed: make(chan struct{})}
	if handler == nil {
		_ = s.Close()
		return s
	}
	s.server = &http.Server{Handler: handler, ConnState: s.countConnections}
	s.running.Go(func() { _ = s.server.Serve(s) }) // it ends with an error when the box stops
	return s
}

func (s *services) countConnections(_ net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		s.running.Add(1)
	case http.StateClosed, http.StateHijacked:
		s.running.Done()
	}
}

func (s *services) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	client, server := net.Pipe()
	select {
	case s.dialled <- server:
		return client, nil
	case <-s.closed:
		return nil, &net.OpError{Op: "dial", Net: network, Err: errNoServices}
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// close waits for the handlers, so that none outlives the driver.
func (s *services) close() {
	if s == nil || s.server == nil {
		return
	}
	_ = s.server.Close() // its only error would be that of s.Close
	_ = s.Close()        // Serve may not have begun yet
	s.running.Wait()
}

func (s *services) Accept() (net.Conn, error) {
	select {
	case conn := <-s.dialled:
		return conn, nil
	case <-s.closed:
		return nil, net.ErrClosed
	}
}

func (s *services) Close() error {
	s.closing.Do(func() { close(s.closed) })
	return nil
}

func (s *services) Addr() net.Addr { return &net.UnixAddr{Name: "comandatest", Net: "pipe"} }

// Address is where a driven server believes that it listens.
var Address = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8080}

// noPort is a listener that accepts nothing. A test calls the server's handler itself.
type noPort struct{ net.Listener }

func (noPort) Addr() net.Addr { return Address }
