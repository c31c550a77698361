package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"comanda/effects"
	"comanda/handlers/acts/contract"
	"comanda/handlers/acts/graph"
	"comanda/handlers/settings"
	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/source"
	"comanda/relay"
	"comanda/relay/node"
	"comanda/schema/effect"
	"comanda/store/outbox"
)

// effectsOf are the effects in code, and those of the settings.
func effectsOf(inCode relay.Effects, targets []settings.TargetConfig) relay.Effects {
	all := maps.Clone(inCode)
	for _, t := range targets {
		if t.Records() {
			all[outbox.Record] = effects.Record{}
		}
		if t.URL == outbox.InCode {
			all[t.Name] = effects.Configured{Name: t.Name, About: "calls a Go function", Host: "this program", Verbatim: true}
		} else if t.Effect {
			all[t.Name] = effects.Configured{Name: t.Name, About: t.Dialect.Config.About, Host: t.Host(), Verbatim: t.Dialect.Config.Verbatim}
		}
	}
	return all
}

// checkNames refuses effects in code that could be taken for a built-in target's.
func checkNames(inCode relay.Effects) (err error) {
	for ticketType, effect := range inCode {
		err = cmp.Or(err, outbox.CheckEffectName(ticketType), outbox.CheckEffectName(effect.Kind().KeyPrefix), outbox.CheckEffectName(effect.Kind().LedgerType))
	}
	return err
}

// isVerbatim reports whether the payloads of a ticket type are sent byte for byte.
func (a *Appliance) isVerbatim(ticketType string) bool {
	c, _ := a.effects[ticketType].(effects.Configured)
	_, startsRuns := a.effects[ticketType].(relay.Workflow)
	return c.Verbatim || startsRuns
}

// graph is the dependency graph of the effects, the workflows, the rules and the periodic tickets.
func (e Env) graph(c settings.RemoteConfig) graph.Graph {
	targets := slices.Clone(c.Targets)
	for _, f := range e.Funcs {
		targets = append(targets, f.target())
	}
	var kinds []graph.Effect
	for _, effect := range effectsOf(e.Effects, targets) {
		k := effect.Kind()
		kinds = append(kinds, graph.Effect{
			Name: k.Name, TicketType: k.TicketType, LedgerType: k.LedgerType, KeyPrefix: k.KeyPrefix,
			Mark: k.Mark, Does: k.Does, Resource: k.Resource, SharedWith: k.SharedWith,
		})
	}
	g := graph.New(kinds)
	for _, t := range c.Targets {
		if outbox.Family(t.Name) != t.Name {
			g = g.WithGateway(t.Name, t.Host())
		}
	}
	for _, w := range e.workflowsOf(c) {
		g = g.WithWorkflow(w.Definition)
	}
	for _, r := range c.Rules {
		g = g.WithRule(r.On, r.Ticket)
	}
	for _, p := range e.periodicOf(c) {
		g = g.WithPeriodic(p.Name, p.Cron, p.Ticket)
	}
	return g
}

// remotesOf gives the relay each target's settings, and the client that sends there or calls its function.
func (a *Appliance) remotesOf(targets []settings.TargetConfig) (all []relay.Remote, err error) {
	for _, t := range targets {
		e := node.Effect{Settings: relay.Remote{
			Name: t.Name, EffectPolicy: t.Policy(), Ordered: t.Ordered,
			Timeout: t.Timeout, Rate: t.Rate, Concurrency: t.Concurrency,
			RetryBudget: t.Retry.Budget, RetryBase: t.Retry.Base, RetryMax: t.Retry.Max,
		}}
		if !t.Effect {
			e.Check = node.ChecksQuickly
		}
		if a.env.Lab.Drive != nil {
			e.Settings.Rate = 0
		}
		i := slices.IndexFunc(a.env.Funcs, func(f Func) bool { return f.Type == t.Name })
		if i >= 0 {
			e.Func = a.env.Funcs[i].call
			e.Settings.RateSetting = fmt.Sprint("app.Func.Rate = ", t.Rate)
		} else if err := a.addHTTP(&e, t); err != nil {
			return nil, err
		}
		all = append(all, node.NewRemote(e, a.network))
	}
	return all, nil
}

