package repair_test

import (
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"comanda/schema/till"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/lab/filetest"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/repair"
	"comanda/store/shop"
)

// root is the first page of a table, and a small one's only page.
func (s *shopFile) root(table string) int64 {
	s.Helper()
	if len(s.ask(`SELECT 1 FROM dbstat WHERE name = $1 AND pagetype = 'internal'`, table)) > 0 {
		return s.pages(table, "internal")[0]
	}
	return s.pages(table, "leaf")[0]
}

// empty writes the page of an empty table over a table's root. SQLite finds nothing wrong with that page.
func (s *shopFile) empty(table string) {
	s.Helper()
	const tableLeaf, tableInterior = 13, 5
	root := s.root(table)
	like := "retired_keys"
	if kind := s.page(root)[0]; kind == tableLeaf || kind == tableInterior {
		like = "deliveries"
	}
	s.write(root, s.page(s.root(like)))
}

func (s *shopFile) wantWhole() {
	s.Helper()
	if r := s.repair(); !r.Whole {
		s.Errorf("the file is not whole: %+v", r)
	}
}

// later is update at another millisecond than any earlier change.
func (s *shopFile) later(fn func(*outbox.Tx) error) {
	s.Helper()
	opt := quick
	opt.Now = func() time.Time { return time.Now().Add(time.Minute) }
	db, err := store.Open(s.Context(), s.path, opt)
	noError(s, err)
	noError(s, errors.Join(db.Update(s.Context(), fn), db.Close()))
}

const (
	refundsPaused = `(SELECT mode = 'real' AND paused = 'operator' FROM targets WHERE name = 'refund')`
	hasOwner      = `EXISTS (SELECT 1 FROM accounts WHERE role = 'operate')`
)

// keepOnePage leaves so few tickets done that the ledger has one page.
const keepOnePage = `DELETE FROM ledger WHERE effect_key NOT IN ('refund:ORD-1', 'refund:ORD-2');
	UPDATE outbox SET status = 'pending', processed_at = NULL WHERE id > 2`

func TestRepairOfAMisdirectedWrite(t *testing.T) {
	for _, c := range []struct {
		table, before  string
		isMoney        bool
		closed, stands string
	}{
		{"accounts", "", false, "users", hasOwner + ` AND EXISTS (SELECT 1 FROM operator_log WHERE subject = 'local login' AND detail = 'required')`},
		{"targets", "", false, "targets", refundsPaused},
		{"relay_state", "", false, "", `EXISTS (SELECT 1 FROM relay_state)`},
		{"credit_limits", "", false, "credit", `(SELECT limit_amount = '1000.00' FROM credit_limits)`},
		{"credit_book", "", false, "", `(SELECT mode = 'account' FROM credit_book)`},
		{"shop", "", false, "", `(SELECT name <> '' FROM shop)`},
		{"retention", "", false, "pruning", `(SELECT nightly = 0 FROM retention)`},
		{"ledger", keepOnePage, true, "", `(SELECT count(*) = 2 FROM ledger)`},
		{"ledger", keepOnePage + `; UPDATE ledger SET effect_type = 'inventory'`, true, "", `(SELECT count(*) = 2 FROM ledger)`}, // no index has these
		{"ledger", keepOnePage + `; UPDATE outbox SET status = 'pending', processed_at = NULL`, true, "", `1`},                   // only an index has these
	} {
		t.Run(c.table, func(t *testing.T) {
			s := newShop(t)
			if c.before != "" {
				s.exec(c.before)
			}
			s.empty(c.table)
			r := s.repair()
			if lossOf(r, c.table).Rows == 0 || r.Money != c.isMoney || (c.closed != "" && !slices.Contains(r.Closed, c.closed)) {
				t.Errorf("%+v", r)
			}
			s.want(`SELECT `+c.stands, "1")
			s.wantWhole()
		})
	}
	t.Run("another table's rows", func(t *testing.T) {
		s := newShop(t)
		s.exec(`CREATE TABLE pairs (a TEXT PRIMARY KEY, b INTEGER) WITHOUT ROWID; INSERT INTO pairs VALUES ('name ana', 7)`)
		s.write(s.root("targets"), s.page(s.root("pairs")))
		s.repair()
		s.want(`SELECT name, mode, paused FROM targets`, "refund real operator")
	})
	t.Run("the root of a large table", func(t *testing.T) {
		s := newShop(t)
		s.empty("orders")
		if r := s.repair(); !r.Whole || r.Orders != fixtureOrders {
			t.Errorf("%+v", r)
		}
	})
	t.Run("the balances", func(t *testing.T) {
		s := newShop(t)
		s.empty("credit_balances")
		s.wantWhole()
		s.want(`SELECT balance FROM credit_balances`, "800.00")
	})
	t.Run("the epochs", func(t *testing.T) {
		s := newShop(t)
		s.update(func(tx *outbox.Tx) error { return tx.Adopt("there", "ana") })
		s.empty("epochs")
		if r := s.repair(); !r.Money {
			t.Errorf("%+v", r)
		}
		s.wantWhole()
	})
	t.Run("only the guards know of the owner", func(t *testing.T) {
		s := newShop(t)
		s.exec(`DELETE FROM accounts; DROP TRIGGER operator_log_no_delete; DELETE FROM operator_log WHERE subject LIKE 'account %'`)
		request := repair.Request{File: s.path, HadOwner: true, MadeAt: backup.LineageAt(t.Context(), s.path).Own.MadeAt}
		repaired, err := store.Repair(t.Context(), request, quick)
		noError(t, err)
		defer repaired.Remove()
		if !slices.Contains(repaired.Closed, "users") {
			t.Errorf("%+v", repaired.Report)
		}
	})
}

