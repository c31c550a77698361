package store

import (
	"fmt"
	"testing"
	"time"

	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/views"
)

// targetTroubles begin a trouble of the refund target or prolong it, by the last word of its alert's cause.
var targetTroubles = map[string]func(*outbox.Tx) error{
	"offline": func(tx *outbox.Tx) error { return tx.Offline(outbox.LedgerRefund, true) },
	"paused":  func(tx *outbox.Tx) error { return tx.PauseTarget(outbox.LedgerRefund, "ana", "stocktaking") },
	"held": func(tx *outbox.Tx) error {
		return tx.HoldTarget(outbox.LedgerRefund, (2 * time.Minute).Milliseconds())
	},
}

func wantCauses(t *testing.T, db *DB, when string, want ...string) {
	t.Helper()
	var got []string
	for _, c := range view(t, db, func(tx *outbox.Tx) ([]views.Condition, error) { return views.In(tx).Conditions() }) {
		got = append(got, c.Cause)
	}
	if fmt.Sprintf("%q", got) != fmt.Sprintf("%q", want) {
		t.Errorf("%s the alerts are %q, want %q", when, got, want)
	}
}

// The alert comes after a quarter of an hour, whether the clock is set just before the trouble or during it.
func TestTargetsTroubleKeepsItsAgeWhenTheClockIsSet(t *testing.T) {
	for word, trouble := range targetTroubles {
		t.Run(word, func(t *testing.T) {
			m := newMachine()
			db := open(t, migratedPath(t), m.Options())
			markRefund(t, db)
			claim(t, db, outbox.ClaimRequest{})
			for i, step := range []time.Duration{-480 * time.Hour, 900 * time.Hour, -100 * time.Hour} {
				m.Wall = m.Wall.Add(step)
				if i > 0 {
					claim(t, db, outbox.ClaimRequest{})
				}
				update(t, db, trouble)
				claim(t, db, outbox.ClaimRequest{})
				wantCauses(t, db, fmt.Sprint("after step ", i))
				m.Pass(6 * time.Minute)
			}
			update(t, db, trouble)
			wantCauses(t, db, "after 18 minutes", "target refund "+word)
		})
	}
}

// A trouble that an earlier boot has dated in the future counts as old. It stays where it is when the clock catches up.
func TestTargetsTroubleFromAnotherBootsClock(t *testing.T) {
	miss := func(tx *outbox.Tx) error {
		missed := outbox.Reply{Evidence: outbox.Unknown, Unreachable: true}
		_, err := tx.NoteTry(outbox.Try{Scope: outbox.RealTarget(outbox.LedgerRefund, ""), Reply: missed, Probe: true})
		return err
	}
	deny := func(tx *outbox.Tx) error { return outboxtest.Deny(tx, outbox.LedgerRefund, "401", "old") }
	for name, c := range map[string]struct {
		begin, probe func(*outbox.Tx) error
		cause        string
	}{
		"offline":               {targetTroubles["offline"], miss, "offline"},
		"paused by an answer":   {deny, deny, "paused"},
		"paused by an operator": {targetTroubles["paused"], nil, "paused"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine()
			db, began := open(t, migratedPath(t), m.Options()), m.Wall
			markRefund(t, db)
			update(t, db, c.begin)
			m.Boot, m.Wall = "boot 2", began.Add(-480*time.Hour)
			claim(t, db, outbox.ClaimRequest{})
			wantCauses(t, db, "after the boot", "target refund "+c.cause)
			if c.probe != nil {
				update(t, db, c.probe)
				wantNumber(t, db, m.Wall.Add(time.Hour).UnixMilli(), `SELECT probe_at FROM targets WHERE name = 'refund'`)
			}
			m.Wall = began.Add(time.Hour)
			claim(t, db, outbox.ClaimRequest{})
			wantNumber(t, db, began.UnixMilli(), `SELECT coalesce(offline_since, paused_at) FROM targets WHERE name = 'refund'`)
		})
	}
}
