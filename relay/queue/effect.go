package queue

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"math"
	"reflect"
	"time"

	"comanda/effects"
	"comanda/relay/config"
	"comanda/relay/node"
	"comanda/schema/effect"
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/enqueue"
	"comanda/store/outbox"
)

// Effect is one kind of work with a payload of type P. It has workers, a rate limit and a circuit breaker of its own, so a slow
// effect holds up no other. It keeps no state, so it may be a package variable and serve several queues.
type Effect[P any] struct {
	name    string
	options EffectOptions
	result  reflect.Type // nil for an HTTP effect

	// One of these is set.
	call     node.Func
	inTx     txFunc
	endpoint *Endpoint

	function *function // nil unless it is a step's of a Flow
}

// EffectOptions tune an [Effect]. A nil pointer and the zero value of each field give the defaults.
type EffectOptions struct {
	// AtLeastOnce repeats a call with an unknown outcome in every case, also after a restore. Use it where a duplicate does no
	// harm, as for a mail. By default an operator is asked after a restore, and for a request that no [Endpoint.KeyTTL] covers.
	AtLeastOnce bool

	// RemembersRejections promises that the service stores a rejection under the idempotency key. A rejection then also proves
	// that earlier calls had no effect, so a run rolls back without an operator even after a crash. It excludes AtLeastOnce.
	RemembersRejections bool

	// Ordered carries out the tickets of one [Ticket.AggregateID] one by one, in the order of their commits. All ordered effects
	// share that order. An ordered effect can't be a step.
	Ordered bool

	// Concurrency is the number of calls at once in each process, up to 256. The default is 4. An HTTP effect has 64 with an
	// [Endpoint.KeyTTL], and otherwise 16 with an [Endpoint.LookupURL] or AtLeastOnce. The transactional effects on
	// [Config.AppDB] share up to 16 connections, and half of a bounded pool. One with a Concurrency of its own is outside that limit.
	Concurrency int

	// Rate is the number of calls a second in each process. The default is no limit.
	Rate float64

	// Timeout ends the context of a call. It is at most half of [Config.Lease], which is also the default. A function that ignores
	// its context keeps its ticket and its worker until it returns, and [Queue.Health] reports it.
	Timeout time.Duration

	// RetryBudget is the number of failed calls after which the ticket waits for an operator, up to 1,000. The default is 12.
	RetryBudget int

	// RetryBase and RetryMax shape the exponential backoff, which has full jitter. The first wait is at most RetryBase, and none
	// is longer than RetryMax. The defaults are 5 seconds and 6 hours.
	RetryBase, RetryMax time.Duration

	// Retention replaces [Config.Retention] for this effect's tickets. The steps of a run are kept for as long as the run.
	Retention time.Duration

	// Isolation is the level of a [NewTxEffect]'s transaction on PostgreSQL. The default is [sql.LevelSerializable]. The weaker
	// [sql.LevelRepeatableRead] and [sql.LevelReadCommitted] have fewer conflicts, and need a function that locks what it reads.
	Isolation sql.IsolationLevel
}

// NewEffect returns an effect that calls a function, with no transaction open. [Task] has the rules for name.
//
// The function may be called again for a ticket after it has done its work, however much later, so it must be idempotent. If its
// service forgets keys, look the work up first, or use [NewHTTPEffect], which minds that. Its error decides what follows:
//
//   - nil: the ticket is done.
//   - [ErrPermanent]: it is rejected, and not retried.
//   - [ErrUnavailable] or [Later]: it is retried without using its retry budget.
//   - Any other: its outcome is unknown. It is retried with backoff, and waits for an operator once its budget is spent.
//
// After a panic the ticket waits for an operator. For a function that writes the program's own tables, use [NewTxEffect].
func NewEffect[P any](name string, do func(context.Context, Ticket[P]) error, options *EffectOptions) *Effect[P] {
	if do == nil {
		return newEffect[P](name, options)
	}
	withoutResult := func(ctx context.Context, t Ticket[P]) (any, error) { return nil, do(ctx, t) }
	return NewEffectWithResult(name, withoutResult, options)
}

// NewEffectWithResult is [NewEffect] for a step whose result is needed by later steps, by its undo or by the run's output.
//
// The result is stored as JSON of at most 64 KiB, and only for a step. When the function is called again with a key, it must
// return the result of its first success.
func NewEffectWithResult[P, R any](name string, do func(context.Context, Ticket[P]) (R, error), options *EffectOptions) *Effect[P] {
	e := newEffect[P](name, options)
	if do == nil {
		return e
	}
	e.result = reflect.TypeFor[R]()
	e.call = func(ctx context.Context, t enqueue.Ticket, attempt int) (any, error) {
		ticket, err := typedTicket[P](t, attempt)
		if err != nil {
			return nil, err
		}
		result, err := do(ctx, ticket)
		return &result, err
	}
	return e
}

// typedTicket fails if the type has changed since an earlier attempt, whose outcome stays unknown.
func typedTicket[P any](t enqueue.Ticket, attempt int) (Ticket[P], error) {
	payload, err := decode[P](t.Payload)
	return Ticket[P]{Key: t.Key, Payload: payload, AggregateID: t.AggregateID, Attempt: attempt}, err
}

func newEffect[P any](name string, options *EffectOptions) *Effect[P] {
	e := &Effect[P]{name: name}
	if options != nil {
		e.options = *options
	}
	return e
}

