package effects

import (
	"net/http"
	"testing"
)

// A private word is not found among invalid bytes, so nothing of such a body is kept.
func TestInvalidTextHasNoBeginning(t *testing.T) {
	a := &answer{raw: []byte("no mailbox for Mu\xf1oz")}
	if got := a.received(); got != "" {
		t.Errorf("it keeps %q", got)
	}
}

// Read as it is declared, the name would be "MuÃ±oz", which is no private word.
func TestMisdeclaredTextHasNoBeginning(t *testing.T) {
	latin1 := http.Header{"Content-Type": {"text/plain; charset=ISO-8859-1"}}
	for body, want := range map[string]string{"no mailbox for Muñoz": "", "no mailbox for Mu\xf1oz": "no mailbox for Muñoz"} {
		if got := (&answer{raw: []byte(body), header: latin1}).received(); got != want {
			t.Errorf("it keeps %q, want %q", got, want)
		}
	}
}
