package store

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/shop"
)

const (
	oldPassword = "$argon2id$old"
	newPassword = "$argon2id$new"
)

func secretOf(name string) (secret [32]byte) {
	copy(secret[:], name)
	return secret
}

func errOf(_ bool, err error) error { return err }

func newKey(tx *outbox.Tx, public string) error {
	return tx.LogAct(outbox.OperatorAction{Who: "ana", Code: "backup.key_made", Action: "made", Subject: "recovery key", Detail: public})
}

func logIn(tx *outbox.Tx, name, secret string) error {
	return errOf(login.In(tx).BeginSession(login.NewSession{Secret: secretOf(secret), Account: name, Password: oldPassword}))
}

// keysBefore and keysAfter are who may enter the shop of changedKeys at its first backup, and at its end.
const (
	keysBefore = "ana operate old, eva operate old, luis cashier old, rosa view old; leaked operate, till send; key 1"
	keysAfter  = "ana view old, eva operate new, paco operate new, rosa view old; fresh view, till send, refunds wait; key 2"
)

// changedKeys is a closed shop whose keys have changed in every way after the backup first, and before the backup second.
func changedKeys(t *testing.T) (path, first, second string) {
	pgtest.FileOnly(t, "backups")
	testrun.Slow(t, "restores several files")
	db := open(t, filetest.NewPath(t), db.Options{})
	noError(t, db.Update(t.Context(), func(tx *outbox.Tx) error {
		return errors.Join(login.In(tx).SetAccount("ana", login.RoleOperate, oldPassword, ""), login.In(tx).SetAccount("eva", login.RoleOperate, oldPassword, ""),
			login.In(tx).SetAccount("luis", login.RoleCashier, oldPassword, ""), login.In(tx).SetAccount("rosa", login.RoleView, oldPassword, ""),
			errOf(login.In(tx).PutToken(login.Token{Name: "leaked", Role: login.RoleOperate}, secretOf("leaked"), "")),
			errOf(login.In(tx).PutToken(login.Token{Name: "till", Role: login.RoleSend}, secretOf("till"), "")),
			logIn(tx, "rosa", "stolen"), logIn(tx, "rosa", "her own"), logIn(tx, "eva", "eva's"), newKey(tx, "1"))
	}))
	first = backupOf(t, db).File
	time.Sleep(2 * time.Millisecond)
	noError(t, db.Update(t.Context(), func(tx *outbox.Tx) error {
		stolen, _, err := login.In(tx).Session(secretOf("stolen"))
		return errors.Join(err, errOf(login.In(tx).EndSession(stolen.ID, "", "", "session ended")),
			login.In(tx).SetAccount("paco", login.RoleOperate, newPassword, ""), login.In(tx).SetRole("ana", login.RoleView, ""), login.In(tx).SetAccount("eva", login.RoleOperate, newPassword, ""),
			errOf(login.In(tx).RemoveAccount("luis", "")), errOf(login.In(tx).RevokeToken("leaked", "")), errOf(login.In(tx).RevokeToken("till", "")),
			errOf(login.In(tx).PutToken(login.Token{Name: "till", Role: login.RoleSend, HoldRefunds: true}, secretOf("second till"), "")),
			errOf(login.In(tx).PutToken(login.Token{Name: "fresh", Role: login.RoleView}, secretOf("fresh"), "")), newKey(tx, "2"))
	}))
	second = backupOf(t, db).File
	noError(t, db.Close())
	return db.Path(), first, second
}

// restoreKeys restores, and says who may enter then and whose sessions go on.
func restoreKeys(t *testing.T, request backup.RestoreRequest) (kept backup.Access, keys string, sessions []string) {
	t.Helper()
	r, err := Restore(t.Context(), request, db.Options{})
	noError(t, err)
	db := open(t, request.To, db.Options{MustExist: true})
	defer db.Close()
	noError(t, db.View(t.Context(), func(tx *outbox.Tx) error {
		accounts, errAccounts := login.In(tx).Accounts()
		tokens, errTokens := login.In(tx).Tokens()
		logins, errLogins := login.In(tx).Sessions()
		key, errKey := tx.LastActOf("recovery key", "backup.key_made")
		var users, programs []string
		for _, a := range accounts {
			users = append(users, a.Name+" "+a.Role+" "+strings.TrimPrefix(a.Password, "$argon2id$"))
		}
		for _, token := range tokens {
			programs = append(programs, token.Name+" "+token.Allowed())
		}
		for _, s := range logins {
			sessions = append(sessions, s.Account)
		}
		keys = fmt.Sprintf("%s; %s; key %s", strings.Join(users, ", "), strings.Join(programs, ", "), key.Detail)
		return errors.Join(errAccounts, errTokens, errLogins, errKey)
	}))
	return r.Access, keys, sessions
}

