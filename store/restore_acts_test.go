package store

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"comanda/schema/till"
	"comanda/store/backup"
	"comanda/store/centre"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func needsRestores(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Slow(t, "restores")
}

// restoreInto closes a database, restores a backup over it, and opens the result.
func restoreInto(t *testing.T, database *DB, backupFile string) (*DB, backup.Restoration) {
	t.Helper()
	noError(t, database.Close())
	done, err := Restore(t.Context(), backup.RestoreRequest{From: backupFile, To: database.Path(), Who: "cli ana", Adopt: true}, db.Options{})
	noError(t, err)
	return open(t, database.Path(), db.Options{}), done
}

// zeroPage spoils a leaf of a table in a closed file. order is ASC for its first, and DESC for its last.
func zeroPage(t *testing.T, path, table, order string) {
	t.Helper()
	var page, size int64
	c := filetest.Client(t, path)
	noError(t, c.QueryRow(`SELECT pageno, pgsize FROM dbstat WHERE name = $1 AND pagetype = 'leaf' ORDER BY path `+order+` LIMIT 1`, table).Scan(&page, &size))
	noError(t, c.Close())
	file, err := os.ReadFile(path)
	noError(t, err)
	clear(file[(page-1)*size : page*size])
	noError(t, os.WriteFile(path, file, 0o600))
}

func wantActs(t *testing.T, database *DB, want ...string) {
	t.Helper()
	var got []string
	for _, d := range view(t, database, func(tx *outbox.Tx) ([]outbox.Difference, error) { return tx.DifferencesOfKind(outbox.OfAct, 0, 100) }) {
		var k outbox.KnownAct
		noError(t, json.Unmarshal(d.Known, &k))
		if k.AtTill != nil {
			k.Action, k.Detail = k.AtTill.Kind, k.AtTill.Amount
		}
		got = append(got, strings.Join(strings.Fields(strings.Join([]string{k.Action, k.Subject, k.CustomerID, k.Detail}, " ")), " "))
	}
	if !slices.Equal(got, want) {
		t.Errorf("the listed acts are %q, want %q", got, want)
	}
}

func setLetterhead(tx *outbox.Tx, name string) error {
	return shop.In(tx).SetLetterhead(shop.Letterhead{Name: name, Paper: shop.PaperPage}, "cli ana")
}

func TestRestoreLiftsNoPause(t *testing.T) {
	needsRestores(t)
	database := openNew(t)
	update(t, database, func(tx *outbox.Tx) error { return tx.PauseTarget("refund", "cli ana", "") })
	saved := backupOf(t, database).File
	update(t, database, func(tx *outbox.Tx) error {
		return errors.Join(tx.ResumeTarget("refund", "cli ana"), tx.PauseTarget("checkout", "cli ana", "a wrong price"), tx.Pause(true, "cli ana"),
			tx.PauseTarget("mail", "cli ana", ""), tx.ResumeTarget("mail", "cli ana"))
	})
	for range 2 {
		database, _ = restoreInto(t, database, saved)
		wantNumber(t, database, 1, `SELECT paused FROM relay_state`)
		wantNumber(t, database, 2, `SELECT count(*) FROM targets WHERE paused = 'operator'`)
		wantNumber(t, database, 2, `SELECT count(*) FROM targets WHERE paused = 'operator' AND (name = 'refund' OR paused_why = 'a wrong price')`)
		wantActs(t, database, "target resumed refund", "target paused checkout", "relay paused", "target paused mail", "target resumed mail")
	}
}

func TestRestoreRevivesNoTokenOfABox(t *testing.T) {
	needsRestores(t)
	database := openNew(t)
	add := func(tx *outbox.Tx, name, token string) error {
		return errOf(centre.In(tx).AddBox(name, secretOf(token), "cli ana"))
	}
	revoke := func(tx *outbox.Tx, name string) error { return errOf(centre.In(tx).RevokeBox(name, "cli ana")) }
	update(t, database, func(tx *outbox.Tx) error {
		return errors.Join(add(tx, "north", "stolen"), add(tx, "south", "leaked"), add(tx, "east", "kept"))
	})
	first := backupOf(t, database).File
	update(t, database, func(tx *outbox.Tx) error {
		return errors.Join(revoke(tx, "north"), revoke(tx, "south"), add(tx, "south", "second"), add(tx, "west", "new"))
	})
	second := backupOf(t, database).File
	for _, saved := range []string{first, first, second} {
		database, _ = restoreInto(t, database, saved)
		for token, want := range map[string]string{"stolen": "", "leaked": "", "kept": "east", "second": "south", "new": "west"} {
			noError(t, database.View(t.Context(), func(tx *outbox.Tx) error {
				if box, err := centre.In(tx).BoxOf(secretOf(token)); box.Name != want {
					t.Errorf("the token %q is that of the box %q (%v), want %q", token, box.Name, err, want)
				}
				return nil
			}))
		}
		wantActs(t, database)
	}
}

