// Package keys opens the secrets, the password and the certificate that a server reads from files, and reloads them
// when the files change.
package keys

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/access/certificate"
	"comanda/handlers/access/signature"
	"comanda/handlers/server"
	"comanda/handlers/settings"
	"comanda/handlers/shop/inbox"
	"comanda/schema/health"
)

// Set is the credentials of one server.
type Set struct {
	Senders []server.Sender      // senders of signed webhooks, in the order of the settings
	Sources []*inbox.Source      // the sources of comanda.toml
	Admin   *access.PasswordFile // nil without
	Pair    *certificate.Pair    // nil without TLS

	now func() time.Time
}

// OpenAt is Open with the wall clock by which the certificate and the sources' tokens expire.
func OpenAt(c settings.ServeConfig, transport func(connections int) http.RoundTripper, now func() time.Time) (k Set, err error) {
	k.now = now
	for _, s := range c.Webhooks.Senders {
		ring, err := signature.Open(s.Flag, s.SecretFile)
		if err != nil {
			return Set{}, settings.Usage(err)
		}
		k.Senders = append(k.Senders, server.Sender{Name: s.Name, Secrets: ring})
	}
	for _, s := range c.AllSources() {
		opened, err := inbox.OpenSourceAt(s, transport(inbox.SourceConnections), now)
		if err != nil {
			return Set{}, settings.Usage(err)
		}
		k.Sources = append(k.Sources, opened)
	}
	if c.AdminPasswordFile != "" {
		if k.Admin, err = access.OpenPasswordFile("--admin-password-file", c.AdminPasswordFile); err != nil {
			return Set{}, settings.Usage(err)
		}
	}
	if c.TLS.Cert != "" {
		if k.Pair, err = certificate.Open(c.TLS.Cert, c.TLS.Key); err != nil {
			return Set{}, settings.Usage(err)
		}
	}
	return k, nil
}

// TLS returns the server's TLS settings, or nil without a certificate.
func (k Set) TLS() *tls.Config {
	if k.Pair == nil {
		return nil
	}
	return k.Pair.Config()
}

// Watch reloads changed files until ctx ends. ended waits for that.
func (k Set) Watch(ctx context.Context, log *slog.Logger) (ended func()) {
	var all sync.WaitGroup
	if k.Admin != nil {
		all.Go(func() { k.Admin.Watch(ctx, log) })
	}
	if k.Pair != nil {
		all.Go(func() { k.Pair.Watch(ctx, log) })
	}
	for _, s := range k.Senders {
		all.Go(func() { s.Secrets.Watch(ctx, log) })
	}
	for _, s := range k.Sources {
		all.Go(func() { s.Watch(ctx, log) })
	}
	return all.Wait
}

// Problems has the files that could not be reloaded, and a certificate that expires soon.
func (k Set) Problems() (all health.List) {
	if k.Pair != nil {
		now := time.Now
		if k.now != nil {
			now = k.now
		}
		all = k.Pair.Problems(now())
	}
	if k.Admin != nil {
		all = append(all, k.Admin.Problems()...)
	}
	for _, s := range k.Senders {
		all = append(all, s.Secrets.Problems()...)
	}
	for _, s := range k.Sources {
		all = append(all, s.Problems()...)
	}
	return all
}
