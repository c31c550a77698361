package shop

import (
	"slices"
	"strings"
)

// The owner's choices are acts in the operator log, which is never pruned.
const (
	setUpSubject    = "set-up"
	actionSetUp     = "set-up begun"
	actionDismissed = "set-up step dismissed"
)

// SetUp is what an owner chose on the welcome page.
type SetUp struct {
	Way       string   // "" for a shop that was not set up there
	Currency  string   // is proposed where none is known yet
	Dismissed []string // steps that the first page no longer lists
}

// SetUp returns the owner's choices.
func (tx *Tx) SetUp() (s SetUp, err error) {
	acts, err := tx.ActsOn(setUpSubject, setUpSubject)
	for _, act := range acts {
		switch act.Action {
		case actionSetUp:
			s.Way, s.Currency, _ = strings.Cut(act.Detail, " ")
		case actionDismissed:
			s.Dismissed = append(s.Dismissed, act.Detail)
		}
	}
	return s, err
}

// BeginSetUp notes that an owner has set the shop up. way is one word.
func (tx *Tx) BeginSetUp(way, currency, who string) error {
	return tx.Log(who, actionSetUp, setUpSubject, way+" "+currency)
}

// DismissStep takes a step off the owner's list. A repeat logs nothing.
func (tx *Tx) DismissStep(step, who string) error {
	s, err := tx.SetUp()
	if err != nil || slices.Contains(s.Dismissed, step) {
		return err
	}
	return tx.Log(who, actionDismissed, setUpSubject, step)
}