func TestRepairOfADroppedWrite(t *testing.T) {
	lacks := func(name string) string {
		return `NOT EXISTS (SELECT 1 FROM accounts WHERE name = '` + name + `') AND ` + hasOwner
	}
	for name, c := range map[string]struct {
		table  string
		change func(*outbox.Tx) error
		stands string
	}{
		"a target's pause":  {"targets", func(tx *outbox.Tx) error { return tx.PauseTarget("refund", "ana", "") }, refundsPaused},
		"the relay's pause": {"relay_state", func(tx *outbox.Tx) error { return tx.Pause(true, "ana") }, `(SELECT paused FROM relay_state)`},
		"a lower limit": {"credit_limits", func(tx *outbox.Tx) error {
			return shop.In(tx).SetCredit(shop.Credit{CustomerID: "luz", Currency: "MXN", Limit: "10.00"}, "ana")
		}, `(SELECT limit_amount = '10.00' FROM credit_limits)`},
		"a password": {"accounts", func(tx *outbox.Tx) error {
			return login.In(tx).SetAccount("ana", login.RoleOperate, "$argon2id$new", "ana")
		}, lacks("ana")},
		"a role": {"accounts", func(tx *outbox.Tx) error { return login.In(tx).SetRole("beto", login.RoleView, "ana") }, lacks("beto")},
		"a cashier's rights": {"accounts", func(tx *outbox.Tx) error {
			return second(login.In(tx).SetRights(till.Cashier{Name: "beto"}, till.Rights{}, "ana"))
		}, lacks("beto")},
		"a token's secret": {"tokens", func(tx *outbox.Tx) error {
			return errors.Join(second(login.In(tx).RevokeToken("kiosk", "ana")),
				second(login.In(tx).PutToken(login.Token{Name: "kiosk", Role: login.RoleView}, [32]byte{2}, "ana")))
		}, `NOT EXISTS (SELECT 1 FROM tokens WHERE name = 'kiosk')`},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t)
			root := s.root(c.table)
			stale := s.page(root)
			s.later(c.change)
			s.write(root, stale)
			if r := s.repair(); lossOf(r, c.table).Rows == 0 {
				t.Errorf("%+v", r)
			}
			s.want(`SELECT `+c.stands, "1")
			s.wantWhole()
		})
	}
	t.Run("a discarded refund", func(t *testing.T) {
		s := newShop(t)
		s.exec(`UPDATE outbox SET status = 'review' WHERE id = 200`)
		leaf := last(s.pages("outbox", "leaf"))
		stale := s.page(leaf)
		s.exec(`UPDATE outbox SET status = 'discarded', processed_at = 1 WHERE id = 200`)
		s.write(leaf, stale)
		if r := s.repair(); !r.Money {
			t.Errorf("%+v", r)
		}
	})
}

func TestSoundFilesAreWhole(t *testing.T) {
	t.Run("after changes that lift guards, and a restore", func(t *testing.T) {
		s := newShop(t)
		backupFile := filetest.NewPath(t)
		noError(t, os.WriteFile(backupFile, s.bytes(""), 0o600))
		s.later(func(tx *outbox.Tx) error {
			return errors.Join(tx.Pause(true, "ana"), tx.Pause(false, "ana"), tx.PauseTarget("mail", "ana", ""), tx.ResumeTarget("mail", "ana"),
				tx.PauseTarget("refund", "ana", ""), second(tx.TargetLocal("refund", "ana")),
				shop.In(tx).SetCredit(shop.Credit{CustomerID: "luz", Currency: "MXN", Limit: "2000.00"}, "ana"), shop.In(tx).SetCustomerMode("luz", shop.ModeOrder, "ana"),
				second(login.In(tx).SetRights(till.Cashier{Name: "beto"}, till.Rights{}, "ana")), second(login.In(tx).RemoveAccount("beto", "ana")),
				login.In(tx).SetAccount("beto", login.RoleCashier, "$argon2id$again", "ana"), second(login.In(tx).SetPIN("beto", "$argon2id$pin", "ana")),
				login.In(tx).SetAccount("cai", login.RoleOperate, "$argon2id$cai", "ana"), second(login.In(tx).RemoveAccount("ana", "cai")), second(login.In(tx).RevokeToken("kiosk", "cai")))
		})
		s.wantWhole()
		_, err := store.Restore(t.Context(), backup.RestoreRequest{From: backupFile, To: s.path, Who: "ana"}, quick)
		noError(t, err)
		s.wantWhole()
	})
	t.Run("of each release", func(t *testing.T) {
		testrun.Slow(t, "repairs files")
		const released = "../../e2e/released/testdata/"
		files, _ := filepath.Glob(released + "*/*.db.gz") // the pattern is valid
		if len(files) == 0 {
			t.Fatal("there are no files of releases")
		}
		for _, file := range files {
			s := &shopFile{T: t, path: filetest.NewPath(t)}
			noError(t, os.WriteFile(s.path, unzip(t, file), 0o600))
			s.wantWhole()
		}
	})
}

func unzip(t *testing.T, path string) []byte {
	f, err := os.Open(path)
	noError(t, err)
	defer f.Close()
	r, err := gzip.NewReader(f)
	noError(t, err)
	content, err := io.ReadAll(r)
	noError(t, err)
	return content
}
