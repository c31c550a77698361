package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"comanda/effects"
	"comanda/handlers/acts/contract"
	"comanda/handlers/acts/graph"
	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/source"
	relayconfig "comanda/relay/config"
	"comanda/relay/node"
	"comanda/relay/queue"
	"comanda/schema/effect"
	"comanda/store/outbox"
)

// ownEffectOf describes the tickets of an [effect.NAME], and is nil for a target of the shop.
func ownEffectOf(t settings.TargetConfig) relayconfig.Effect {
	if !t.Effect {
		return nil
	}
	if t.URL == outbox.InCode { // of library.Outline
		return effects.Configured{Name: t.Name, About: "calls a Go function", Host: "this program", Verbatim: true}
	}
	return effects.Configured{Name: t.Name, About: t.Dialect.Config.About, Host: t.Host(), Verbatim: t.Dialect.Config.Verbatim}
}

// shopEffects are Env.Effects, and the one that writes records if a target takes them.
func (e Env) shopEffects(targets []settings.TargetConfig) relayconfig.Effects {
	all := maps.Clone(e.Effects)
	if slices.ContainsFunc(targets, settings.TargetConfig.Records) {
		all[outbox.Record] = effects.Record{}
	}
	return all
}

// checkNames refuses effects in code that could be taken for a built-in target's.
func checkNames(inCode relayconfig.Effects) (err error) {
	for ticketType, effect := range inCode {
		err = cmp.Or(err, outbox.CheckEffectName(ticketType), outbox.CheckEffectName(effect.Kind().KeyPrefix), outbox.CheckEffectName(effect.Kind().LedgerType))
	}
	return err
}

// isVerbatim reports whether the payloads of a ticket type are sent byte for byte.
func (a *Appliance) isVerbatim(ticketType string) bool {
	isOfGo := slices.Contains(a.config.Remote.InGo, ticketType)
	c, _ := a.effects[ticketType].(effects.Configured)
	_, startsRuns := a.effects[ticketType].(relayconfig.Workflow)
	return isOfGo || c.Verbatim || startsRuns
}

// graph is the dependency graph of the effects, the workflows, the rules and the periodic tickets.
func (e Env) graph(c settings.RemoteConfig) graph.Graph {
	inGo := queue.Outline(e.Queue)
	all := e.shopEffects(c.Targets)
	for _, t := range c.Targets {
		if t.Effect {
			all[t.Name] = ownEffectOf(t)
		}
	}
	for _, t := range inGo.Targets {
		all[t.Name] = inGo.Effects[t.Name]
	}
	var kinds []graph.Effect
	for _, effect := range all {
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
	for _, d := range workflowsOf(c) {
		g = g.WithWorkflow(d)
	}
	for _, d := range inGo.Workflows {
		isListed := slices.ContainsFunc(c.Workflows, func(w config.Workflow) bool { return w.Name == d.Name }) // by library.Outline
		if !isListed {
			g = g.WithWorkflow(d)
		}
	}
	for _, r := range c.Rules {
		g = g.WithRule(r.On, r.Ticket)
	}
	for _, p := range c.Periodic {
		g = g.WithPeriodic(p.Name, p.Cron, p.Ticket)
	}
	for _, p := range inGo.Periodic {
		isListed := slices.ContainsFunc(c.Periodic, func(other config.Periodic) bool { return other.Name == p.Name })
		if !isListed {
			g = g.WithPeriodic(p.Name, p.Cron, p.Ticket)
		}
	}
	return g
}

// addTargets adds the shop's effects and the targets of the settings to the tasks of Env.Queue.
func (a *Appliance) addTargets(tasks *node.Tasks) error {
	targets := a.config.Remote.Targets
	taken := settings.TargetNames(a.env.builtIn(), targets)
	for _, name := range a.config.Remote.InGo {
		if slices.Contains(taken, name) {
			return fmt.Errorf("there are two effects called %s: remove it from queue.Config, or its table from the settings", name)
		}
	}
	maps.Copy(tasks.Effects, a.env.shopEffects(targets))
	for _, t := range targets {
		e := node.Effect{Own: ownEffectOf(t), Keep: t.Keep, Settings: relayconfig.Remote{
			Name: t.Name, EffectPolicy: t.Policy(), Ordered: t.Ordered,
			Timeout: t.Timeout, Rate: t.Rate, Concurrency: t.Concurrency,
			RetryBudget: t.Retry.Budget, RetryBase: t.Retry.Base, RetryMax: t.Retry.Max,
		}}
		if !t.Effect {
			e.Check = node.ChecksQuickly
		}
		if err := a.addHTTP(&e, t); err != nil {
			return err
		}
		tasks.AddEffect(e, a.network)
	}
	if a.env.Lab.Drive != nil { // a limit would wait on a real timer
		for i := range tasks.Remotes {
			tasks.Remotes[i].Rate = 0
		}
	}
	return nil
}

// addHTTP adds a target's request, and the settings that concern its service.
func (a *Appliance) addHTTP(e *node.Effect, t settings.TargetConfig) (err error) {
	e.Request, err = clientOf(t, a.network)
	if err != nil {
		return err
	}
	if sign, now := e.Request.Sign, a.env.Lab.SignsAt; sign != nil && now != nil {
		e.Request.Sign = func(h http.Header, id string, _ time.Time, body []byte) { sign(h, id, now(), body) }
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

// vendorOfArticles is relayconfig.Remote.Vendor.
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