// Add adds a ticket inside tx, and the relay carries it out once tx has committed. With a nil tx, Add commits it by itself.
//
// A function must get the numbers that were added, so Add refuses one that the payload's type would round, such as a 19-digit id
// in a map[string]any.
//
// added is false if the same ticket was added before, which is no error. After [ErrInvalid] or [ErrKeyTaken] the transaction is
// as it was. After any other error, roll it back and try again with the same key.
func (e *Effect[P]) Add(ctx context.Context, q *Queue, tx Tx, t Ticket[P]) (added bool, err error) {
	return addTyped(ctx, q, tx, e.name, addRules{needsAggregate: e.options.Ordered, keepsNumbers: e.endpoint == nil}, t)
}

func (*Effect[P]) isWorkflow() bool { return false }

func (e *Effect[P]) resultType() reflect.Type { return e.result }

func (*Effect[P]) payloadType() reflect.Type { return reflect.TypeFor[P]() }

// checkPayload lets a fraction be rounded, since a sender may print more digits than it means. A whole number may be an id.
func (e *Effect[P]) checkPayload(text string) error {
	if e.function != nil {
		if _, err := e.function.decodePayload([]byte(text)); err != nil {
			return workflow.MismatchError{Cause: err}
		}
		return nil
	}
	payload, err := decode[P]([]byte(text))
	if err != nil {
		return err
	}
	if e.endpoint != nil { // its service gets the text
		return nil
	}
	return checkNumbers([]byte(text), &payload, isWholeAndRounded)
}

func (e *Effect[P]) register(r *registry) string {
	if !r.reserve(e.name, e) {
		return e.name
	}
	described := node.Effect{Settings: r.remoteOf(e.name, e.options), Func: e.call, Check: payloadCheckOf(e.payloadType())}
	described.Own = typedEffect{effects.Configured{Name: e.name, About: "calls a Go function", Host: "this program", Verbatim: true}, e}
	if e.function != nil {
		described.Check, described.Settings.ReadOnly = e.function.payloadCheck(), e.function.isReadOnly
	}
	described.Keep = r.retention("effect "+e.name+": Retention", e.options.Retention)
	level := r.isolationOf(e.name, e.options.Isolation, e.inTx != nil)
	switch {
	case e.endpoint != nil:
		r.addEndpoint(&described, *e.endpoint)
		described.Own = typedEffect{effects.Configured{Name: e.name, Host: e.endpoint.host(), Verbatim: true}, e}
		usual := effect.DefaultConcurrency(described.Settings.KeyTTL, e.options.AtLeastOnce, e.endpoint.LookupURL != "")
		described.Settings.Concurrency = cmp.Or(e.options.Concurrency, usual)
	case e.inTx != nil:
		options := txOptions{level: level, timeout: described.Settings.Timeout}
		if r.config.AppDB != nil && e.options.Concurrency == 0 {
			options.turns = newTurns(max(described.Settings.Concurrency, connectionsFor(r.config.AppDB)))
			r.transactions.shared[e.name] = options.turns
		}
		call := r.transactions.wrap(r.rowCheck.guard(e.inTx), options)
		described.Func = orInTransition(e.inTx, r.rowCheck.watch(e.name, call))
		described.Settings.OwnFile = func() *db.Pool { return r.transactions.ownFile.pool }
		described.Lookup = r.transactions.lookup
		described.RejectionSpendsKey = true
	case e.call == nil:
		r.refuse("effect %s: its function is nil", e.name)
	}
	r.assembled.AddEffect(described, r.network)
	return e.name
}

// typedEffect has the relay refuse a payload before any attempt is recorded, so that its ticket is not in doubt.
type typedEffect struct {
	effects.Configured
	task Task
}

// Check implements config.Checker.
func (e typedEffect) Check(payload string) error {
	if err := e.Configured.Check(payload); err != nil {
		return err
	}
	if err := e.task.checkPayload(payload); err != nil {
		return fmt.Errorf("%w; its function or service was not called, so fix the type or the sender", err)
	}
	return nil
}

// remoteOf checks the options, and fills in their defaults.
func (r *registry) remoteOf(name string, o EffectOptions) config.Remote {
	retryMax := cmp.Or(o.RetryMax, max(6*time.Hour, o.RetryBase))
	remote := config.Remote{
		Name:        name,
		Ordered:     o.Ordered,
		Concurrency: cmp.Or(o.Concurrency, 4),
		Rate:        o.Rate,
		RateSetting: fmt.Sprint("queue.EffectOptions.Rate = ", o.Rate),
		Timeout:     cmp.Or(o.Timeout, r.config.Lease/2),
		RetryBudget: cmp.Or(o.RetryBudget, 12),
		RetryBase:   cmp.Or(o.RetryBase, min(5*time.Second, retryMax)),
		RetryMax:    retryMax,
		IsTyped:     true,
	}
	remote.RemembersRefusals = o.RemembersRejections
	remote.NeedsExactlyOnce = o.RemembersRejections
	if o.AtLeastOnce {
		remote.Delivery = outbox.AtLeastOnce
	}

	of := "effect " + name + ": "
	checkRange(r, of+"Concurrency", remote.Concurrency, 1, effect.MaxConcurrency)
	checkRange(r, of+"Rate", remote.Rate, 0, math.Inf(1))
	checkRange(r, of+"Timeout, which Config.Lease bounds,", remote.Timeout, effect.MinTimeout, r.config.Lease/2)
	checkRange(r, of+"RetryBudget", remote.RetryBudget, 1, effect.MaxRetryBudget)
	checkRange(r, of+"RetryBase", remote.RetryBase, effect.MinBackoff, effect.MaxBackoff)
	checkRange(r, of+"RetryMax", remote.RetryMax, remote.RetryBase, effect.MaxBackoff)
	if o.AtLeastOnce && o.RemembersRejections {
		r.refuse("%sAtLeastOnce excludes RemembersRejections, which NewTxEffect implies: leave one of them out", of)
	}
	return remote
}
