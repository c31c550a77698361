package queue

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"comanda/relay/node"
	"comanda/store/diff"
)

// function is that of a step of a Flow, or of its undo. It is an effect whose payload has the values of the step's handles.
type function struct {
	call       func(ctx context.Context, tx *sql.Tx, t Ticket[json.RawMessage]) (resultPointer any, err error)
	result     reflect.Type
	isTx       bool
	isReadOnly bool

	effect string
	reads  []*source
}

// newFunction takes the program's own function as given, and that with one signature as do.
func newFunction[I, R any](s *flowStep, given any, isTx bool, do func(Call[I], *sql.Tx) (R, error)) *function {
	if reflect.ValueOf(given).IsNil() {
		s.refuse("its function is nil")
	}
	f := &function{result: reflect.TypeFor[R](), isTx: isTx}
	f.call = func(ctx context.Context, tx *sql.Tx, t Ticket[json.RawMessage]) (_ any, err error) {
		if f.isReadOnly { // no failure leaves it in doubt
			defer func() {
				if err != nil && !errors.Is(err, ErrPermanent) {
					err = rolledBack(err)
				}
			}()
			defer recoverInto(&err)
		}
		readings, err := f.decodePayload(t.Payload)
		if err != nil {
			return nil, err
		}
		ctx = context.WithValue(ctx, readingsKey{}, readings)
		result, err := do(Call[I]{Context: ctx, Input: ofRun[I]{s.flow.input}.Of(ctx), Key: t.Key, AggregateID: t.AggregateID, Attempt: t.Attempt}, tx)
		return &result, err
	}
	return f
}

func (f *function) asEffect(name string, options *EffectOptions, reads []*source) (e *Effect[json.RawMessage]) {
	f.effect, f.reads = name, reads
	if f.isTx {
		e = NewTxEffect(name, f.call, options)
	} else {
		e = NewEffectWithResult(name, func(ctx context.Context, t Ticket[json.RawMessage]) (any, error) { return f.call(ctx, nil, t) }, options)
	}
	e.function, e.result = f, f.result
	e.options.AtLeastOnce = e.options.AtLeastOnce || f.isReadOnly
	return e
}

func (f *function) payloadCheck() node.PayloadCheck {
	if slices.ContainsFunc(f.reads, func(from *source) bool { return payloadCheckOf(from.goType) == node.ChecksByUserCode }) {
		return node.ChecksByUserCode
	}
	return node.ChecksQuickly
}

// functionPayload is what the jq of payloadText gives. An absent member stays nil, unlike a null.
type functionPayload struct {
	Input, Run, Item, Result json.RawMessage
	Steps                    map[string]json.RawMessage
	Errors                   map[string]*NoResultError
}

// decodePayload is also the check before a ticket is added or sent. An older definition may have built the payload.
func (f *function) decodePayload(text []byte) (map[*source]reading, error) {
	var p functionPayload
	if err := json.Unmarshal(text, &p); err != nil {
		return nil, errorOf(ErrInvalid, "it is no payload of a step of Define: %w", err)
	}
	readings := make(map[*source]reading, len(f.reads))
	for _, from := range f.reads {
		value, lack := p.valueOf(from)
		switch {
		case value == nil:
			return nil, errorOf(ErrInvalid, "%s", lacking(from))
		case lack != nil && !from.mayLack:
			return nil, errorOf(ErrInvalid, "it needs %s, which has none (%s): read that step through its Maybe", from, lack.Cause)
		case lack != nil:
			readings[from] = reading{lack: lack}
			continue
		}
		decoded, err := from.decode(value)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", from, err)
		}
		readings[from] = reading{value: decoded}
	}
	return readings, nil
}

func (p *functionPayload) valueOf(from *source) (json.RawMessage, *NoResultError) {
	switch from.member {
	case "input":
		return p.Input, nil
	case "run":
		return p.Run, nil
	case "item":
		return p.Item, nil
	case "result":
		return p.Result, nil
	}
	return p.Steps[from.step.own.Name], p.Errors[from.step.own.Name]
}

func lacking(from *source) string {
	return fmt.Sprintf("it lacks %s, which its function reads now: refresh the run", from)
}

// decodeWhole is decode with the checks that the payload of any other function passes.
func decodeWhole[T any](text []byte) (value T, err error) {
	value, err = decode[T](text)
	if err != nil {
		return value, err
	}
	if isEmptyStruct[T]() {
		return value, nil
	}
	if err := checkRequired(text, reflect.TypeFor[T]()); err != nil {
		return value, errorOf(ErrInvalid, "%w", err)
	}
	return value, checkNumbers(text, &value, isWholeAndRounded)
}

// checkStorable refuses a type whose values would not come back from JSON.
func checkStorable(t reflect.Type) error {
	if runsUserCode(t, map[reflect.Type]bool{}) {
		return nil
	}
	text, err := json.Marshal(reflect.New(withoutPointer(t)).Interface())
	if hasOnlyUnexportedFields(t) && string(text) == "{}" {
		return fmt.Errorf("%s has no exported field, so nothing of it would be stored", t)
	}
	return err
}

// register adds what a workflow of Define has beside its Steps, and returns the effects that change nothing.
func (f *flow) register(r *registry, of string) (readOnly []string) {
	if f == nil {
		return nil
	}
	for _, fault := range f.faults {
		r.refuse("%s%s", of, fault)
	}
	for _, step := range f.removed {
		r.stepOf(of+"step "+step.Name+": ", step)
		if step.Signal != nil {
			r.addSignal(f.name, step.checkedSignal())
		}
	}
	needs := map[string][]diff.Need{}
	for _, function := range f.functions {
		needs[function.effect] = function.needs()
		if function.isReadOnly {
			readOnly = append(readOnly, function.effect)
		}
	}
	r.functions[f.name] = needs
	return readOnly
}

func (f *function) needs() (all []diff.Need) {
	for _, from := range f.reads {
		need := diff.Need{Member: from.member, Lacking: lacking(from), MayLack: from.mayLack, Check: func(value []byte) error {
			if _, err := from.decode(value); err != nil {
				return fmt.Errorf("%s: %w", from, err)
			}
			return nil
		}}
		if from.step != nil {
			need.Step = from.step.own.Name
		}
		all = append(all, need)
	}
	return all
}