func TestRestoreKeepsTodaysKeys(t *testing.T) {
	path, first, _ := changedKeys(t)
	for range 2 { // the second replaces a file that was itself restored
		kept, keys, sessions := restoreKeys(t, backup.RestoreRequest{From: first, To: path})
		if keys != keysAfter || !slices.Equal(sessions, []string{"rosa"}) {
			t.Errorf("%s, with the sessions of %v", keys, sessions)
		}
		if kept.Changes != 7 || !kept.NewerKey || len(kept.Users)+len(kept.Tokens) > 0 {
			t.Errorf("%+v", kept)
		}
	}
}

func TestKeysAreKeptUnderAClockThatWentBack(t *testing.T) {
	path, first, _ := changedKeys(t)
	late := bareCopy(t, path, `DROP TRIGGER operator_log_no_update; UPDATE operator_log SET at = 1 WHERE action IN ('token revoked', 'account removed')`)
	if _, keys, _ := restoreKeys(t, backup.RestoreRequest{From: first, To: late}); keys != keysAfter {
		t.Error(keys)
	}
}

func TestNewBoxGetsTheBackupsKeys(t *testing.T) {
	path, first, second := changedKeys(t)
	var name string
	client := filetest.Client(t, path)
	noError(t, errors.Join(client.QueryRow(`SELECT name FROM shop`).Scan(&name), client.Close()))
	for _, shopName := range []string{"another", name} {
		box := open(t, filetest.NewPath(t), db.Options{})
		noError(t, box.Update(t.Context(), func(tx *outbox.Tx) error {
			return errors.Join(shop.In(tx).NameShop(shopName, ""), login.In(tx).SetAccount("eva", login.RoleOperate, newPassword, ""), login.In(tx).SetAccount("installer", login.RoleOperate, newPassword, ""), newKey(tx, "trial"))
		}))
		noError(t, box.Close())
		kept, keys, sessions := restoreKeys(t, backup.RestoreRequest{From: first, To: box.Path()})
		if listed := fmt.Sprint(kept.Users, kept.Tokens); keys != keysBefore || sessions != nil || listed != "[ana eva luis rosa] [leaked till]" {
			t.Errorf("over %s: %s; sessions of %v; listed are %s", shopName, keys, sessions, listed)
		}
		if _, keys, _ := restoreKeys(t, backup.RestoreRequest{From: second, To: box.Path()}); keys != keysAfter {
			t.Errorf("a newer backup after an older one: %s", keys)
		}
	}
}

func TestDamagedFileGivesTheKeysThatItCan(t *testing.T) {
	path, first, _ := changedKeys(t)
	spoil := func(tables ...string) string {
		spoilt := bareCopy(t, path, `SELECT 1`)
		content, client := contentOf(spoilt), filetest.Client(t, path)
		defer client.Close()
		for _, table := range tables {
			var at int
			noError(t, client.QueryRow(`SELECT (rootpage - 1) * page_size FROM sqlite_schema, pragma_page_size WHERE name = $1`, table).Scan(&at))
			copy(content[at:], "xxxxxxxx")
		}
		noError(t, os.WriteFile(spoilt, content, 0o600))
		return spoilt
	}
	cut := bareCopy(t, path, `CREATE TABLE filler AS SELECT zeroblob(400000)`)
	noError(t, os.Truncate(cut, fileSize(cut)-100000))
	for name, c := range map[string]struct{ file, keys, listed string }{
		"cut":        {cut, keysAfter, "[] []"},
		"its orders": {spoil("orders", "shop"), keysAfter, "[] []"},
		"its tokens": {spoil("tokens"), "ana view old, eva operate new, paco operate new, rosa view old; till send; key 2", "[] [till]"},
		"its users":  {spoil("accounts"), "ana operate old, eva operate old, rosa view old; fresh view, till send, refunds wait; key 2", "[ana eva rosa] []"},
		"its log":    {spoil("operator_log"), strings.Replace(keysAfter, "key 2", "key 1", 1), "[] []"},
	} {
		kept, keys, _ := restoreKeys(t, backup.RestoreRequest{From: first, To: c.file})
		if listed := fmt.Sprint(kept.Users, kept.Tokens); keys != c.keys || listed != c.listed {
			t.Errorf("%s: %s; listed are %s", name, keys, listed)
		}
	}
}

