package triage

import (
	"errors"
	"fmt"
)

// EventReusedError says that an event id was accepted before with another order. Nothing was written.
type EventReusedError struct{ EventID string }

func (e EventReusedError) Error() string {
	return fmt.Sprintf("event %q was accepted before with another order", e.EventID)
}

// ErrNoCreditAnswer wraps the reason why a credit check gave no clear answer. Nothing was written.
var ErrNoCreditAnswer = errors.New("no answer about credit")

func noCreditAnswer(cause error) error { return fmt.Errorf("%w: %w", ErrNoCreditAnswer, cause) }

// ErrDecisionGone says that an order was in the file a moment ago and is not now, as when the file is restored under a
// running server. Nothing was written, and another try will ask for credit.
var ErrDecisionGone = errors.New("the standing decision is gone")

// ErrUnsigned refuses an Arrival that is Unsigned, because the shop is set up. Nothing was written.
var ErrUnsigned = errors.New("the shop is set up, so an order needs a signature or a token")
