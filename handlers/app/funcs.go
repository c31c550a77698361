package app

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"comanda/handlers/config"
	"comanda/handlers/settings"
	"comanda/handlers/ticket"
	"comanda/relay"
	"comanda/store"
)

// Func is an effect that is a Go function. Like an effect of the settings it is a real target with workers of its own, so
// a slow one holds up no other. A process that lacks it leaves its tickets waiting.
type Func struct {
	// Type is the type of its tickets, and the name of its target, such as "user.created".
	Type string
	// Do carries out one ticket, with no transaction open. After an error or a crash it is called again with the same
	// ticket, so it hands t.Key to the outside as an idempotency key. An error that wraps ticket.ErrPermanent makes the
	// ticket dead. A panic, or as many failures as RetryBudget, sends it to review.
	// ctx ends after Timeout, or --stop-wait after the appliance is told to stop.
	Do func(ctx context.Context, t ticket.Ticket) error

	// Ordered has the tickets of one aggregate carried out one by one, in the order of their commits. All ordered effects
	// share that order.
	Ordered bool
	// Keep is for how long its done and discarded tickets stay, from 1 ms to 36500 days. 0 means the days of `comanda prune`.
	Keep time.Duration

	Concurrency int           // calls at once in this process; 0 means --workers
	Rate        float64       // calls a second in this process; 0 means no limit
	Timeout     time.Duration // of one call, at most half of --lease; 0 means that half

	RetryBudget int           // failed calls before the ticket goes to review, at most 1000; 0 means --retry-budget
	RetryBase   time.Duration // the longest wait after the first failure, which then doubles; 0 means --retry-base
	RetryMax    time.Duration // the longest wait between two calls, at most 24 h; 0 means --retry-max
}

// checkRetries holds the function's retry settings to the bounds of the flags, which fill in those that it lacks.
func (f Func) checkRetries(flags settings.RetryConfig) error {
	if f.RetryBudget < 0 || f.RetryBudget > 1000 {
		return fmt.Errorf("the effect %s has a RetryBudget of %d: give 1 to 1000, or 0 for --retry-budget", f.Type, f.RetryBudget)
	}
	for _, wait := range []time.Duration{f.RetryBase, f.RetryMax} {
		if wait != 0 && (wait < time.Millisecond || wait > 24*time.Hour) {
			return fmt.Errorf("the effect %s has a RetryBase or RetryMax of %s: give 1ms to 24h, or 0 for the flag's value", f.Type, wait)
		}
	}
	base, most := cmp.Or(f.RetryBase, flags.Base), cmp.Or(f.RetryMax, flags.Max)
	if most != 0 && base > most { // settings that were made in code may leave the flags at 0
		return fmt.Errorf("the effect %s would first wait up to %s, and at most %s: give it a RetryBase that is at most its RetryMax "+
			"(one that is 0 counts as --retry-base or --retry-max)", f.Type, base, most)
	}
	return nil
}

// withFuncs adds a target for each function to those of the settings.
func (e Env) withFuncs(targets []settings.TargetConfig) []settings.TargetConfig {
	targets = slices.Clone(targets)
	for _, f := range e.Funcs {
		targets = append(targets, settings.TargetConfig{Name: f.Type, URL: store.InCode, Effect: true, Ordered: f.Ordered, Keep: f.Keep})
	}
	return targets
}

// funcRemotes checks the functions against each other and the settings, and gives each its client.
func (e Env) funcRemotes(c settings.RelayConfig) (all []relay.Remote, err error) {
	taken := settings.TargetNames(slices.Concat(slices.Collect(maps.Keys(e.Effects)), e.Effects.Targets()), c.Remote.Targets)
	longest := cmp.Or(c.Lease, 2*time.Minute) / 2
	for _, f := range e.Funcs {
		switch err := config.CheckEffectName(f.Type); {
		case err != nil:
			return nil, err
		case slices.Contains(taken, f.Type):
			return nil, fmt.Errorf("there are two effects called %s: remove its function or its table in the settings", f.Type)
		case f.Do == nil:
			return nil, fmt.Errorf("the effect %s has no function Do", f.Type)
		case f.Concurrency < 0 || f.Timeout < 0 || !(f.Rate >= 0):
			return nil, fmt.Errorf("the effect %s has a negative Concurrency, Rate or Timeout", f.Type)
		case f.Keep != 0 && (f.Keep < time.Millisecond || f.Keep > 36500*24*time.Hour):
			return nil, fmt.Errorf("the effect %s has a Keep of %s: give 1ms to 36500 days, or 0 for the days of `comanda prune`", f.Type, f.Keep)
		case f.Timeout > longest:
			return nil, fmt.Errorf("the effect %s may take %s, so --lease must be at least %s", f.Type, f.Timeout, 2*f.Timeout)
		}
		if err := f.checkRetries(c.Remote.Retry); err != nil {
			return nil, err
		}
		taken = append(taken, f.Type)
		all = append(all, relay.Remote{Name: f.Type, Address: store.InCode, Client: caller{f}, Ordered: f.Ordered,
			Timeout: cmp.Or(f.Timeout, longest), Concurrency: cmp.Or(f.Concurrency, c.Workers), Rate: f.Rate, RateSetting: fmt.Sprint("app.Func.Rate = ", f.Rate),
			RetryBudget: f.RetryBudget, RetryBase: f.RetryBase, RetryMax: f.RetryMax})
	}
	return all, nil
}

// Add adds t inside tx, a *sql.Tx or a pgx.Tx on the appliance's database. It is ticket.Outbox.Add, and also refuses a
// type that no effect of this appliance carries out. It may be called before, during and after Run.
func (a *Appliance) Add(ctx context.Context, tx any, t ticket.Ticket) (added bool, err error) {
	if a.effects[t.Type] == nil {
		return false, fmt.Errorf("%w: there is no effect %.50q: add an app.Func, or an [effect.NAME] to the settings", ticket.ErrInvalid, t.Type)
	}
	if err := a.effects.Check(t.Type, cmp.Or(string(t.Payload), "{}")); err != nil {
		return false, fmt.Errorf("%w: this is no payload for %s: %.200s", ticket.ErrInvalid, t.Type, err)
	}
	if err := a.host.Admit(ctx, tx); err != nil {
		return false, err
	}
	return ticket.Outbox{Schema: a.host.Schema}.Add(ctx, tx, t)
}
