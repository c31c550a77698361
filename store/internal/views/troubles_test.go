package views

import (
	"strings"
	"testing"

	"comanda/store/internal/outbox"
)

// The outbox has released sentences of its own for these, which commands print.
func TestHomeTroublesKeepTheOutboxsWords(t *testing.T) {
	for _, why := range []string{"", outbox.NotAdopted, outbox.OnHold, "this file is a copy"} {
		if got := RelayOff(why).String(); got != why {
			t.Errorf("%q, want %q", got, why)
		}
	}
	for _, how := range []string{outbox.ByRestore, outbox.ByHandCopy, outbox.ByOverwriting, outbox.ByAdoption, outbox.ByFailover, outbox.ByRecovery, outbox.ByLoss} {
		e := outbox.Epoch{Number: 1, Cause: how, KnownAt: 1e12, BeganAt: 2e12}
		if got := Restored(e); got.String() != e.Words() || strings.Contains(got.In("es"), how) {
			t.Errorf("%q and %q, want %q", got, got.In("es"), e.Words())
		}
	}
}
