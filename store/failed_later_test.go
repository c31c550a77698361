package store

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/store/backup"
	"comanda/store/doctor"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/views"
)

// sendRefund sends the one due refund under a key, unless it has a frozen one, and settles it as done or pending.
func sendRefund(t *testing.T, db *DB, key string, outcome outbox.Evidence) (sent string) {
	t.Helper()
	markRefund(t, db)
	c := claim(t, db, outbox.ClaimRequest{Scope: outbox.RealTarget(outbox.LedgerRefund, gate), TargetOf: targetOf})
	id := c.Tickets[0].ID
	update(t, db, func(tx *outbox.Tx) error {
		b, err := tx.BeginAttempt(outbox.Begin{Ticket: id, Token: c.Token, Kind: "send", Target: outbox.LedgerRefund, Address: gate, Request: outbox.Request{Key: key, Body: []byte("{}")}})
		if err = errors.Join(err, tx.EndAttempt(outbox.Ended{ID: b.ID, Outcome: string(outcome)})); err != nil {
			return err
		}
		sent = b.Request.Key
		if outcome == outbox.Happened {
			_, err = tx.Remember(id, outbox.LedgerRefund, "remote")
			return err
		}
		_, err = tx.Requeue(c.Token, id, outbox.Requeue{WaitMS: time.Hour.Milliseconds()})
		return errors.Join(err, tx.Accepted(id))
	})
	return sent
}

// wantAct tries an act on ticket 1; "" means that it is allowed.
func wantAct(t *testing.T, db *DB, a operator.TicketAction, want outbox.Refusal) {
	t.Helper()
	_, err := byHand1(t, db, 1, a)
	conflict := &outbox.Conflict{}
	if (err != nil && !errors.As(err, &conflict)) || conflict.Refusal != want {
		t.Fatalf("%+v: %v, want the objection %q", a, err, want)
	}
}

// wantSoundWith checks the counts, the doctor's invariants and the examination after a crash.
func wantSoundWith(t *testing.T, db *DB, want views.Counts) {
	t.Helper()
	if s, err := db.Views.Stats(t.Context()); err != nil || s.Outbox != want || s.AtTarget != 0 {
		t.Errorf("%+v, %v; want %+v", s, err, want)
	}
	wantNumber(t, db, want.Done, `SELECT count(*) FROM ledger`)
	for _, c := range slices.Concat(doctor.CheckTruth(t.Context(), db.Doctor), doctor.CheckImpossible(t.Context(), db.Doctor)) {
		if c.Level != doctor.LevelOK {
			t.Errorf("%+v", c)
		}
	}
	if v, err := db.Backups.Verify(t.Context()); err != nil || v != (backup.Verified{}) {
		t.Errorf("%+v, %v", v, err)
	}
}

func TestRefundFailsLater(t *testing.T) {
	fail := operator.TicketAction{Do: outbox.ActFail, Reason: "card closed"}
	for _, outcome := range []outbox.Evidence{outbox.Happened, outbox.Accepted} {
		db := openNew(t)
		put(t, db, outbox.TicketIssueRefund, 1)
		wantAct(t, db, fail, "not_confirmed")
		sendRefund(t, db, "first", outcome)
		wantAct(t, db, fail, "")
		wantSoundWith(t, db, views.Counts{Review: 1})
		wantAct(t, db, fail, "failed")
		wantAct(t, db, operator.TicketAction{Do: outbox.ActRetry}, "failed")
		wantAct(t, db, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true}, "")
		if key := sendRefund(t, db, "second", outbox.Happened); key != "second" {
			t.Errorf("after %s it went out again under the %s key", outcome, key)
		}
		wantAct(t, db, fail, "")
		wantAct(t, db, operator.TicketAction{Do: outbox.ActResolve, Happened: true}, "")
		wantSoundWith(t, db, views.Counts{Done: 1})
	}
}

func TestSimulatedRefundCannotFail(t *testing.T) {
	db := openNew(t)
	put(t, db, outbox.TicketIssueRefund, 1)
	c := claim(t, db, outbox.ClaimRequest{})
	update(t, db, func(tx *outbox.Tx) error { _, err := settle(tx, c.Token, c.Tickets[0]); return err })
	wantAct(t, db, operator.TicketAction{Do: outbox.ActFail}, "not_confirmed")
}

func TestFollowerSeesADoneTicketReopened(t *testing.T) {
	db := openNew(t)
	put(t, db, outbox.TicketIssueRefund, 1)
	sendRefund(t, db, "first", outbox.Happened)
	f, err := db.Views.Follow(t.Context(), -1)
	if err != nil {
		t.Fatal(err)
	}
	next := func(want string) {
		t.Helper()
		var all []views.Change
		err := f.Next(t.Context(), func(c []views.Change) error { all = append(all, c...); return nil })
		if err != nil || !slices.ContainsFunc(all, func(c views.Change) bool { return strings.Contains(c.Text, want) }) {
			t.Errorf("no %q in %+v, %v", want, all, err)
		}
	}
	wantAct(t, db, operator.TicketAction{Do: outbox.ActFail}, "")
	next("ticket 1 is in review")
	wantAct(t, db, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true}, "")
	sendRefund(t, db, "second", outbox.Accepted)
	next("ticket 1: pending")
	wantAct(t, db, operator.TicketAction{Do: outbox.ActResolve, Happened: true}, "")
	next("ticket 1 is done")
}
