package workflow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"comanda/schema/jq"
)

// The functions of this file evaluate a step's expressions. Each returns a Wait if the run can't go on.

// maxStepBytes bounds the payloads of one step together, since they are written in one transaction.
const maxStepBytes = 16 << 20

func (p *planner) evaluate(ctx context.Context, s *step, e *expression, maxBytes int) (any, *Wait) {
	scope, wait := p.scope(s, e)
	if wait != nil {
		return nil, wait
	}
	value, err := p.value(ctx, e, p.run.Key, scope, maxBytes)
	if err != nil {
		return nil, e.waitFor(Ref{Step: s.Name}, err)
	}
	return value, nil
}

func (p *planner) isWanted(ctx context.Context, s *step) (bool, *Wait) {
	if s.when == nil {
		return true, nil
	}
	value, wait := p.evaluate(ctx, s, s.when, maxStepBytes)
	return value != nil && value != false, wait
}

// elements returns one null for a step without Each.
func (p *planner) elements(ctx context.Context, s *step) ([]any, *Wait) {
	if s.each == nil {
		return []any{nil}, nil
	}
	value, wait := p.evaluate(ctx, s, s.each, maxStepBytes)
	if wait != nil {
		return nil, wait
	}
	elements, isArray := value.([]any)
	switch {
	case !isArray:
		return nil, s.each.waitFor(Ref{Step: s.Name}, fmt.Errorf("it must give an array, and gives %s", kindOf(value)))
	case len(elements) > MaxElements:
		return nil, s.each.waitFor(Ref{Step: s.Name}, fmt.Errorf("it gives %d elements, and the limit is %d", len(elements), MaxElements))
	}
	return elements, nil
}

func (p *planner) payloads(ctx context.Context, s *step, elements []any) ([]string, *Wait) {
	if s.payload == nil { // the input goes on byte for byte
		return []string{p.run.Input}, nil
	}
	scope, wait := p.scope(s, s.payload)
	if wait != nil {
		return nil, wait
	}
	var payloads []string
	room := maxStepBytes
	for i, element := range elements {
		if s.each != nil {
			scope["item"] = element
		}
		payload, err := p.payload(ctx, s.payload, p.run.Key, scope, &room)
		if err != nil {
			return nil, s.payload.waitFor(Ref{Step: s.Name, Item: i}, err)
		}
		payloads = append(payloads, payload)
	}
	return payloads, nil
}

// notBefore returns the zero time for a step without NotBefore, and in a run that stops, which sends no step.
func (p *planner) notBefore(ctx context.Context, s *step) (time.Time, *Wait) {
	if s.notBefore == nil || p.isStopping {
		return time.Time{}, nil
	}
	value, wait := p.evaluate(ctx, s, s.notBefore, MaxPayload)
	if wait != nil {
		return time.Time{}, wait
	}
	noTime := s.notBefore.waitFor(Ref{Step: s.Name}, fmt.Errorf(`it must give a time such as "2030-01-31T09:00:00-06:00", and gives %.50s`, encode(value)))
	text, _ := value.(string)
	at, err := time.Parse(time.RFC3339, strings.ToUpper(text))
	if err != nil {
		return time.Time{}, noTime
	}
	if at.Year() == 9999 { // with its offset, it may be later than a ticket can wait
		return time.Time{}, noTime
	}
	return at, nil
}

// addOwnValues adds a ticket's own result and element to the scope of its step, if an expression reads them.
func (p *planner) addOwnValues(s *step, e *expression, scope map[string]any, t Ticket) *Wait {
	readsResult := e.reads.Includes("result")
	readsItem := s.each != nil && e.reads.Includes("item")
	if readsResult || readsItem {
		t = p.loaded(t)
	}
	if readsResult {
		result, err := jq.Decode([]byte(t.Result))
		if err != nil {
			return &Wait{Cause: WaitsMissingResult, Ref: t.Ref}
		}
		scope["result"] = result
	}
	if readsItem {
		isErased := t.Element == ""
		if isErased {
			return e.waitFor(Ref{Step: t.Step, Item: t.Item, Undo: e == s.undoPayload}, errors.New(".item was erased with a customer's data"))
		}
		scope["item"], _ = jq.Decode([]byte(t.Element)) // encode has written it
	}
	return nil
}

func (p *planner) undoPayload(ctx context.Context, s *step, scope map[string]any, t Ticket, room *int) (string, *Wait) {
	if t.HadNoContent && s.UndoPayload == "" && s.Result == "" { // the default asks nothing of the result
		t.Result = "null"
		t.Unread = false
	}
	wait := p.addOwnValues(s, s.undoPayload, scope, t)
	if wait != nil {
		return "", wait
	}
	runKey := cmp.Or(t.KeptFromKey, p.run.Key) // the service knows a kept step by the $run that it was sent with
	payload, err := p.payload(ctx, s.undoPayload, runKey, scope, room)
	if err != nil {
		return "", s.undoPayload.waitFor(Ref{Step: t.Step, Item: t.Item, Undo: true}, err)
	}
	return payload, nil
}

// MismatchError is one of Run.CheckPayload that a refresh or a deploy can cure, like an absent member.
type MismatchError struct{ Cause error }

func (e MismatchError) Error() string { return e.Cause.Error() }
func (e MismatchError) Unwrap() error { return e.Cause }

// checkPayload keeps a ticket from being added with a payload that can never be sent. Its run waits for a fixed expression instead.
func (p *planner) checkPayload(t NewTicket) *Wait {
	if p.run.CheckPayload == nil {
		return nil
	}
	err := p.run.CheckPayload(t.Effect, t.Payload)
	if err == nil {
		return nil
	}
	key := "payload"
	if t.Undo {
		key = "undo-payload"
	}
	detail := fmt.Sprintf("%s: %s does not take it: %s", key, t.Effect, err)
	if !strings.HasPrefix(t.Payload, "{") {
		detail += ". An expression such as {sku: .item} makes an object"
	}
	return &Wait{Cause: WaitsExpression, Ref: t.Ref, Detail: detail, lacksMember: errors.As(err, new(MismatchError))}
}
