// Package contract tests whether a service keeps the promises that an effect's settings make for it. It sends real requests
// with the relay's own client, and touches no database.
//
// It sees only responses. Equal responses to one key count as deduplication only if a new key, sent between the two, got a
// different one. That rules out a constant response and a clock. An echo of the key is removed before the comparison. A service
// that derives its ids from the key and still does the work twice can't be told from a correct one, so the report lists the
// keys for a look at the service's own records.
package contract

import (
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"time"

	"comanda/schema/workflow"
	"comanda/store/outbox"
)

// Client makes an effect's requests. Its transport must be wrapped by [Observe].
type Client interface {
	Request(context.Context, outbox.Outgoing) (outbox.Request, error)
	Key(outbox.Outgoing) string
	Send(context.Context, outbox.Request) outbox.Reply
	Lookup(context.Context, outbox.Outgoing) outbox.Finding
}

// Options say what to send, and what the settings promise.
type Options struct {
	Effect    string
	Aggregate string
	Payload   string // one that the service accepts
	Rejected  string // one that it rejects, or ""

	// Step is the ticket of a workflow that has the longest key, from [LongestStep]. It is nil if no step uses the effect.
	Step *workflow.Ref
	// HasUUIDKeys says that the keys have one length on the wire.
	HasUUIDKeys bool

	IsAtLeastOnce    bool
	Deduplicates     bool
	StoresRejections bool
	HasLookup        bool
	LookupGrace      time.Duration
}

// Keys is how many idempotency keys a check sends at most. A correct service has one effect for each.
func (o Options) Keys() int {
	if o.Rejected != "" {
		return 5
	}
	return 4
}

// checker is one check of one service.
type checker struct {
	Options
	client Client
	id     string   // makes its keys differ from those of every other check
	keys   []string // that were sent

	first response
	// tellsEffectsApart says that a new key got another response than the first, so equal responses mean something.
	tellsEffectsApart bool
	isAlreadyDone     bool // a new key was told so, as by the 404 to a second DELETE
	marksReplays      bool // a repeat's response has had a header such as Idempotent-Replayed
}

// keyProbes show together that a service deduplicates by idempotency key.
var keyProbes = []string{"new_key", "repeat", "concurrent", "dropped"}

// Check runs the probes until ctx ends. A probe that is cut off has the answer Unknown.
func Check(ctx context.Context, client Client, o Options) Report {
	c := &checker{Options: o, client: client, id: strings.ToLower(rand.Text()[:12])}
	probes := []struct {
		name     string
		question string
		isNeeded bool
		run      func(context.Context) finding
	}{
		{"first", "It accepts the payload", true, c.sendFirst},
		{"lookup", "The lookup tells used keys from new ones", o.HasLookup, c.lookUp}, // at once, to test its grace
		{"new_key", "A new key is a new effect", o.Deduplicates, c.sendUnderNewKey},
		{"repeat", "A repeat gets the first response", o.Deduplicates, c.sendAgain},
		{"concurrent", "Two requests at once are one effect", o.Deduplicates, c.sendTwiceAtOnce},
		{"dropped", "A retry after a dropped connection works", o.Deduplicates, c.dropConnection},
		{"rejection", "It stores a rejection under its key", o.StoresRejections, c.sendRejected},
	}
	r := Report{Effect: o.Effect, Unseen: unseen}
	for i, p := range probes {
		var f finding
		switch {
		case i > 0 && !c.first.isSuccess():
			f = found(NotTried, "The first request did not succeed.")
		case ctx.Err() != nil:
			f = found(NotTried, "The check was interrupted, or its time was over.")
		case c.isAlreadyDone && slices.Contains(keyProbes, p.name):
			f = found(NotTried, "The work is already done.")
		default:
			f = p.run(ctx)
		}
		needsNoKeys := c.isAlreadyDone && slices.Contains(keyProbes, p.name)
		isNeeded := p.isNeeded && !needsNoKeys
		r.Probes = append(r.Probes, Probe{Name: p.name, Question: p.question, IsNeeded: isNeeded, Answer: f.answer, Saw: f.saw})
	}
	r.Keys = append([]string{}, c.keys...)
	r.conclude(c)
	c.adviseOnKeyForm(&r)
	return r
}
