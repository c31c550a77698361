package views

import (
	"errors"
	"strings"
	"testing"

	"comanda/schema/health"
	"comanda/store/outbox"
)

// The outbox has released sentences of its own for these, which commands print.
func TestHomeTroublesKeepTheOutboxsWords(t *testing.T) {
	for ground := outbox.NotGrounded; ground <= outbox.GroundFailover; ground++ {
		why := outbox.Grounding{Ground: ground, Err: errors.New(outbox.OnHold)}
		got := RelayOff(why)
		if got.String() != why.String() || got.Has(health.OnHold, "") != (ground == outbox.GroundHeld) {
			t.Errorf("%q, want %q", got, why)
		}
	}
	for _, how := range []string{outbox.ByRestore, outbox.ByHandCopy, outbox.ByOverwriting, outbox.ByAdoption, outbox.ByFailover, outbox.ByRecovery, outbox.ByLoss, outbox.ByRepair, outbox.ByRepairOfMoney} {
		e := outbox.Epoch{Number: 1, Cause: how, KnownAt: 1e12, BeganAt: 2e12}
		if got := Restored(e, false); got.String() != e.Summary() || strings.Contains(got.In("es"), how) {
			t.Errorf("%q and %q, want %q", got, got.In("es"), e.Summary())
		}
	}
}
