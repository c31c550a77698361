package views

import (
	"encoding/json"
	"slices"
	"strings"
	"time"
)

// A cause such as "dead letters" has one alert, because receivers pair an onset and its end by the cause. The effects or
// workflows that have the condition are the alert's subjects. A new subject gets an onset of its own without waiting for
// the next reminder, and the alert is over when its last subject is gone.

const (
	// After so many onsets, further subjects are collected for onsetPause, so that an incident that spreads over many
	// effects sends no message for each. The count starts again after DigestEvery without a message.
	immediateOnsets = 3
	onsetPause      = 15 * time.Minute
)

// alertSubjects records which subjects of an alert were reported.
type alertSubjects struct {
	Told   []string `json:"told"`   // their onset was sent, and they still have the condition
	Untold []string `json:"untold"` // their onset is still to be sent
	Latest []string `json:"latest"` // their onset was in the latest message
	Onsets int      `json:"onsets"` // messages that count towards immediateOnsets
}

// NewSubjects lists the effects or workflows whose onset the alert's latest message reports. A reminder has none.
func (a Alert) NewSubjects() []string {
	if a.subjects == nil {
		return nil
	}
	return a.subjects.Latest
}

// subjectsAfter divides the subjects of the alert's present condition into told and untold ones. It returns nil for a
// condition without subjects.
func (a Alert) subjectsAfter(c Condition) *alertSubjects {
	if c.subjects == "" {
		return nil
	}
	present := strings.Split(c.subjects, "\n")
	var before alertSubjects
	isFromOlderVersion := a.subjects == nil && a.Times > 0
	switch {
	case isFromOlderVersion && a.Detail == c.Detail: // nothing has happened since, so an upgrade sends no message
		before.Told = present
	case isFromOlderVersion: // any subject may be new
		before.Onsets = immediateOnsets
	case a.subjects != nil:
		before = *a.subjects
	}
	isTold := map[string]bool{}
	for _, name := range before.Told {
		isTold[name] = true
	}
	if a.ToldAt == 0 { // the latest message was not delivered
		for _, name := range before.Latest {
			isTold[name] = false
		}
	}
	after := alertSubjects{Latest: before.Latest, Onsets: before.Onsets}
	for _, name := range present {
		if isTold[name] {
			after.Told = append(after.Told, name)
		} else {
			after.Untold = append(after.Untold, name)
		}
	}
	return &after
}

// markTold records a message that is sent so long after the previous one.
func (s *alertSubjects) markTold(sincePrevious time.Duration) {
	if sincePrevious >= DigestEvery {
		s.Onsets = 0
	}
	if len(s.Untold) > 0 {
		s.Onsets++
	}
	s.Told = slices.Sorted(slices.Values(slices.Concat(s.Told, s.Untold)))
	s.Latest = s.Untold
	s.Untold = nil
}

// storedSubjects is the column subjects.
func (a Alert) storedSubjects() string {
	if a.subjects == nil {
		return ""
	}
	text, _ := json.Marshal(a.subjects) // strings and numbers can't fail
	return string(text)
}
