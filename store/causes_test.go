package store

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"comanda/schema"
	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// said is a cause as text: "question amount=300 topic=instead".
func said(code string, args outbox.Args) string {
	all := args.All()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if all[name] != "" {
			code += " " + name + "=" + all[name]
		}
	}
	return code
}

const perhapsTwice = "the gateway has made this refund under an earlier key after all: look there whether it went out twice"

var oldTickets = []struct{ status, detail, want string }{
	{"done", "", ""},
	{"pending", "it goes out after ticket 12", "after_ticket ticket=12"},
	{"pending", "answered 503", "other"},
	{"discarded", "it was not sent: its return is paid in another way, or under another key", "replaced"},
	{"discarded", "cancelled before it went out", "cancelled"},
	{"discarded", "undone before anything was sent", "undone"},
	{"discarded", "withdrawn before it was sent: the refund that it tells of has failed after all", "withdrawn"},
	{"discarded", "another line of its order was rejected", "line_rejected"},
	{"discarded", "nobody knows whether it happened", "discarded"},
	{"discarded", "it happened after all, and this ticket had ended otherwise: cancelled before it went out", "discarded too_late=yes"},
	{"review", perhapsTwice, "perhaps_twice"},
	{"review", "impossible row: it said 'x' and broke the rule outbox_status; find out whether it happened, then resolve or retry it", "impossible"},
	{"review", shop.AwaitsCatchUp, "awaits_catch_up"},
	{"review", outbox.PerhapsSent, "perhaps_sent perhaps_sent=yes"},
	{"review", "nothing was sent: it would exceed the refund limit of 500 MXN", "over_limit"},
	{"review", "still pending at the target after 1h0m0s: ask it how this has ended, and resolve it", "still_pending"},
	{"review", "refused, but an earlier try may have been carried out: 402", "unknown"},
	{"dead", "a later ticket may have gone out before this one; it did not happen: asked", "did_not_happen overtaken=yes"},
	{"dead", "all the money of this order may have gone back, and not all of it by comanda; nothing was sent: discard it, or send it after all", "goods_stopped ground=perhaps_all_back"},
	{"dead", outbox.PerhapsSent + "; last: 409 out of stock", "other perhaps_sent=yes"},
}

var oldActs = []struct{ action, detail, want string }{
	{"ticket retried", "was review: ask; called (send again)", "ticket.retried confirmed, was review other: ask; called (send again)"},
	{"ticket retried", "was dead; called (SEND AGAIN)", "ticket.retried, was dead : "},
	{"ticket resolved: done by hand", "was review: " + perhapsTwice, "ticket.done_by_hand, was review perhaps_twice: " + perhapsTwice},
	{"ticket resolved: it happened", "was dead", "ticket.happened"},
	{"ticket closed as before the restore", "was pending; paid", "ticket.closed_again"},
	{"ticket added", "k", "ticket"},
	{"order money: paid", "5 MXN as a", "order"},
	{"credit set", "Ana (send again)", "credit.set"},
	{"set-up begun", "till MXN", "set_up.begun currency=MXN way=till"},
	{"set-up begun", "shop ", "set_up.begun way=shop"},
	{"wrote on this disk", "/a/b", "backup.written on_this_disk=yes"},
	{"chose no", "", "backup.stick_chosen"},
	{"api version 2025-01 ending", "soon", "api.ending version=2025-01"},
	{"api version deprecated", "soon", "api.deprecated"},
	{"login", "", ""},
}

func TestOldRowsGetTheirColumns(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	t.Run("SQLite", func(t *testing.T) {
		pgtest.FileOnly(t, "the other subtest has a server of its own")
		checkOldRows(t, filetest.NewPath(t), schema.Steps)
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		pgtest.Long(t)
		checkOldRows(t, pgtest.URL(t), schema.PostgresSteps)
	})
}

