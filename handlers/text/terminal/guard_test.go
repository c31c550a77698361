package terminal

import (
	"strings"
	"testing"
)

func TestGuardWhereverAWriteEnds(t *testing.T) {
	const text, want = "ñ\u202e€\xff\u061c\u2066👩‍🍳\n", `ñ\u202e€` + "\xff" + `\u061c\u2066` + "👩‍🍳\n"
	for cut := range len(text) {
		var got strings.Builder
		w := Guard(Guard(&got))
		_, _ = w.Write([]byte(text[:cut]))
		_, _ = w.Write([]byte(text[cut:]))
		if got.String() != want {
			t.Errorf("cut at %d: %q", cut, got.String())
		}
	}
}