func TestRestoreListsTheActsOfPeople(t *testing.T) {
	needsRestores(t)
	database := openNew(t)
	update(t, database, func(tx *outbox.Tx) error { return setLetterhead(tx, "Old Name") })
	first := backupOf(t, database).File
	mailed(t, database, "7", `{}`)
	update(t, database, func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(1, operator.TicketAction{Do: outbox.ActDiscard, Reason: "Lupe Vega has moved", Who: "cli ana"})
		return errors.Join(err, setLetterhead(tx, "New Name"), shop.In(tx).NameCustomer("C-1", "Lupe Vega", "cli ana"),
			tx.Log("cli ana", "a line of a later release", "it", "Lupe Vega"))
	})
	second := backupOf(t, database).File
	for range 2 {
		database, _ = restoreInto(t, database, first)
		wantActs(t, database, "ticket discarded ticket mail:7", "letterhead set New Name", "credit set C-1", "a line of a later release it")
		fileHoldsNo(t, database, "Lupe")
	}
	database, _ = restoreInto(t, database, second)
	wantActs(t, database)
}

func TestRestoreListsTheCashThatHasLeftADrawer(t *testing.T) {
	needsRestores(t)
	database := openNew(t)
	moveCash := func(kind till.Kind, amount till.Typed) {
		act := till.CashAction{Request: till.Request{ID: string(kind), Till: "1", Who: "ana", Currency: "MXN"}, Kind: kind, Amount: amount, Note: "for Lupe"}
		update(t, database, func(tx *outbox.Tx) error { _, err := journal.In(tx).MoveCash(act, false); return err })
	}
	moveCash(till.Float, "500.00")
	first := backupOf(t, database).File
	moveCash(till.CashOut, "120.00")
	second := backupOf(t, database).File
	for range 2 {
		database, _ = restoreInto(t, database, first)
		wantActs(t, database, "out 120.00")
	}
	database, _ = restoreInto(t, database, second)
	wantActs(t, database)
}

func TestRoutineIsNoAct(t *testing.T) {
	needsRestores(t)
	database := openNew(t)
	saved := backupOf(t, database).File
	put(t, database, "mail", 1)
	update(t, database, func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "mail", URL: gate}}, "start")
		return errors.Join(err, login.In(tx).SetAccount("ana", login.RoleOperate, oldPassword, "cli ana"), logIn(tx, "ana", "hers"), newKey(tx, "1"),
			tx.Log("upkeep", "backups begun", "", ""), tx.Log("console as ana from ::1", "backup requested", "", ""))
	})
	for range 2 {
		database, _ = restoreInto(t, database, saved)
		wantActs(t, database)
	}
}

func TestManyActsAreListedAsFarAsTheLogReads(t *testing.T) {
	needsRestores(t)
	n := testrun.Size(1000, 100_000)
	database := openNew(t)
	saved := backupOf(t, database).File
	lines := make([][2]string, n)
	for i := range lines {
		lines[i] = [2]string{fmt.Sprint("C-", i), "5.00 MXN"}
	}
	update(t, database, func(tx *outbox.Tx) error {
		return errors.Join(outbox.LogAll(tx, "cli ana", outbox.LogCreditSet, lines), tx.Pause(true, "cli ana"))
	})
	damaged := backupOf(t, database).File
	if _, done := restoreInto(t, database, saved); done.Differences[outbox.OfAct] != int64(n+1) || len(done.NotCompared) > 0 {
		t.Errorf("want %d acts: %+v", n+1, done.Compared)
	}

	zeroPage(t, damaged, "operator_log", "ASC")
	done, counts := restoreOver(t, saved, damaged)
	if counts["act"] < n/2 || counts["act"] > n || !strings.Contains(strings.Join(done.NotCompared, ";"), "operator log") {
		t.Errorf("want the acts after the damaged page, and a word of it: %+v", done.Compared)
	}
	wantNumber(t, open(t, damaged, db.Options{}), 1, `SELECT paused FROM relay_state`)
}

func TestOlderFileGivesItsActs(t *testing.T) {
	needsRestores(t)
	older := olderFile(t, len(filetest.Steps(t))-3)
	replaced := bareCopy(t, older, `UPDATE relay_state SET paused = 1; INSERT INTO operator_log (at, who, action) VALUES (5, 'cli ana', 'relay paused')`)
	restoreOver(t, older, replaced)
	database := open(t, replaced, db.Options{})
	wantNumber(t, database, 1, `SELECT paused FROM relay_state`)
	wantActs(t, database, "relay paused")
}