func checkOldRows(t *testing.T, path string, allSteps func() ([]schema.Step, error)) {
	old, err := db.Open(t.Context(), path, db.Options{Synchronous: "OFF", Steps: func() ([]schema.Step, error) {
		all, err := allSteps()
		return slices.DeleteFunc(all, func(s schema.Step) bool { return s.Version >= 53 }), err
	}})
	noError(t, err)
	noError(t, old.Close())
	client := raw(t, path)
	for i, row := range oldTickets {
		var endedAt any
		if row.status != outbox.StatusPending && row.status != outbox.StatusReview {
			endedAt = 1
		}
		mustExec(t, client, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, processed_at, detail, seq)
			VALUES ('O', 'mail', '{}', $1, $2, $3, $4, 1)`, fmt.Sprint("k", i), row.status, endedAt, row.detail)
	}
	for _, row := range oldActs {
		mustExec(t, client, `INSERT INTO operator_log (at, who, action, subject, detail) VALUES (1, 'ana', $1, 'old', $2)`, row.action, row.detail)
	}

	db := open(t, path, db.Options{Synchronous: "OFF"})
	stored := rowsOf(t, db, `SELECT cause FROM outbox ORDER BY id`) // a Ticket would say "other" for none
	for i, row := range oldTickets {
		got := ticket(t, db, int64(i+1))
		if cause := said(stored[i], got.Cause.Args); cause != row.want || got.Detail != row.detail {
			t.Errorf("%q is now %q, with the cause %q; want %q", row.detail, got.Detail, cause, row.want)
		}
	}
	acts := view(t, db, func(tx *outbox.Tx) ([]outbox.OperatorAction, error) { return outbox.OperatorActs(tx, "", "old") })
	for i, row := range oldActs {
		a := acts[i]
		got := said(string(a.Code), a.Args)
		if a.Confirmed {
			got += " confirmed"
		}
		if a.WasStatus != "" {
			got += fmt.Sprintf(", was %s %s: %s", a.WasStatus, a.WasReason.Cause.Code, a.WasReason.Detail)
		}
		if got != row.want || a.Action != row.action || a.Detail != row.detail {
			t.Errorf("%+v\n got %s\nwant %s", a, got, row.want)
		}
	}

	const blot = `detail = '(forgotten) (send again)', was_detail = ''`
	for _, change := range []string{blot + `, confirmed = 0`, blot + `, act = ''`, blot + `, was_status = 'dead'`, `detail = '(forgotten) (send again)'`} {
		_, err := client.Exec(`UPDATE operator_log SET ` + change + ` WHERE id = 1`)
		wantError(t, err, "append-only")
	}
	mustExec(t, client, `UPDATE operator_log SET `+blot+` WHERE id = 1`)
}

func TestGateGivesItsCause(t *testing.T) {
	c := newCounter(t, "A")
	wants := func(id int64, want string) {
		t.Helper()
		cause := ticket(t, c.db, id).Cause
		if got := said(string(cause.Code), cause.Args); got != want {
			t.Errorf("ticket %d has the cause %q, want %q", id, got, want)
		}
	}
	c.part("a", "500")
	c.gateway("re_1", "300", book.Done)
	wants(2, "question amount=300.00 currency=MXN of=500.00 topic=instead unsent=parked")
	c.gateway("re_1", "300", book.Failed)
	wants(2, "")
	c.gateway("re_2", "1000", book.Done)
	wants(1, "goods_stopped ground=all_back unsent=stopped")
}

func TestReasonReleasesNothingAfterARestore(t *testing.T) {
	s := soldShop(t)
	refund := s.giveBack("before", "1")
	markRefund(t, s.db)
	s.do(func(tx *outbox.Tx) error { _, err := outbox.BeginEpoch(tx, outbox.ByRestore, 0, "test"); return err })
	retry := operator.TicketAction{Do: outbox.ActRetry, Reason: "customer called (send again)"}
	s.do(func(tx *outbox.Tx) error { _, err := shop.Operator(tx).Act(refund.ID, retry); return err })
	if why := s.hold(refund); why != shop.AwaitsCatchUp {
		t.Errorf("after a reason the gate says %q", why)
	}
	retry.SendAgain = true
	s.do(func(tx *outbox.Tx) error { _, err := shop.Operator(tx).Act(refund.ID, retry); return err })
	if why := s.hold(refund); why != "" {
		t.Errorf("after a confirmation the gate says %q", why)
	}
}

// A target's answer may repeat the secret path of its address.
func TestArgumentsAreVeiled(t *testing.T) {
	db := openNew(t)
	id := put(t, db, "chat", 1)[0]
	const answer = "404 from https://chat.example/hooks/s3cr3t-s3cr3t"
	c := startAndClaim(t, db)
	update(t, db, func(tx *outbox.Tx) error {
		_, err := tx.MarkDeadFor(c.Token, id, outbox.NewReason(answer, outbox.CauseNoPlace, "answer", answer))
		return err
	})
	got := ticket(t, db, id)
	if got.Cause.Code != outbox.CauseNoPlace || got.Cause.Args.Get("answer") != got.Detail || strings.Contains(got.Detail, "s3cr3t") {
		t.Errorf("%q with %+v", got.Detail, got.Cause)
	}
}

func TestDamagedArgumentsDoNotStopARestore(t *testing.T) {
	for _, damaged := range []string{"not json", "{", "null", "[1]"} {
		db := openNew(t)
		id := put(t, db, "refund", 1)[0]
		c := startAndClaim(t, db)
		update(t, db, func(tx *outbox.Tx) error {
			why := outbox.Reason{Detail: "refused", Cause: outbox.Cause{Code: outbox.CauseAnswered, Args: outbox.Args(damaged)}}
			_, err := tx.MarkDeadFor(c.Token, id, why)
			return err
		})
		markRefund(t, db)
		update(t, db, func(tx *outbox.Tx) error { _, err := outbox.BeginEpoch(tx, outbox.ByRestore, 0, "test"); return err })
		if got := ticket(t, db, id).Cause; said(string(got.Code), got.Args) != "answered perhaps_sent=yes" {
			t.Errorf("%s has become %+v", damaged, got)
		}
	}
}

// A page takes a person's words out of the line's sentence by their places.
func TestLineOfAPartKnowsItsWords(t *testing.T) {
	for _, reason := range []string{"taza rota: ñ", ""} {
		s := soldShop(t)
		var lines []outbox.OperatorAction
		s.do(func(tx *outbox.Tx) error {
			_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "O", ID: "R-1", Amount: "1", Reason: reason, Reference: "T-7"})
			if err != nil {
				return err
			}
			lines, err = outbox.ActsOnOrder(tx, "O")
			return err
		})
		line := lines[len(lines)-1]
		got := []string{line.TextAt("id"), line.TextAt("reason"), line.TextAt("reference")}
		if want := []string{"R-1", reason, "T-7"}; !slices.Equal(got, want) {
			t.Errorf("%q has the words %q, want %q", line.Detail, got, want)
		}
	}
}
