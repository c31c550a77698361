package app

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"time"

	"comanda/effects"
	"comanda/handlers/graph"
	"comanda/handlers/inbox"
	"comanda/handlers/settings"
	"comanda/handlers/source"
	"comanda/relay"
	"comanda/store"
)

// effectsOf are the effects in code, and those of the settings.
func effectsOf(inCode relay.Effects, targets []settings.TargetConfig) relay.Effects {
	all := maps.Clone(inCode)
	for _, t := range targets {
		if t.Records() {
			all[store.TicketRecord] = effects.Record{}
		}
		if t.URL == store.InCode {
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
		err = cmp.Or(err, store.CheckEffectName(ticketType), store.CheckEffectName(effect.Kind().KeyPrefix), store.CheckEffectName(effect.Kind().LedgerType))
	}
	return err
}

// isVerbatim reports whether the payloads of a ticket type are sent byte for byte.
func (a *Appliance) isVerbatim(ticketType string) bool {
	c, _ := a.effects[ticketType].(effects.Configured)
	return c.Verbatim
}

// graph is the dependency graph of the effects and the rules.
func (e Env) graph(c settings.RemoteConfig) graph.Graph {
	var kinds []graph.Effect
	for _, effect := range effectsOf(e.Effects, e.withFuncs(c.Targets)) {
		k := effect.Kind()
		kinds = append(kinds, graph.Effect{
			Name: k.Name, TicketType: k.TicketType, LedgerType: k.LedgerType, KeyPrefix: k.KeyPrefix,
			Mark: k.Mark, Does: k.Does, Resource: k.Resource, SharedWith: k.SharedWith,
		})
	}
	g := graph.New(kinds)
	for _, t := range c.Targets {
		if store.Family(t.Name) != t.Name {
			g = g.WithGateway(t.Name, t.Host())
		}
	}
	for _, r := range c.Rules {
		g = g.WithRule(r.On, r.Ticket)
	}
	return g
}

// remotesOf gives each target the client that sends there.
func (a *Appliance) remotesOf(targets []settings.TargetConfig) (all []relay.Remote, err error) {
	for _, t := range targets {
		client, err := clientOf(t, a.network)
		if err != nil {
			return nil, err
		}
		var renewable relay.Renewable
		c := renew(&client, t, a.network)
		if c.hasFiles() {
			renewable = c
			a.credentials = append(a.credentials, c)
		}
		client.Heard = a.versions.Add(t.Table().Version(t.Name))
		failsWithin, err := t.Table().CanFailFor()
		if err != nil {
			return nil, err
		}
		var knows func(refs map[string]string) bool
		if t.Dialect != nil {
			knows = t.Dialect.Knows
		}
		all = append(all, relay.Remote{
			Name: t.Name, Address: store.Address(t.URL), Timeout: t.Timeout, KeyTTL: t.KeyTTL, CanLookup: t.LookupURL != "", LookupGrace: t.LookupGrace,
			Rate: t.Rate, Concurrency: t.Concurrency, Credential: t.Presents(), Renewable: renewable, PendingFor: t.PendingFor, Client: a.network.Target(client),
			CanFollow: t.Dialect != nil && t.Dialect.At.Follow != "", Serves: t.Serves(), Ordered: t.Ordered, Own: store.IsOwnEffect(t.Name),
			Shops: t.Shops, RateSetting: t.SettingWith("rate", rateText(t.Rate)), PlainLetters: t.Dialect == nil || t.Dialect.Plain(),
			RetryBudget: t.Retry.Budget, RetryBase: t.Retry.Base, RetryMax: t.Retry.Max,
			FailsWithin: failsWithin, Knows: knows, Vendor: vendorOfArticles(t),
			IsShop: t.Table().Vendor == "woocommerce" || t.Table().Vendor == "shopify",
		})
	}
	return all, nil
}

// vendorOfArticles is relay.Remote.Vendor.
func vendorOfArticles(t settings.TargetConfig) string {
	if t.Name != store.LedgerInventory && t.Name != store.LedgerRelease {
		return ""
	}
	return t.Table().Vendor
}

func clientOf(t settings.TargetConfig, network *effects.Network) (c effects.TargetConfig, err error) {
	c = effects.TargetConfig{
		Name: t.Name, URL: t.URL, Timeout: t.Timeout, Token: t.Token, LookupURL: t.LookupURL,
		AcceptAny: t.AcceptAny, AcceptPlain: t.AcceptPlain, Webhook: t.Webhook, Setting: t.Setting, RejectCodes: t.RejectCodes, QuoteKey: t.QuoteKey, Keep: t.KeptConnections(),
		KeyHeader: t.KeyHeader, UUIDKey: t.UUIDKey, SuccessWords: t.SuccessWords, Done202: t.Done202,
	}
	if t.Dialect != nil {
		c.Dialect, c.Auth = t.Dialect, t.Dialect.Config.Auth
	}
	if t.Signer != nil {
		c.Sign = t.Signer.Sign
		c.SignsWith = t.Signer.Written
	}
	c.Tokens, err = t.TokensAt(network.PooledTransport(1), network.Now)
	return c, err
}

// preview is the request by which a ticket would go to a target. It is not sent.
func (e Env) preview(ctx context.Context, t settings.TargetConfig, o store.Outgoing) ([]byte, error) {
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
