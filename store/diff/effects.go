package diff

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"

	"comanda/schema/jq"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// The settings of an effect apply to all tickets from the next start. The database has a digest of each of their keys, so the
// report can name those that change without knowing any value.

// DeployedEffect is one of the settings.
type DeployedEffect struct {
	Digests        outbox.KeyDigests
	HasExpressions bool // which may fail on a payload
	// Request builds a ticket's body and headers. It is nil if that needs an answer from the service.
	Request func(outbox.Outgoing) (outbox.Request, error)
}

// Effect is what a deploy changes in one effect.
type Effect struct {
	Name    string   `json:"name"`
	Removed bool     `json:"removed,omitempty"`
	Keys    []string `json:"keys,omitempty"`
	// Replay compares the bodies of its newest requests. Its runs are tickets.
	Replay Replay `json:"replay"`
}

// compareEffects sets d.changedEffects, and adds the removed ones to d.dropped.
func (d *deploy) compareEffects(ctx context.Context) (all []Effect, err error) {
	if d.IsLibrary {
		return nil, nil
	}
	var stored map[string]outbox.KeyDigests
	err = d.db.View(ctx, func(tx *outbox.Tx) (err error) {
		stored, err = outbox.ReadKeyDigests(tx)
		return err
	})
	if err != nil {
		return nil, err
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(stored)), maps.Keys(d.Effects))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		e := Effect{Name: name, Replay: Replay{Findings: []Finding{}}}
		deployed, isInSettings := d.Effects[name]
		_, isWorkflow := d.deployed[name]
		isUnknown := stored[name] == nil // it is new, or only an earlier release has started with it
		switch {
		case isUnknown:
		case isInSettings:
			e.Keys = stored[name].Changed(deployed.Digests)
		case !isWorkflow && !slices.Contains(d.Tasks, name):
			e.Removed, d.dropped = true, append(d.dropped, name)
		}
		if isUnknown || len(e.Keys) > 0 {
			d.changedEffects = append(d.changedEffects, name)
			if err := d.compareRequests(ctx, &e); err != nil {
				return nil, err
			}
		}
		if len(e.Keys)+len(e.Replay.Findings) > 0 || e.Removed {
			all = append(all, e)
		}
	}
	return all, nil
}

func (d *deploy) compareRequests(ctx context.Context, e *Effect) error {
	if d.Effects[e.Name].Request == nil {
		return nil
	}
	var ids []int64
	err := d.db.View(ctx, func(tx *outbox.Tx) (err error) {
		ids, err = outbox.NewestRequests(tx, e.Name, d.Runs)
		return err
	})
	if err != nil {
		return err
	}
	for _, id := range ids {
		var sent outbox.SentRequest
		var isOutdated bool
		err := d.db.View(ctx, func(tx *outbox.Tx) (err error) {
			sent, err = outbox.ReadSentRequest(tx, id, e.Name)
			if err == nil && form.IsUndoKey(sent.Ticket.EffectKey) {
				sent.Ticket.StepOrderID, err = runs.In(tx).StepOrderID(id)
			}
			if err == nil {
				isOutdated, err = d.hasOutdatedPayload(tx, id)
			}
			return err
		})
		if err != nil {
			return err
		}
		if sent.IsStored {
			d.compareRequest(e, id, sent, isOutdated)
		}
	}
	e.Replay.sort(workflow.Definition{})
	return nil
}

func (d *deploy) compareRequest(e *Effect, id int64, sent outbox.SentRequest, isOutdated bool) {
	built, err := d.Effects[e.Name].Request(sent.Ticket)
	if err != nil {
		if isOutdated { // the effect need not take that payload any more
			return
		}
	}
	e.Replay.Runs++
	c := comparison{Replay: &e.Replay, id: id, hide: sent.Ticket.Hide, mask: func(text string) string { return text }, isPrivate: sent.IsPrivate}
	part := workflow.Part{Key: "body"}
	switch {
	case err != nil:
		c.noteError(part, Error, err.Error())
	case !bytes.Equal(sent.Body, built.Body):
		c.compareMembers(part, "", bodyOf(sent.Request), bodyOf(built))
	}
}

// hasOutdatedPayload reports whether a ticket is a step that would get another payload now. The replay of its workflow checks that one.
func (d *deploy) hasOutdatedPayload(tx *outbox.Tx, ticket int64) (bool, error) {
	run, err := runs.In(tx).RunOfTicket(ticket)
	if errors.Is(err, outbox.ErrNotFound) {
		return false, nil
	}
	w := d.describe(run.Workflow)
	return run.OldDefinition || w.Removed || w.hasChanged() || d.hasChangedParent(run.Workflow), err
}

// checkPayload also has an effect build its request.
func (d *deploy) checkPayload(effect, payload string) error {
	if d.CheckPayload != nil {
		if err := d.CheckPayload(effect, payload); err != nil {
			return err
		}
	}
	deployed := d.Effects[effect]
	if !deployed.HasExpressions || deployed.Request == nil {
		return nil
	}
	build := func(key string) error {
		_, err := deployed.Request(outbox.Outgoing{Work: outbox.Work{AggregateID: "diff", Payload: payload, EffectKey: key}, LedgerType: effect, Key: "diff"})
		return err
	}
	step := form.StepKeyPrefix("diff") + "step:0"
	if err := build(step); err != nil && build(step+":undo") != nil { // its expressions may ask which it is
		return err
	}
	return nil
}

// checkPayloadAsBefore can tell only for an effect of the settings that stays as it is.
func (d *deploy) checkPayloadAsBefore(effect, payload string) error {
	if _, isInSettings := d.Effects[effect]; !isInSettings || slices.Contains(d.changedEffects, effect) {
		return nil
	}
	return d.checkPayload(effect, payload)
}

// bodyOf is a form's fields, or the JSON. It is null without a body.
func bodyOf(r outbox.Request) any {
	if r.Header["Content-Type"] != "application/x-www-form-urlencoded" {
		value, _ := jq.Decode(r.Body)
		return value
	}
	fields, _ := url.ParseQuery(string(r.Body)) // comanda has written it
	object := map[string]any{}
	for name := range fields {
		object[name] = fields.Get(name)
	}
	return object
}