// addHTTP adds the request of a target with a URL, and the settings that a function can't have.
func (a *Appliance) addHTTP(e *node.Effect, t settings.TargetConfig) (err error) {
	e.Request, err = clientOf(t, a.network)
	if err != nil {
		return err
	}
	r := &e.Settings
	c := renew(&e.Request, t, a.network)
	if c.hasFiles() {
		r.Renewable = c
		a.credentials = append(a.credentials, c)
	}
	e.Request.Heard = a.versions.Add(t.Table().Version(t.Name))
	r.Address = t.URL
	r.Credential = t.Presents()
	r.RateSetting = t.SettingWith("rate", rateText(t.Rate))

	r.KeyTTL = t.KeyTTL
	if !t.StatesKeyTTL {
		r.KeyTTLSetting = t.SettingWith("key-ttl", fmt.Sprintf("%dh", effect.UsualKeyHours))
	}
	r.LookupGrace = t.LookupGrace
	r.PendingFor = t.PendingFor
	if t.Dialect != nil {
		e.UsesFormula = !t.Dialect.Plain()
		e.AsksFirst = t.Dialect.At.Ask != "" || t.Dialect.At.Also != "" || t.Dialect.Config.Paths != ""
		r.CanFollow = t.Dialect.At.Follow != ""
		r.Knows = t.Dialect.Knows
		r.IgnoresGoods = t.Dialect.IgnoresGoods()
	}

	r.Serves = t.Serves()
	r.Shops = t.Shops
	r.Vendor = vendorOfArticles(t)
	r.IsShop = t.Table().Vendor == "woocommerce" || t.Table().Vendor == "shopify"
	r.FailsWithin, err = t.Table().CanFailFor()
	return err
}

// vendorOfArticles is relay.Remote.Vendor.
func vendorOfArticles(t settings.TargetConfig) string {
	if t.Name != outbox.LedgerInventory && t.Name != outbox.LedgerRelease {
		return ""
	}
	return t.Table().Vendor
}

func clientOf(t settings.TargetConfig, network *effects.Network) (c effects.TargetConfig, err error) {
	c = effects.TargetConfig{
		Name: t.Name, URL: t.URL, Timeout: t.Timeout, Token: t.Token, LookupURL: t.LookupURL,
		AcceptAny: t.AcceptAny, AcceptPlain: t.AcceptPlain, Setting: t.Setting, RejectCodes: t.RejectCodes, QuoteKey: t.QuoteKey,
		KeyHeader: t.KeyHeader, UUIDKey: t.UUIDKey, SuccessWords: t.SuccessWords, Done202: t.Done202, Assumes202: t.Assumes202,
		EffectPolicy: t.Policy(),
	}
	if t.Dialect != nil {
		c.Dialect, c.Auth = t.Dialect, t.Dialect.Config.Auth
		c.RejectStatuses = t.Dialect.Config.RejectStatuses
		c.URL = cmp.Or(t.Dialect.At.Fixed(), t.URL)
	}
	if t.Signer != nil {
		c.Sign = t.Signer.Sign
		c.SignsWith = t.Signer.Written
	}
	c.Tokens, err = t.TokensAt(network.PooledTransport(1), network.Now)
	return c, err
}

// preview is the request by which a ticket would go to a target. It is not sent.
func (e Env) preview(ctx context.Context, t settings.TargetConfig, o outbox.Outgoing) ([]byte, error) {
	network := e.network()
	defer network.Close()
	client, err := clientOf(t, network)
	if err != nil {
		return nil, err
	}
	return effects.Preview(ctx, client, o)
}

// try sends a target one read-only request.
func (e Env) try(ctx context.Context, t settings.TargetConfig) (string, error) {
	network := e.network()
	defer network.Close()
	client, err := clientOf(t, network)
	if err = errors.Join(err, settings.RemoteConfig{Targets: []settings.TargetConfig{t}}.CheckAddresses(effects.CheckAddress)); err != nil {
		return "", err
	}
	return network.Target(client).Try(ctx)
}

// connect returns a target's client for a check. Each of its requests has a connection of its own.
func (e Env) connect(t settings.TargetConfig) (contract.Client, error) {
	alone := settings.RemoteConfig{Targets: []settings.TargetConfig{t}}
	if err := alone.CheckAddresses(effects.CheckAddress); err != nil {
		return nil, err
	}
	network := e.network()
	client, err := clientOf(t, network)
	if err != nil {
		return nil, err
	}
	return effects.NewTarget(client, contract.Observe(network.Transport(0))), nil
}

// trySource reads the last minute of a source's list.
func (e Env) trySource(ctx context.Context, c source.Config) error {
	network := e.network()
	defer network.Close()
	s, err := inbox.OpenSourceAt(c, network.PooledTransport(1), e.Now)
	if err != nil {
		return err
	}
	return s.TryList(ctx, e.Now().Add(-time.Minute))
}

// tryAlert sends one alert that is only a test.
func (e Env) tryAlert(ctx context.Context, c settings.RemoteConfig, text string) error {
	network := e.network()
	defer network.Close()
	return effects.NewNotifier(c.AlertURL, c.AlertPlain, network.Transport(0)).Notify(ctx, "test", "test", text, e.Now())
}
