package effects

import "testing"

// A private word is not found among invalid bytes, so nothing of such a body is kept.
func TestInvalidTextHasNoBeginning(t *testing.T) {
	a := &answer{raw: []byte("no mailbox for Mu\xf1oz")}
	if got := a.received(); got != "" {
		t.Errorf("it keeps %q", got)
	}
}
