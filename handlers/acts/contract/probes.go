package contract

import (
	"context"
	"net/http"
	"sync"
	"time"

	"comanda/store/outbox"
	"comanda/store/wake"
)

// sendFirst does not retry, since nothing is known yet about what a repeat does.
func (c *checker) sendFirst(ctx context.Context) finding {
	c.first = c.sendOnce(ctx, c.newRequest(ctx, "1", c.Payload))
	switch {
	case c.first.Evidence == outbox.Accepted && !c.HasLookup:
		return found(Unknown, "The request got %s and is pending, but no lookup-url can tell its end.", c.first)
	case c.first.isSuccess():
		return found(Yes, "The request got %s.", c.first)
	case c.first.Status == 0, c.first.isTransient():
		return found(Unknown, "The request got %s.", c.first)
	}
	return found(No, "The request got %s.", c.first)
}

func (c *checker) sendUnderNewKey(ctx context.Context) finding {
	got := c.send(ctx, c.newRequest(ctx, "2", c.Payload))
	if got.Status == 0 || got.isTransient() {
		return found(Unknown, "It got %s.", got)
	}
	if !got.isSuccess() {
		return found(Unknown, "It got %s. The check needs a payload that can succeed several times.", got)
	}
	if got.Status >= 400 && c.first.Status < 400 {
		c.isAlreadyDone = true
		return found(No, `It got %s, which answer calls "already done".`, got)
	}
	if got.isLike(c.first) {
		return found(Unknown, "It got the same response as the first key. Let the service respond with a new id for each effect.")
	}
	c.tellsEffectsApart = true
	return found(Yes, "It got another response, %s.", got)
}

func (c *checker) sendAgain(ctx context.Context) finding {
	return c.compare(c.first, c.send(ctx, c.first.request))
}

func (c *checker) sendTwiceAtOnce(ctx context.Context) finding {
	r := c.newRequest(ctx, "3", c.Payload)
	var one, other response
	var sending sync.WaitGroup
	sending.Go(func() { one = c.send(ctx, r) })
	sending.Go(func() { other = c.send(ctx, r) })
	sending.Wait()
	if !one.isSuccess() {
		return c.compare(other, one)
	}
	return c.compare(one, other)
}

func (c *checker) dropConnection(ctx context.Context) finding {
	r := c.newRequest(ctx, "4", c.Payload)
	dropped := c.sendAndHangUp(ctx, r)
	if dropped.isSuccess() {
		f := c.compare(dropped, c.send(ctx, r))
		return found(f.answer, "The service was too quick to interrupt, so only its response was dropped. %s", f.saw)
	}
	_ = wake.Sleep(ctx, c.first.took) // for the service to finish; if the time is over, the retry says so
	retry := c.send(ctx, r)
	isStillLocked := retry.Status == http.StatusConflict
	if isStillLocked {
		return found(Unknown, "Every retry got %s. Unless that lock expires, such a ticket ends in review.", retry)
	}
	f := c.compare(retry, c.send(ctx, r))
	return found(f.answer, "The connection was dropped before the response, and two retries followed. %s", f.saw)
}

// compare judges two responses to one key, and notes whether the service marks its replays.
func (c *checker) compare(first, repeat response) finding {
	if first.Replayed || repeat.Replayed { // of two requests at once, either may be the replay
		c.marksReplays = true
	}
	changed := changedMembers(first.body, repeat.body)
	switch {
	case !first.isSuccess():
		return found(Unknown, "The key got %s.", first)
	case repeat.Status == 0, repeat.isTransient():
		return found(Unknown, "The repeat got %s.", repeat)
	case !repeat.isSuccess():
		return found(No, "The key got %s, and then %s. After a lost response comanda would not learn of the success.", first, repeat)
	case repeat.isLike(first) && len(changed) > 0:
		return found(Unknown, "Both got %s, but they differ in %q. Replay the first response as it was.", first, changed)
	case repeat.isLike(first) && c.tellsEffectsApart:
		return found(Yes, "Both got %s.", first)
	case repeat.isLike(first):
		return found(Unknown, "Both got %s, which shows nothing unless a new key gets another response.", first)
	case first.id != "" && repeat.id != "":
		return found(No, "One key made two effects, by their ids or locations: %s, and %s.", first, repeat)
	}
	return found(Unknown, "The two responses differ, and without an id in each that may be a second effect or only a timestamp.")
}

