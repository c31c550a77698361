package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"comanda/schema/effect"
	"comanda/schema/translate"
	"comanda/schema/workflow"
	"comanda/store/enqueue"
	"comanda/store/outbox"
)

// Func is an effect's Go function. attempt is as in outbox.Request.
type Func func(ctx context.Context, t enqueue.Ticket, attempt int) (result any, err error)

type retiredKeysKey struct{}

// RetiredKeys tells a Func how often an operator has retried its ticket after a rejection. It is 0 without Effect.RejectionSpendsKey.
func RetiredKeys(ctx context.Context) int {
	n, _ := ctx.Value(retiredKeysKey{}).(int)
	return n
}

type resultLimitKey struct{}

// CheckResult tells a transactional Func whether its run could keep a result, while the call can still be rolled back.
func CheckResult(ctx context.Context, result json.RawMessage) error {
	maxBytes, isKept := ctx.Value(resultLimitKey{}).(int)
	if !isKept {
		return nil
	}
	reply := replyWith(result, maxBytes)
	if reply.ResultIsLost {
		return errors.New(reply.Detail)
	}
	return nil
}

func resultLimit(isTrimmed bool) int {
	if isTrimmed {
		return workflow.MaxResponse
	}
	return workflow.MaxResult
}

// caller is the config.Client of a Func. Its request is the ticket itself.
type caller struct {
	name   string
	call   Func
	lookup Func // nil unless call is transactional

	rejectionSpendsKey bool
}

func (caller) Key(o outbox.Outgoing) string { return o.EffectKey }

func (caller) Request(_ context.Context, o outbox.Outgoing) (outbox.Request, error) {
	request := outbox.Request{Key: o.EffectKey, Body: []byte(o.Payload)}
	if o.Retired > 0 {
		request.Header = map[string]string{"retired": strconv.Itoa(o.Retired)}
	}
	return request, nil
}

func (c caller) Lookup(ctx context.Context, o outbox.Outgoing) outbox.Finding {
	if c.lookup == nil {
		return outbox.Finding{Lookup: outbox.Unclear, Detail: "a function can't be asked"}
	}
	t := enqueue.Ticket{Type: c.name, Key: o.EffectKey, AggregateID: o.AggregateID, Payload: []byte(o.Payload)}
	result, err := c.lookup(context.WithValue(ctx, retiredKeysKey{}, o.Retired), t, 0)
	if err == nil {
		if !outbox.IsStepKey(t.Key) {
			return outbox.Finding{Lookup: outbox.Found}
		}
		reply := replyWith(result, resultLimit(o.TrimsResult))
		return outbox.Finding{Lookup: outbox.Found, Result: reply.Result, Detail: reply.Detail}
	}
	reply := replyOf(err)
	switch reply.Evidence {
	case outbox.NotSent:
		return outbox.Finding{Lookup: outbox.Absent, Detail: reply.Detail}
	case outbox.Rejected:
		return outbox.Finding{Lookup: outbox.FoundFailed, Detail: reply.Detail}
	case outbox.Doubtful:
		return outbox.Finding{Lookup: outbox.Unclear, Detail: reply.Detail}
	}
	return outbox.Finding{Lookup: outbox.CouldNotAsk, Detail: reply.Detail, Unreachable: true}
}

func (c caller) Send(ctx context.Context, l outbox.Request) outbox.Reply {
	t := enqueue.Ticket{Type: c.name, Key: l.Key, AggregateID: l.AggregateID, Payload: l.Body, Traceparent: l.Traceparent}
	if c.rejectionSpendsKey {
		retired, _ := strconv.Atoi(l.Header["retired"]) // it is absent for 0
		ctx = context.WithValue(ctx, retiredKeysKey{}, retired)
	}
	if c.lookup != nil && l.WantsResult && !l.IsUndo { // nothing reads the result of an undo
		ctx = context.WithValue(ctx, resultLimitKey{}, resultLimit(l.TrimsResult))
	}
	result, err := c.call(ctx, t, l.Attempt)
	if err != nil {
		reply := replyOf(err)
		reply.Final = c.rejectionSpendsKey && reply.Evidence == outbox.Rejected
		return reply
	}
	if !l.WantsResult {
		return outbox.Reply{Evidence: outbox.Happened}
	}
	return replyWith(result, resultLimit(l.TrimsResult))
}

// replyWith is the reply of a success. A result that can't be stored is missing, since the effect has happened all the same.
func replyWith(result any, maxBytes int) outbox.Reply {
	lost := outbox.Reply{Evidence: outbox.Happened, ResultIsLost: true}
	text, err := json.Marshal(result)
	if err != nil {
		lost.Detail = storable(fmt.Sprintf("its result can't be written as JSON: %.200s", err))
		return lost
	}
	if len(text) > maxBytes || !utf8.Valid(text) {
		lost.Detail = fmt.Sprintf("its result must be JSON in UTF-8, of at most %d KiB", maxBytes>>10)
		return lost
	}
	return outbox.Reply{Evidence: outbox.Happened, Result: string(text)}
}

// replyOf is the meaning of a function's error.
func replyOf(err error) outbox.Reply {
	reply := outbox.Reply{Evidence: outbox.Unknown, Detail: storable(fmt.Sprintf("%.500s", translate.Text(err)))}
	var later *effect.LaterError
	switch {
	case errors.Is(err, effect.ErrPermanent):
		reply.Evidence = outbox.Rejected
	case errors.As(err, &later):
		reply.Evidence = outbox.NotYet
		reply.Later = min(later.Wait, outbox.LongestWait) // a later due time is taken for the work of a wrong clock
		if later.Wait <= 0 {
			reply.Later = time.Second
		}
	case errors.Is(err, effect.ErrUnavailable): // it may wrap a timeout, so the outcome stays unknown
		reply.Unreachable = true
		reply.ServiceDown = true
	}
	var proof evidenceError
	if reply.Evidence == outbox.Unknown && errors.As(err, &proof) {
		reply.Evidence = proof.Evidence()
		reply.RolledBack = reply.Evidence == outbox.NotSent
	}
	return reply
}

// evidenceError is that of a transaction, which knows more than that its outcome is unknown.
type evidenceError interface{ Evidence() outbox.Evidence }

// storable makes one line of valid UTF-8, which both databases take.
func storable(text string) string {
	return strings.Map(func(r rune) rune { return max(r, ' ') }, text)
}
