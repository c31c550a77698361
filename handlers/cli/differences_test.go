package cli

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"comanda/schema/book"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestDifferenceCommands(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	pgtest.FileOnly(t, "backups")
	b, path := newShop(t)
	backup := filepath.Join(filepath.Dir(path), "b.db")
	run := func(code int, args string, wants ...string) string {
		t.Helper()
		got := b.run(strings.Fields(strings.Replace(args, "BACKUP", backup, 1))...)
		said := b.out.String() + b.err.String()
		if got != code {
			t.Fatalf("%s exits %d, want %d: %s", args, got, code, said)
		}
		for _, want := range wants {
			if !strings.Contains(said, want) {
				t.Errorf("%s does not say %q: %s", args, want, said)
			}
		}
		return said
	}
	run(0, "backup BACKUP")
	if said := run(0, "restore BACKUP") + run(0, "doctor"); strings.Contains(said, "differences") || strings.Contains(said, "compared") {
		t.Errorf("a restore without differences asks something new: %s", said)
	}
	run(0, "restore BACKUP --db "+backup+".new", "can't be compared with what happened after it, because no file is here")

	storetest.Exec(t, path, `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 30)
		INSERT INTO comanda_differences SELECT i, 'A-' || i, 'sale', '', '{"amount":"20.00","currency":"MXN"}', 1 FROM n
		UNION ALL SELECT 31, 'pay:7', 'run', '', '{"workflow":"pay","state":"rolling_back","cancelled":true}', 1`)
	run(0, "restore BACKUP", "the replaced file knew better: 1 run, 30 lost sales")
	run(0, "restore BACKUP --json", `"run": 1`, `"sale": 30`, `"not_compared": []`)
	run(0, "doctor", "run pay:7 (pay) was cancelled: it has not arrived again", "sale A-10 was made for 20.00 MXN: `comanda differences dismiss", "and 20 more")
	run(0, "differences list", "A-30", "pay:7")
	run(2, "differences list --kind sales", "the kinds are")
	run(2, "differences dismiss", "either the number")
	run(2, "differences dismiss --all --kind run", "by its number")
	run(0, "differences dismiss --all", "30 differences are dismissed")

	number := strings.Fields(strings.Split(run(0, "differences list"), "\n")[1])[0]
	run(1, "differences enter "+number, "can't be entered again")
	run(2, "differences dismiss "+number, "give a reason")
	run(0, "differences dismiss --reason test --json "+number, `"closed": 1`)
	run(1, "differences dismiss "+number, "no open difference")
	run(0, "differences list --json", "[]")

	storetest.Exec(t, path, `INSERT INTO comanda_differences SELECT 99, min(order_id), 'movement', 'a',
		'{"kind":"refund","told_by":"person","way":"cash","amount":"730.00","currency":"MXN"}', 1 FROM orders`)
	order := strings.Fields(strings.SplitN(run(0, "differences list"), "order ", 2)[1])[0]
	run(0, "order show "+order, "a restore has lost this", "730.00 MXN")
}

func TestRestoreNamesPausesAndLostActs(t *testing.T) {
	testrun.Slow(t, "restores")
	pgtest.FileOnly(t, "backups")
	path, update := soldOrder(t)
	run := commandsOn(t, path)
	backup := filepath.Join(filepath.Dir(path), "b.db")
	run(0, "", "backup", backup)
	run(0, "paused", "targets", "pause", "refund")
	update(func(tx *outbox.Tx) error {
		return shop.In(tx).SetLetterhead(shop.Letterhead{Name: "La Lupita", Paper: shop.PaperPage}, "cli ana")
	})
	run(0, "paused until you resume them: refund", "restore", backup)
	run(0, "letterhead set (La Lupita), by cli ana", "differences", "list", "--kind", "act")
	run(0, "2 differences are dismissed", "differences", "dismiss", "--all")
}

func TestRetryOfARefundNamesLostMoney(t *testing.T) {
	path, _ := soldOrder(t)
	run := commandsOn(t, path)
	run(0, "noted", "order", "refund", "O", "950", "--id", "rest", "--yes")
	storetest.Exec(t, path, `UPDATE outbox SET status = 'review' WHERE id = 2`)
	storetest.Exec(t, path, `INSERT INTO comanda_differences VALUES (99, 'O', 'movement', 'a',
		'{"kind":"refund","told_by":"person","way":"cash","amount":"730.00","currency":"MXN"}', 1)`)
	const lost = "order O had a refund of 730.00 MXN"
	run(1, lost, "tickets", "retry", "2")
	run(1, "a refund of 730.00 MXN", "tickets", "settle", "2", "--reason", "paid in cash")
	run(1, lost, "tickets", "retry", "--status", "review", "--confirm", "send again")
	run(0, lost, "tickets", "retry", "2", "--confirm", "send again")
}

func TestHeldOrderExplainsItsAnswers(t *testing.T) {
	path, update := soldOrder(t)
	update(func(tx *outbox.Tx) error {
		return shop.In(tx).Remark("O", book.Remark{Says: book.Held, Word: string(book.OtherDecision), Names: []string{string(book.Refused)}})
	})
	run := commandsOn(t, path)
	for _, command := range []string{"show", "money"} {
		run(0, "The answer no lifts the hold", "order", command, "O")
		run(0, "The answer give_up", "order", command, "O")
		run(0, "this order was refused", "order", command, "O")
	}
}

func TestDifferenceShowsTheVoucherAndTheTimeOfItsAct(t *testing.T) {
	testrun.Slow(t, "restores a backup")
	pgtest.FileOnly(t, "backups")
	path, _ := soldOrder(t)
	run, backup := commandsOn(t, path), filepath.Join(t.TempDir(), "b.db")
	run(0, "verified", "backup", backup)
	run(0, "", "order", "note-refund", "O", "300", "--id", "random", "--way", "cash", "--reference", "V-81", "--yes")
	run(0, "", "order", "cancel", "O", "--id", "all", "--yes")
	run(0, "", "credit", "set", "C", "5", "MXN")
	storetest.Exec(t, path, `UPDATE credit_limits SET updated_at = 86400000`)
	run(0, "knew better", "restore", backup)
	for _, want := range []string{"300.00 MXN (noted by a person, in cash, reference V-81)", "a promised refund of 700.00 MXN", "was cancelled", "1970-01-02T00:00:00Z"} {
		run(0, want, "differences", "list")
	}
}

func TestCatchUpListsWaitingRefundsAndNeedsYes(t *testing.T) {
	path, update := soldOrder(t)
	run := commandsOn(t, path)
	run(0, "noted", "order", "refund", "O", "950", "--id", "rest", "--yes")
	update(func(tx *outbox.Tx) error {
		if _, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: "https://gateway.example"}}, "ana"); err != nil {
			return err
		}
		return tx.Adopt("", "ana")
	})
	run(2, "has not been started", "restore", "--caught-up")
	database, err := store.Open(t.Context(), path, db.Options{})
	if err != nil {
		t.Fatal(err)
	}
	h, err := database.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	_, err = database.MoveIn(t.Context(), h, "", false)
	h.Close()
	if err := errors.Join(err, database.Close()); err != nil {
		t.Fatal(err)
	}

	run(2, "belongs to --caught-up", "restore", "--adopt", "--yes")
	run(1, "would go out", "restore", "--caught-up")
	run(1, `"preview": true`, "restore", "--caught-up", "--json")
	run(1, "950.00 MXN", "restore", "--caught-up")
	run(0, "go out now: 1 refund, 950.00 MXN", "restore", "--caught-up", "--yes")
	run(0, "nothing to catch up with", "restore", "--caught-up")
}
