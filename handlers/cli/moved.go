package cli

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"time"

	"golang.org/x/sync/errgroup"

	"comanda/handlers/ops/build"
	"comanda/handlers/ops/systemd"
	"comanda/handlers/server/endpoint"
	"comanda/handlers/settings"
	"comanda/schema/health"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// These types are declared and described in package settings.
type (
	AddressCheck  = settings.AddressCheck
	AlertSender   = settings.AlertSender
	BackupConfig  = settings.BackupConfig
	CreditConfig  = settings.CreditConfig
	HomeConfig    = settings.HomeConfig
	LogConfig     = settings.LogConfig
	RelayConfig   = settings.RelayConfig
	RemoteConfig  = settings.RemoteConfig
	RetryConfig   = settings.RetryConfig
	SenderConfig  = settings.SenderConfig
	ServeConfig   = settings.ServeConfig
	Setting       = settings.Setting
	Start         = settings.Start
	TargetConfig  = settings.TargetConfig
	TLSConfig     = settings.TLSConfig
	UsageError    = settings.UsageError
	WebhookConfig = settings.WebhookConfig
)

// Usage marks err as wrong usage or a wrong setting: the exit code is 2. Usage(nil) is nil.
func Usage(err error) error { return settings.Usage(err) }

// Modes is settings.Modes.
func Modes(names []string, targets []TargetConfig) map[string]string {
	return settings.Modes(names, targets)
}

// TargetNames is settings.TargetNames.
func TargetNames(builtIn []string, targets []TargetConfig) []string {
	return settings.TargetNames(builtIn, targets)
}

// LogShop is settings.LogShop.
func LogShop(ctx context.Context, db *store.DB, log *slog.Logger) { settings.LogShop(ctx, db, log) }

// MakeReal is RemoteConfig.MakeReal in a transaction of its own.
//
// Deprecated: app.New records a whole start in one transaction.
func MakeReal(ctx context.Context, db *store.DB, targets []TargetConfig) error {
	return db.Update(ctx, RemoteConfig{Targets: targets}.MakeReal)
}

// NameShop is RemoteConfig.NameShop in a transaction of its own.
//
// Deprecated: app.New records a whole start in one transaction.
func NameShop(ctx context.Context, db *store.DB, given string) error {
	return db.Update(ctx, RemoteConfig{Shop: given}.NameShop)
}

// SetRules is RemoteConfig.SetRules in a transaction of its own.
//
// Deprecated: app.New records a whole start in one transaction.
func SetRules(ctx context.Context, db *store.DB, rules []shop.Rule, log *slog.Logger) error {
	var warn func(*slog.Logger)
	err := db.Update(ctx, func(tx *outbox.Tx) (err error) {
		warn, err = RemoteConfig{Rules: rules}.SetRules(tx)
		return err
	})
	if err == nil {
		warn(log)
	}
	return err
}

// Endpoint is an open listener and its server.
type Endpoint = endpoint.Endpoint

// MayListen checks that the address is free.
//
// Deprecated: use endpoint.CheckFree.
func MayListen(addr string) error { return endpoint.CheckFree(addr) }

// Listen opens a listener with a bound on its connections.
//
// Deprecated: use endpoint.Listen.Limited.
func Listen(addr string, among int) (l net.Listener, base string, err error) {
	return endpoint.Listen(nil).Limited(addr, among)
}

// OpenEndpoints opens all of the addresses or none, each for the server at the same index.
//
// Deprecated: use endpoint.Listen.Open and endpoint.Use.
func OpenEndpoints(addresses []string, servers []*http.Server, speak *tls.Config) (all []Endpoint, err error) {
	all, err = endpoint.Listen(nil).Open(addresses)
	endpoint.Use(all, servers, speak)
	return all, err
}

// ServeEndpoints calls opened, if there is one, while it serves, and stopping when ctx ends.
//
// Deprecated: use endpoint.Serve.
func ServeEndpoints(ctx context.Context, all []Endpoint, opened func(base string) error, stopping func(), grace time.Duration) error {
	g, serving := errgroup.WithContext(ctx)
	g.Go(func() error { return endpoint.Serve(serving, all, grace) })
	if opened != nil {
		g.Go(func() error { return opened(all[0].Base) })
	}
	<-serving.Done()
	if ctx.Err() != nil {
		stopping()
	}
	return g.Wait()
}

// Service tells the service manager that started this process how it fares. A nil Service does nothing.
type Service = systemd.Service

// States of a process, as a service manager knows them.
const (
	ServiceReady    = systemd.ServiceReady
	ServiceContent  = systemd.ServiceContent
	ServiceStopping = systemd.ServiceStopping
)

// NewService returns nil unless a service manager asked this process to be told.
//
// Deprecated: an appliance that app.Process runs tells the service manager.
func NewService() *Service { return systemd.NewService() }

// ServiceLine is one line about troubles and the rail.
//
// Deprecated: an appliance that app.Process runs tells the service manager.
func ServiceLine(ctx context.Context, db *store.DB, wrong []string) string {
	return systemd.ServiceLine(ctx, db, health.QuoteAll(wrong, nil))
}

// Version is the output of `comanda version`.
type Version = build.Version

// ReadVersion reads this program's build information.
func ReadVersion() Version { return build.Read(db.EngineVersion) }

// Built is when the commit was made that this program was built from; the zero time where that is not known.
func Built() time.Time { return build.Time() }
