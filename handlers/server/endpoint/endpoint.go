// Package endpoint opens the listeners of a server, bounds their connections, and serves HTTP on them until a stop.
package endpoint

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// Endpoint is an open listener and its server.
type Endpoint struct {
	net.Listener
	Base   string // "http://127.0.0.1:8080", or "https:" with a TLSConfig
	Server *http.Server
}

// Open opens all of the addresses or none. Each endpoint needs its server from Use.
func (listen Listen) Open(addresses []string) (all []Endpoint, err error) {
	for _, addr := range addresses {
		l, base, err := listen.Limited(addr, len(addresses))
		if err != nil {
			Close(all)
			return nil, err
		}
		all = append(all, Endpoint{Listener: l, Base: base})
	}
	return all, nil
}

// Use gives each endpoint the server at the same index. They speak TLS by speak; nil is without.
func Use(all []Endpoint, servers []*http.Server, speak *tls.Config) {
	for i := range all {
		e := &all[i]
		e.Server = servers[i]
		if speak != nil {
			e.Base, e.Server.TLSConfig = "https://"+e.Addr().String(), speak
		}
	}
}

// Close closes the listeners. Those that were served are closed already.
func Close(all []Endpoint) {
	for _, e := range all {
		_ = e.Close()
	}
}

// Serve serves until ctx ends or a listener fails, and then lets running requests finish within grace.
func Serve(ctx context.Context, all []Endpoint, grace time.Duration) error {
	g, ctx := errgroup.WithContext(ctx)
	for _, e := range all {
		g.Go(func() error {
			if err := e.serve(); !errors.Is(err, http.ErrServerClosed) {
				return fmt.Errorf("serve HTTP: %w", err)
			}
			return nil
		})
	}
	<-ctx.Done()
	shutDown(all, grace)
	return g.Wait()
}

func (e Endpoint) serve() error {
	if e.Server.TLSConfig != nil {
		return e.Server.ServeTLS(e, "", "")
	}
	return e.Server.Serve(e)
}

func shutDown(all []Endpoint, grace time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), grace)
	defer cancel()
	var under sync.WaitGroup
	for _, e := range all {
		under.Go(func() {
			if e.Server.Shutdown(ctx) != nil { // a client that is too slow: being stopped is not failing
				_ = e.Server.Close()
			}
		})
	}
	under.Wait()
}