func TestRestoreLocksNoOwnerOut(t *testing.T) {
	path, first, _ := changedKeys(t)
	// A visitor with the code is given an owner of the backup: ana is none any more, and eva has another password.
	for _, name := range []string{"ana", "eva"} {
		visitor := backup.Visitor{Secret: secretOf("visitor"), Account: name, Password: oldPassword}
		_, keys, sessions := restoreKeys(t, backup.RestoreRequest{From: first, To: bareCopy(t, path, `SELECT 1`), Visitor: visitor})
		if keys != keysAfter || sessions[0] != "eva" {
			t.Errorf("as %s: %s, with the sessions of %v", name, keys, sessions)
		}
	}
	kept, keys, _ := restoreKeys(t, backup.RestoreRequest{From: first, To: bareCopy(t, path, `DELETE FROM sessions; DELETE FROM accounts`)})
	if !strings.HasPrefix(keys, "ana operate old, eva operate old;") || fmt.Sprint(kept.Users) != "[ana eva]" {
		t.Errorf("over a file without users: %s; listed are %v", keys, kept.Users)
	}
}

func TestRealShopIsNoTrial(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	empty := backupOf(t, openNew(t)).File
	const order = `INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at)
		VALUES ('o', 'e', 'c', '1', 'MXN', '', '', 1, 'inventory', 1);`
	withGateway := open(t, bareCopy(t, empty, order), db.Options{})
	noError(t, withGateway.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: outbox.LedgerRefund, URL: "https://gateway.example"}}, "ana")
		return err
	}))
	withDebt := bareCopy(t, empty, `INSERT INTO credit_entries (seq, entry_key, customer_id, currency, kind, order_id, amount, balance, note, who, at)
		VALUES (1, 'k', 'c', 'MXN', 'charge', '', '9', '9', '', '', 1)`)
	for path, traded := range map[string]bool{bareCopy(t, empty, order): false, withGateway.Path(): true, withDebt: true} {
		g, err := backup.SummaryAt(t.Context(), path)
		noError(t, err)
		if g.Traded != traded {
			t.Errorf("%+v, want Traded to be %t", g, traded)
		}
	}
}

// Both the backup and the replaced file may have the newer limits, and neither may turn a limited login into a full one.
func TestRestoreKeepsLimitsAndTheLocalLogin(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Slow(t, "restores a file")
	limit := func(tx *outbox.Tx, name string, signals ...string) error {
		limits := &login.Limits{Signals: signals}
		return errors.Join(login.In(tx).PutAccount(login.Account{Name: name, Password: oldPassword, Limits: limits}, ""), errOf(login.In(tx).RevokeToken(name, "")),
			errOf(login.In(tx).PutToken(login.Token{Name: name, Role: login.RoleLimited, Limits: limits}, secretOf(fmt.Sprint(name, signals)), "")))
	}
	database := open(t, filetest.NewPath(t), db.Options{})
	noError(t, database.Update(t.Context(), func(tx *outbox.Tx) error {
		return errors.Join(login.In(tx).SetAccount("ana", login.RoleOperate, oldPassword, ""), login.In(tx).SetAccount("eva", login.RoleOperate, oldPassword, ""),
			limit(tx, "luis", "a"), limit(tx, "rosa", "a", "b"), login.In(tx).ChooseLocalLogin(login.LocalLoginOptional, ""))
	}))
	backupFile := backupOf(t, database).File
	time.Sleep(2 * time.Millisecond)
	noError(t, database.Update(t.Context(), func(tx *outbox.Tx) error {
		return errors.Join(limit(tx, "eva", "c"), limit(tx, "rosa", "b"), login.In(tx).ChooseLocalLogin(login.LocalLoginRequired, ""))
	}))
	noError(t, database.Close())

	for to, want := range map[string]string{
		database.Path():     "required; ana <nil>; eva signals c; luis signals a; rosa signals b; signals c; signals a; signals b",
		filetest.NewPath(t): "optional; ana <nil>; eva <nil>; luis signals a; rosa signals a, b; signals a; signals a, b",
	} {
		_, err := Restore(t.Context(), backup.RestoreRequest{From: backupFile, To: to}, db.Options{})
		noError(t, err)
		noError(t, open(t, to, db.Options{MustExist: true}).View(t.Context(), func(tx *outbox.Tx) error {
			local, errLocal := login.In(tx).LocalLogin()
			accounts, errAccounts := login.In(tx).Accounts()
			tokens, errTokens := login.In(tx).Tokens()
			got := local.Choice
			for _, a := range accounts {
				got += fmt.Sprint("; ", a.Name, " ", a.Limits)
			}
			for _, token := range tokens {
				got += fmt.Sprint("; ", token.Limits)
			}
			if got != want {
				t.Errorf("the restored file has %s, want %s", got, want)
			}
			return errors.Join(errLocal, errAccounts, errTokens)
		}))
	}
}
