package contract

import (
	"fmt"
	"strings"
	"time"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// LongestStep returns the ticket with the longest key that some workflows can make for an effect, or nil if they don't use it.
func LongestStep(effect string, workflows []workflow.Definition) (longest *workflow.Ref) {
	length := 0
	for _, w := range workflows {
		for _, ref := range lastTickets(effect, w) {
			key := runs.LongestStepKey("", ref)
			if len(key) > length {
				length = len(key)
				longest = &ref
			}
		}
	}
	return longest
}

// lastTickets lists the ticket with the highest index for each step and undo that uses an effect.
func lastTickets(effect string, w workflow.Definition) (refs []workflow.Ref) {
	for _, s := range w.Steps {
		item := 0
		if s.Each != "" {
			item = workflow.MaxElements - 1
		}
		if s.Effect == effect {
			refs = append(refs, workflow.Ref{Step: s.Name, Item: item})
		}
		if s.Undo == effect {
			refs = append(refs, workflow.Ref{Step: s.Name, Item: item, Undo: true})
		}
	}
	return refs
}

// longestShopName is the limit of --shop. That name is part of a key, and is kept in the database, which a check does not open.
const longestShopName = 40

// ticket gives the same idempotency key for the same name.
func (c *checker) ticket(name, payload string) outbox.Outgoing {
	work := outbox.Work{AggregateID: c.Aggregate, EffectKey: "comanda-check-" + c.id + "-" + name, Payload: payload}
	o := outbox.Outgoing{Work: work, LedgerType: c.Effect, CreatedAt: time.Now().UnixMilli()}
	if c.Step != nil {
		o.EffectKey = runs.LongestStepKey(work.EffectKey+"-", *c.Step)
		o.Shop = strings.Repeat("x", longestShopName)
	}
	o.Key = c.client.Key(o)
	return o
}

// adviseOnKeyForm names the keys' length after any failure, since a service may reject a long key, fail to store it, or cut it.
func (c *checker) adviseOnKeyForm(r *Report) {
	sentLongKeys := c.Step != nil && !c.HasUUIDKeys && len(c.keys) > 0
	if !sentLongKeys || r.Supported == Yes {
		return
	}
	r.advise(fmt.Sprintf(`The keys had %d characters, as those of step %s can. If the service takes fewer, set key-form = "uuid", `+
		`which has 36, and check again.`, len(c.keys[0]), c.Step.Step))
}
