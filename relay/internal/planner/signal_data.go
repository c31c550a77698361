package planner

import (
	"context"
	"encoding/json"

	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// This file asks Options.CheckSignal whether the data of a signal suits its run's workflow.

type signal struct {
	Run, Signal string
	Data        json.RawMessage
}

// signalsOf returns them by their tickets' ids. It leaves out cancellations, and the malformed ones that their dispatch refuses.
func signalsOf(tickets []outbox.Ticket) (signals map[int64]signal, runKeys []string) {
	signals = map[int64]signal{}
	for _, t := range tickets {
		if t.EffectType != form.TicketSignal || runs.CheckSignal(t.EffectType, t.Payload) != nil {
			continue
		}
		s := signal{Data: []byte("null")}
		_ = json.Unmarshal([]byte(t.Payload), &s) // it has been checked
		signals[t.ID] = s
		runKeys = append(runKeys, s.Run)
	}
	return signals, runKeys
}

// verdicts has the complaint about each signal that was checked, or nil, by its ticket's id.
type verdicts map[int64]error

func (v verdicts) cover(tickets []outbox.Ticket) bool {
	for _, t := range tickets {
		_, isChecked := v[t.ID]
		if t.EffectType == form.TicketSignal && !isChecked {
			return false
		}
	}
	return true
}

// checkSignals checks a signal that comes before its run without a workflow.
func (p *Planner) checkSignals(tickets []outbox.Ticket) (all verdicts, err error) {
	if p.opt.CheckSignal == nil {
		return nil, nil
	}
	signals, runKeys := signalsOf(tickets)
	var workflows map[string]string
	err = p.opt.DB.View(context.Background(), func(tx *outbox.Tx) (err error) {
		workflows, err = outbox.TypesOfKeys(tx, runKeys)
		return err
	})
	if err != nil {
		return nil, err
	}
	all = verdicts{}
	for _, t := range tickets {
		all[t.ID] = nil
		s, isWellFormed := signals[t.ID]
		if isWellFormed {
			all[t.ID] = p.opt.CheckSignal(workflows[s.Run], s.Signal, s.Data)
		}
	}
	return all, nil
}

// CanDecodeSignal is false for the workflow of another program, whose types this one does not know. It takes a read transaction.
func (p *Planner) CanDecodeSignal(tx *outbox.Tx, t outbox.Ticket) (bool, error) {
	signals, runKeys := signalsOf([]outbox.Ticket{t})
	workflows, err := outbox.TypesOfKeys(tx, runKeys)
	if err != nil {
		return false, err
	}
	s := signals[t.ID]
	return p.Starts(workflows[s.Run]) && p.opt.CheckSignal(workflows[s.Run], s.Signal, s.Data) == nil, nil
}
