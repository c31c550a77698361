package contract

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http/httptrace"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/wake"
)

// request is a ticket that exists only in memory, with its letter.
type request struct {
	ticket outbox.Outgoing
	letter outbox.Request
	err    error // why there is no letter
}

// response is the outcome of a send.
type response struct {
	outbox.Reply
	request request
	took    time.Duration

	// Neither has the request's keys in it.
	id   string // of the effect, or its Location; "" if the response names neither
	body string
}

func (r response) isSuccess() bool {
	return r.Evidence == outbox.Happened || r.Evidence == outbox.Accepted
}

// isTransient reports whether the service has responded, and a relay would retry.
func (r response) isTransient() bool {
	return r.Status != 0 && (r.Evidence == outbox.Unknown || r.Evidence == outbox.NotYet)
}

// isLike reports whether two responses speak of the same effect. Beside an id the body may differ, as a timestamp does.
func (r response) isLike(other response) bool {
	if r.id != "" && other.id != "" {
		return r.id == other.id
	}
	return r.body == other.body
}

// volatileName matches the members in which a correct replay may differ: its time, its request, and the effect's progress. It
// matches the last words of a name, since a second mandate_id or statement is a second effect.
var volatileName = regexp.MustCompile(strings.Join([]string{
	`(^|[_-])(at|ts|time|timestamp|date|updated)([_-](ms|ns|unix|utc))?$`,
	`^(x[_-])?(request|trace)([_-]?id)?$`,
	`^traceparent$`,
	`(^|[_-])(replay|replayed|duplicate|status|state)$`,
}, "|"))

var camelCaseBorder = regexp.MustCompile(`([a-z])([A-Z])`)

func isVolatile(member string) bool {
	return volatileName.MatchString(strings.ToLower(camelCaseBorder.ReplaceAllString(member, "${1}_$2")))
}

// changedMembers names the members that differ between two JSON objects. Other bodies have none.
func changedMembers(first, repeat string) (names []string) {
	var before, after map[string]any
	_ = json.Unmarshal([]byte(first), &before)
	_ = json.Unmarshal([]byte(repeat), &after)
	all := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.Sort(all)
	for _, name := range slices.Compact(all) {
		if !isVolatile(name) && !reflect.DeepEqual(before[name], after[name]) {
			names = append(names, name)
		}
	}
	const mostNamed = 5
	return names[:min(len(names), mostNamed)]
}

func (r response) String() string {
	switch {
	case r.Status == 0:
		return "no response (" + r.Detail + ")"
	case !r.isSuccess():
		return fmt.Sprintf("the outcome %q (%s)", r.Evidence, r.Detail)
	case r.Receipt != "":
		return fmt.Sprintf("%d with the id %q", r.Status, r.Receipt)
	}
	return fmt.Sprint(r.Status)
}

func (c *checker) newRequest(ctx context.Context, name, payload string) request {
	r := request{ticket: c.ticket(name, payload)}
	r.letter, r.err = c.client.Request(ctx, r.ticket)
	r.letter.WantsResult = outbox.IsStepKey(r.ticket.EffectKey)
	r.letter.IsUndo = form.IsUndoKey(r.ticket.EffectKey)
	if r.err == nil && !slices.Contains(c.keys, r.ticket.Key) {
		c.keys = append(c.keys, r.ticket.Key)
	}
	return r
}

func (c *checker) sendOnce(ctx context.Context, r request) response {
	if r.err != nil {
		return response{Reply: outbox.Reply{Evidence: outbox.NotSent, Detail: "the request could not be built: " + translate.Text(r.err)}}
	}
	var seen observed
	began := time.Now()
	reply := c.client.Send(context.WithValue(ctx, observedKey{}, &seen), r.letter)
	reply = reply.For(outbox.StepUse{}) // a check needs a payload that succeeds, also where fail-when would judge it
	withoutKeys := strings.NewReplacer(r.ticket.Key, "KEY", r.ticket.EffectKey, "KEY")
	return response{
		Reply:   reply,
		request: r,
		took:    time.Since(began),
		id:      withoutKeys.Replace(cmp.Or(reply.Receipt, seen.location)),
		body:    withoutKeys.Replace(seen.body.String()),
	}
}

// send retries a transient failure with backoff, as a relay would. A correct service may respond with 409 while it works on
// the same key, so the waits grow with its latency.
func (c *checker) send(ctx context.Context, r request) response {
	const retries = 3
	backoff := max(250*time.Millisecond, c.first.took)
	got := c.sendOnce(ctx, r)
	for range retries {
		if !got.isTransient() {
			break
		}
		if err := wake.Sleep(ctx, max(backoff, got.RetryAfter)); err != nil {
			break
		}
		got = c.sendOnce(ctx, r)
		backoff *= 2
	}
	return got
}

// sendAndHangUp closes the connection when the service should be halfway through the request. A quick service responds first.
func (c *checker) sendAndHangUp(ctx context.Context, r request) response {
	const timeToFlush = 5 * time.Millisecond // net/http reports a request as written before it has left the buffer
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	trace := &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) {
		time.AfterFunc(max(timeToFlush, c.first.took/2), hangUp)
	}}
	return c.sendOnce(httptrace.WithClientTrace(ctx, trace), r)
}
