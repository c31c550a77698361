package app

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/handlers/settings/target"
	"comanda/handlers/ticket"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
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
	// Call takes the place of Do in a function that has a result for the later steps of a workflow. The result is stored as
	// JSON, of at most 64 KiB. When it is called again with a key, it must return the result of its first success.
	Call func(ctx context.Context, t ticket.Ticket) (result any, err error)

	// Delivery is ExactlyOnce unless it is set. With AtLeastOnce, a call in doubt is always repeated under the same key,
	// also after a restore, and no act of a person asks what has happened.
	Delivery outbox.DeliveryMode
	// RemembersRefusals promises that the service behind the function stores a rejection under the idempotency key, so that
	// ticket.ErrPermanent also proves that earlier calls with that key had no effect. It is refused with AtLeastOnce.
	RemembersRefusals bool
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

// The values of Func.Delivery.
const (
	ExactlyOnce = outbox.ExactlyOnce
	AtLeastOnce = outbox.AtLeastOnce
)

// target writes the function's settings as an [effect.NAME] would have them. From here on both take the same path.
func (f Func) target() settings.TargetConfig {
	table := target.Config{
		Delivery:  string(f.Delivery),
		Ordered:   f.Ordered,
		Keep:      durationText(f.Keep),
		RetryBase: durationText(f.RetryBase),
		RetryMax:  durationText(f.RetryMax),

		RemembersRefusals: f.RemembersRefusals,
	}
	if f.RetryBudget != 0 {
		table.RetryBudget = &f.RetryBudget
	}
	return settings.TargetConfig{Name: f.Type, URL: outbox.InCode, Effect: true, Dialect: &target.Dialect{Config: table},
		Timeout: f.Timeout, Rate: f.Rate, Concurrency: f.Concurrency}
}

// call is a node.Func.
func (f Func) call(ctx context.Context, t ticket.Ticket, attempt int) (result any, err error) {
	ctx = ticket.WithAttempt(ctx, attempt)
	if f.Call != nil {
		return f.Call(ctx, t)
	}
	return nil, f.Do(ctx, t)
}

// durationText is a duration as a table has it. 0 is left out there.
func durationText(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

// withFuncs returns the targets of the settings, followed by a checked one for each function.
func (e Env) withFuncs(c settings.RelayConfig) ([]settings.TargetConfig, error) {
	builtIn := slices.Concat(slices.Collect(maps.Keys(e.Effects)), e.Effects.Targets())
	targets := slices.Clone(c.Remote.Targets)
	for _, f := range e.Funcs {
		if err := config.CheckEffectName(f.Type); err != nil {
			return nil, err
		}
		if slices.Contains(settings.TargetNames(builtIn, targets), f.Type) {
			return nil, fmt.Errorf("there are two effects called %s: remove its function or its table in the settings", f.Type)
		}
		if f.Do == nil && f.Call == nil {
			return nil, fmt.Errorf("the effect %s has no function Do", f.Type)
		}
		if f.Do != nil && f.Call != nil {
			return nil, fmt.Errorf("the effect %s has both Do and Call: leave one of them out", f.Type)
		}
		t, err := c.CheckFunc(f.target())
		if err != nil {
			return nil, err
		}
		targets = append(targets, t)
	}
	return targets, nil
}

// Add adds t inside tx, a *sql.Tx or a pgx.Tx on the appliance's database. It is ticket.Outbox.Add, and also refuses a
// type that no effect of this appliance carries out. It may be called before, during and after Run.
func (a *Appliance) Add(ctx context.Context, tx any, t ticket.Ticket) (added bool, err error) {
	if a.effects[t.Type] == nil && !form.GoesToRun(t.Type) {
		return false, fmt.Errorf("%w: there is no effect %.50q: add an app.Func, or an [effect.NAME] to the settings", ticket.ErrInvalid, t.Type)
	}
	if err := a.effects.Check(t.Type, cmp.Or(string(t.Payload), "{}")); err != nil {
		return false, fmt.Errorf("%w: this is no payload for %s: %.200s", ticket.ErrInvalid, t.Type, err)
	}
	return a.node.AddWithin(ctx, tx, t)
}
