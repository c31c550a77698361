package pace

import (
	"testing"
	"testing/synctest"
	"time"
)

// A claim that has waited for the database sends its burst late. The next burst must still be a whole window away.
func TestLateClaimMovesItsTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New(20, true)
		taken := time.Now()
		n := p.Take(20)
		time.Sleep(900 * time.Millisecond)
		p.Claimed(n, taken)
		if wait := p.Next(); wait != time.Second {
			t.Errorf("the next turn is in %v, want a second", wait)
		}
	})
}
