package app

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"comanda/effects"
	"comanda/handlers/access/secret"
	"comanda/handlers/settings"
	"comanda/schema/health"
)

// credential keeps a target's token, client and signing secrets as their files have them. It is a Renewable of package relay/config.
type credential struct {
	now        func() time.Time
	toTokenURL http.RoundTripper // nil without a client-file
	file       *secret.File      // the token-file or the client-file; nil if there is none that can be read again
	inForce    atomic.Pointer[tokenSource]
	changed    chan struct{}

	mu       sync.Mutex
	presents string // see settings.TargetConfig.Presents
}

// tokenSource is a target as its token-file or client-file has made it.
type tokenSource struct {
	target settings.TargetConfig
	tokens effects.Tokens // nil without a client-file
}

// renew makes a client follow the files of its target, once the credential's watch runs.
func renew(client *effects.TargetConfig, t settings.TargetConfig, network *effects.Network) *credential {
	c := &credential{now: network.Now, changed: make(chan struct{}, 1), presents: t.Presents()}
	c.inForce.Store(&tokenSource{t, client.Tokens})
	if t.Signer.HasFile() {
		t.Signer.OnChange(c.noteChange)
	}
	setting := "token-file"
	switch {
	case client.Tokens != nil:
		setting = "client-file"
		c.toTokenURL = network.PooledTransport(1)
		client.Tokens = func(ctx context.Context, refused string) (string, error) {
			return c.inForce.Load().tokens(ctx, refused)
		}
	case t.TokenFile != "":
		client.CurrentToken = func() string { return c.inForce.Load().target.Token }
	default:
		return c
	}
	path := cmp.Or(t.TokenFile, t.Table().ClientFile)
	file, err := secret.Open(setting+" of "+t.Name, path, c.take)
	if err != nil { // the settings have read it, so it is a pipe or the like, which gives its token once
		return c
	}
	file.Private = "" // a target's token is taken without a warning, whoever may read it
	c.file = file
	return c
}

// take brings the token-file or the client-file into force. The settings read it themselves, by the rules of a start.
func (c *credential) take([]byte) error {
	old := c.inForce.Load().target
	t, err := old.Reread()
	if err != nil {
		return err
	}
	if t.Credential == old.Credential {
		return nil
	}
	tokens, err := t.TokensAt(c.toTokenURL, c.now)
	if err != nil {
		return err
	}
	c.inForce.Store(&tokenSource{t, tokens})
	c.noteChange()
	return nil
}

// noteChange tells the relay, unless a file has changed and its secrets have not.
func (c *credential) noteChange() {
	c.mu.Lock()
	defer c.mu.Unlock()
	presents := c.inForce.Load().target.Presents()
	if presents == c.presents {
		return
	}
	c.presents = presents
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

func (c *credential) Credential() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.presents
}

func (c *credential) Changed() <-chan struct{} { return c.changed }

// hasFiles reports whether there is anything to watch.
func (c *credential) hasFiles() bool {
	return c.file != nil || c.inForce.Load().target.Signer.HasFile()
}

// watch reads the files again when they change, until ctx ends.
func (c *credential) watch(ctx context.Context, log *slog.Logger) {
	var running sync.WaitGroup
	defer running.Wait()
	if c.file != nil {
		running.Go(func() { c.file.Watch(ctx, log) })
	}
	signer := c.inForce.Load().target.Signer
	if signer.HasFile() {
		signer.Watch(ctx, log)
	}
}

// troubles has the files that could not be read again.
func (c *credential) troubles() (all health.List) {
	if c.file != nil {
		all = c.file.Problems()
	}
	t := c.inForce.Load().target
	if !t.Signer.HasFile() {
		return all
	}
	stale := t.Signer.Problems()
	if len(stale) > 0 {
		all = append(all, health.New(health.SignerStale, t.Name, "Secrets", stale))
	}
	return all
}
