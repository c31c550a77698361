package shop

import (
	"slices"

	"comanda/store/outbox"
)

// The owner's choices are acts in the operator log, which is never pruned.
const setUpSubject = "set-up"

// SetUp is what an owner chose on the welcome page.
type SetUp struct {
	Way       string   // "" for a shop that was not set up there
	At        int64    // when the way was chosen, in Unix milliseconds
	Currency  string   // is proposed where none is known yet
	Dismissed []string // steps that the first page no longer lists
}

// SetUp returns the owner's choices.
func (tx *Tx) SetUp() (s SetUp, err error) {
	acts, err := tx.ActsOf(setUpSubject, outbox.LogSetUpBegun, outbox.LogStepDismissed)
	for _, act := range acts {
		switch act.Code {
		case outbox.LogSetUpBegun:
			s.Way = act.Args.Get("way")
			s.At = act.At
			s.Currency = act.Args.Get("currency")
		case outbox.LogStepDismissed:
			s.Dismissed = append(s.Dismissed, act.Detail)
		}
	}
	return s, err
}

// BeginSetUp notes that an owner has set the shop up. way is one word.
func (tx *Tx) BeginSetUp(way, currency, who string) error {
	return tx.LogAct(outbox.OperatorAction{Who: who, Code: outbox.LogSetUpBegun, Subject: setUpSubject, Detail: way + " " + currency,
		Args: outbox.NewArgs("way", way, "currency", currency)})
}

// DismissStep takes a step off the owner's list. A repeat logs nothing.
func (tx *Tx) DismissStep(step, who string) error {
	s, err := tx.SetUp()
	if err != nil {
		return err
	}
	if slices.Contains(s.Dismissed, step) {
		return nil
	}
	return outbox.LogAs(tx.outboxTx, who, outbox.LogStepDismissed, setUpSubject, step)
}
