package settings

import (
	"context"
	"fmt"
	"log/slog"
	"strings"

	"comanda/handlers/server/endpoint"
	"comanda/handlers/shop/classify"
	"comanda/schema/health"
	"comanda/store/login"
)

// Addresses are where a server listens: the one that serves everything, and that of the webhooks alone.
func (c ServeConfig) Addresses() []string {
	if c.Webhooks.Addr == "" {
		return []string{c.Addr}
	}
	return []string{c.Addr, c.Webhooks.Addr}
}

// Exposed reports whether --insecure was needed to listen where other machines reach it.
func (c ServeConfig) Exposed() bool { return c.Insecure && !onlyHere(c.Addr) }

var exposed = health.New(health.Exposed, "")

// LogListening names the endpoints of the server, and warns of one through which passwords are seen. what are the further
// attributes of the first endpoint's line.
func (c ServeConfig) LogListening(log *slog.Logger, all []endpoint.Endpoint, what ...any) {
	if c.Exposed() {
		log.Warn(exposed.String()+"; `comanda passwd` sets one", "url", all[0].Base)
	}
	if !onlyHere(c.Addr) && strings.HasPrefix(all[0].Base, "http:") {
		log.Warn("passwords, sessions and tokens cross the network in clear at this address", "url", all[0].Base)
	}
	for _, warning := range c.Warnings {
		log.Warn(warning)
	}
	log.Info("listening", append([]any{"url", all[0].Base}, what...)...)
	for _, e := range all[1:] {
		log.Info("listening for webhooks alone", "url", e.Base)
	}
}

// NeedsUser reports whether these settings start only on a database that has a user.
func (c ServeConfig) NeedsUser() bool {
	return !onlyHere(c.Addr) && !c.Insecure && !c.ByCode && c.AdminPasswordFile == ""
}

// ForStandIn are the settings with which a held file is served in the database's place: the same doors, and nothing that
// sends or is kept. Beside a loss the users are gone too, so the one-time code lets the owner in.
func (c ServeConfig) ForStandIn(lost bool) ServeConfig {
	c.Remote, c.Credit, c.Backup, c.Classify, c.Sources = RemoteConfig{Retry: c.Remote.Retry}, CreditConfig{}, BackupConfig{}, classify.Config{}, nil
	c.TicketSources = nil
	c.NoRelay, c.Home.Adopt = true, false
	if lost {
		c.ByCode, c.Insecure = true, false
	}
	return c
}

// CheckListeners refuses to listen where other machines reach a server that has no login, unless Insecure or ByCode allows
// it. It changes no database and makes none.
func (c ServeConfig) CheckListeners(ctx context.Context) error {
	if err := c.Webhooks.checkAddr(c.Addr); err != nil {
		return err
	}
	if _, err := CheckHostPort("--addr", c.Addr); err != nil {
		return err
	}
	if !c.NeedsUser() {
		return nil
	}
	hasUser, err := login.HasAccounts(ctx, c.DB)
	if err != nil {
		return err
	}
	if hasUser {
		return nil
	}
	return Usage(fmt.Errorf("--addr %s can be reached from other machines and there is no user: give --admin-password-file, add one with `comanda passwd`, or use 127.0.0.1; --insecure starts all the same", c.Addr))
}