// sendRejected can't rely on a repeat, since a service that stores nothing rejects that too. So it sends the good payload under
// the rejected one's key.
func (c *checker) sendRejected(ctx context.Context) finding {
	if c.Rejected == "" {
		return found(NotTried, "Give --rejected-payload a payload that the service rejects.")
	}
	r := c.newRequest(ctx, "5", c.Rejected)
	rejection := c.send(ctx, r)
	if rejection.Evidence != outbox.Rejected {
		return found(Unknown, "The payload got %s, which is no rejection.", rejection)
	}
	repeat := c.send(ctx, r)
	if repeat.isSuccess() {
		return found(No, "The request was rejected, and its repeat got %s.", repeat)
	}
	if repeat.Evidence != outbox.Rejected {
		return found(Unknown, "The request was rejected, and its repeat got %s.", repeat)
	}
	if repeat.Replayed {
		c.marksReplays = true
		return found(Yes, "The repeat got the rejection, marked as replayed.")
	}
	good := c.sendOnce(ctx, c.newRequest(ctx, "5", c.Payload))
	if good.isSuccess() {
		return found(No, "The good payload under the same key got %s, so the service replays only successes.", good)
	}
	if good.Status == rejection.Status && good.body == rejection.body && c.tellsEffectsApart {
		return found(Yes, "The good payload under the same key got the same rejection.")
	}
	// The IETF's draft for Idempotency-Key has this status for a known key with another payload.
	refusesReusedKey := good.Status == http.StatusUnprocessableEntity && repeat.Status == rejection.Status
	if refusesReusedKey && c.tellsEffectsApart {
		return found(Yes, "The good payload under the same key got 422, so the service has kept the rejected request's key.")
	}
	return found(Unknown, "The good payload under the same key got %s. Mark stored responses with Idempotent-Replayed: true.", good)
}

func (c *checker) lookUp(ctx context.Context) finding {
	if !c.HasLookup {
		return found(NotTried, "The effect has no lookup-url.")
	}
	endOfGrace := time.Now().Add(c.LookupGrace)
	unused := c.client.Lookup(ctx, c.ticket("unused", c.Payload))
	if unused.Lookup == outbox.CouldNotAsk {
		return found(Unknown, "The lookup failed (%s).", unused.Detail)
	}
	if unused.Lookup != outbox.Absent {
		return found(No, "A key that was never sent is %q, where it must be absent (%s).", unused.Lookup, unused.Detail)
	}
	// The key has no receipt here, since a relay looks up the sends whose responses it has lost.
	used := c.client.Lookup(ctx, c.first.request.ticket)
	for c.lagsBehind(used) && time.Now().Before(endOfGrace) {
		if err := wake.Sleep(ctx, time.Second); err != nil {
			return found(Unknown, "The first key was still %q when the time was over. lookup-grace allows %s.", used.Lookup, c.LookupGrace)
		}
		used = c.client.Lookup(ctx, c.first.request.ticket)
	}
	haveIDs := used.Receipt != "" && c.first.Receipt != ""
	if haveIDs && used.Receipt != c.first.Receipt && used.Lookup == outbox.Found {
		return found(Unknown, "The first key got the id %q, but its lookup gives %q.", c.first.Receipt, used.Receipt)
	}
	switch used.Lookup {
	case outbox.FoundPending:
		if c.lagsBehind(used) {
			return found(Unknown, "The first key has succeeded, but its lookup stays pending. After a lost response its ticket would not end.")
		}
		return found(Yes, "The first key is pending, so its end was not seen. A key that was never sent is absent.")
	case outbox.Found:
		return found(Yes, "The first key is found, and a key that was never sent is absent.")
	case outbox.CouldNotAsk:
		return found(Unknown, "The lookup of the first key failed (%s).", used.Detail)
	}
	return found(No, "The first key has succeeded, but the lookup says %q (%s).", used.Lookup, used.Detail)
}

// lagsBehind reports whether a lookup of the first key knows less than its response has said.
func (c *checker) lagsBehind(f outbox.Finding) bool {
	isStillPending := f.Lookup == outbox.FoundPending && c.first.Evidence == outbox.Happened
	return f.Lookup == outbox.Absent || isStillPending
}
