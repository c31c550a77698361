package repair_test

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"comanda/schema"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/lab/filetest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/repair"
	"comanda/store/shop"
	"comanda/store/shop/shoptest"
)

var (
	noError = outboxtest.NoError
	quick   = db.Options{Readers: 1, Synchronous: "OFF"}
)

// shopFile is a closed file that a test damages.
type shopFile struct {
	*testing.T
	path string
}

const fixtureOrders = 200

const sqlApplication = `
CREATE TABLE notes (id INTEGER PRIMARY KEY AUTOINCREMENT, title TEXT UNIQUE ON CONFLICT REPLACE, weight REAL, body BLOB,
	size AS (length(body)), loud TEXT AS (upper(title)) STORED);
CREATE TABLE tags (note INTEGER, tag TEXT, rank, PRIMARY KEY (tag, note DESC)) WITHOUT ROWID;
CREATE INDEX tags_by_rank ON tags (rank);
CREATE TABLE fired (title);
CREATE TRIGGER notes_new AFTER INSERT ON notes BEGIN INSERT INTO fired VALUES (NEW.title); END;
CREATE VIEW titles AS SELECT title FROM notes;
CREATE VIRTUAL TABLE words USING fts5 (text);
INSERT INTO words VALUES ('café de olla');
INSERT INTO notes (title, weight, body) VALUES ('empty', 2, X''), ('', -0.5, NULL), ('a' || char(0) || 'b', 1e300, randomblob(20000)), ('gone', 0, NULL);
DELETE FROM notes WHERE title = 'gone';
ALTER TABLE notes ADD COLUMN added TEXT DEFAULT 'later';
ALTER TABLE letterhead ADD COLUMN slogan TEXT;
INSERT INTO letterhead (id, name, note, language, paper, slogan) VALUES (1, 'Centro', '', '', '80', 'since 1950');
WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 600)
	INSERT INTO tags SELECT i, printf('%030d', i), -9007199254740993 * (i % 2) - i FROM n;
CREATE TABLE spare (body);
INSERT INTO spare VALUES (randomblob(40000));
DELETE FROM spare`

// Every refund but the last ten was sent. ORD-7 has an event on overflow pages.
const sqlSent = `
INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, outcome, kind, target, seq)
	SELECT id, 't', 1, 1, 'done', 'send', 'refund', seq FROM outbox WHERE id <= 190;
INSERT INTO ledger (effect_key, order_id, effect_type, status, how, seq) SELECT idempotency_key, aggregate_id, 'refund', 'done', 'remote', seq FROM outbox WHERE id <= 190;
UPDATE outbox SET status = 'done', processed_at = 1, wire_key = (SELECT name FROM shop) || '_refund_' || aggregate_id WHERE id <= 190;
UPDATE events SET body = CAST(printf('%.12000c', 'x') AS BLOB) WHERE event_id = 'EVT-7';
INSERT INTO limited_refunds (ticket_id, counted_at) VALUES (1, 1);
INSERT INTO home (id, machine) VALUES (1, 'here')`

var fixture struct {
	once  sync.Once
	bytes []byte
}

// newShop has real refunds, users, a debt, every guard, and an application's own tables.
func newShop(t *testing.T) *shopFile {
	testrun.Slow(t, "repairs files")
	fixture.once.Do(func() {
		s := &shopFile{T: t, path: storetest.File(t, "comanda.db")}
		s.update(fillShop)
		s.exec(sqlSent)
		s.exec(sqlApplication)
		fixture.bytes = s.bytes("")
	})
	s := &shopFile{T: t, path: filetest.NewPath(t)}
	noError(t, os.WriteFile(s.path, fixture.bytes, 0o600))
	return s
}

func fillShop(tx *outbox.Tx) error {
	failures := []error{
		shop.In(tx).BeginSetUp("counter", "MXN", "ana"),
		login.In(tx).SetAccount("ana", login.RoleOperate, "$argon2id$ana", "ana"),
		login.In(tx).SetAccount("beto", login.RoleCashier, "$argon2id$beto", "ana"),
		shop.In(tx).SetCredit(shop.Credit{CustomerID: "luz", Currency: "MXN", Limit: "1000.00"}, "ana"),
		shop.In(tx).SetCustomerMode("luz", shop.ModeAccount, "ana"),
		shop.In(tx).SetBookMode(shop.ModeOrder, "ana"),
		shop.In(tx).SetBookMode(shop.ModeAccount, "ana"),
		second(tx.MakeReal([]outbox.TargetAddress{{Name: "refund", URL: "https://pay.example/refunds"}}, "ana")),
		second(login.In(tx).PutToken(login.Token{Name: "kiosk", Role: login.RoleView}, [32]byte{1}, "ana")),
		third(shop.In(tx).NoteEntry("c1", shop.Entry{Kind: shop.EntryCharge, CustomerID: "luz", Currency: "MXN", Amount: "900.00", Who: "ana"})),
		third(shop.In(tx).NoteEntry("p1", shop.Entry{Kind: shop.EntryPayment, CustomerID: "luz", Currency: "MXN", Amount: "100.00", Who: "ana"})),
		second(journal.In(tx).MoveCash(till.CashAction{Request: till.Request{ID: "f1", Currency: "MXN", Who: "ana"}, Kind: till.Float, Amount: "500"}, false)),
	}
	for i := 1; i <= fixtureOrders; i++ {
		failures = append(failures, shoptest.Accept(shop.In(tx), fmt.Sprint(i)))
	}
	return errors.Join(failures...)
}

func second[T any](_ T, err error) error        { return err }
func third[T, U any](_ T, _ U, err error) error { return err }

func (s *shopFile) exec(text string, args ...any) {
	s.Helper()
	storetest.Exec(s, s.path, text, args...)
}

// open runs fn on the file as a start finds it.
func (s *shopFile) open(fn func(*store.DB)) {
	s.Helper()
	db, err := store.Open(s.Context(), s.path, quick)
	noError(s, err)
	fn(db)
	noError(s, db.Close())
}

func (s *shopFile) update(fn func(*outbox.Tx) error) {
	s.Helper()
	s.open(func(db *store.DB) { noError(s, db.Update(s.Context(), fn)) })
}

func (s *shopFile) bytes(suffix string) []byte {
	s.Helper()
	content, err := os.ReadFile(s.path + suffix)
	noError(s, err)
	return content
}

// ask returns the rows of a query, each as text.
func (s *shopFile) ask(query string, args ...any) (all []string) {
	s.Helper()
	client := storetest.Client(s, s.path)
	defer client.Close()
	rows, err := client.Query(query, args...)
	noError(s, err)
	defer rows.Close()
	columns, err := rows.Columns()
	noError(s, err)
	values := make([]any, len(columns))
	into := make([]any, len(columns))
	for i := range into {
		into[i] = &values[i]
	}
	for rows.Next() {
		noError(s, rows.Scan(into...))
		all = append(all, strings.TrimSpace(fmt.Sprintln(values...)))
	}
	noError(s, rows.Err())
	return all
}

func (s *shopFile) want(query string, want ...string) {
	s.Helper()
	if got := s.ask(query); !slices.Equal(got, want) {
		s.Errorf("%s\ngives %q, want %q", query, got, want)
	}
}

// pages lists those of a table or an index that are "leaf", "internal" or "overflow", in the order of its keys.
func (s *shopFile) pages(name, kind string) (numbers []int64) {
	s.Helper()
	for _, row := range s.ask(`SELECT pageno FROM dbstat WHERE name = $1 AND pagetype = $2 ORDER BY path`, name, kind) {
		var number int64
		_, err := fmt.Sscan(row, &number)
		noError(s, err)
		numbers = append(numbers, number)
	}
	if len(numbers) == 0 {
		s.Fatalf("%s has no %s page", name, kind)
	}
	return numbers
}

func last(pages []int64) int64 { return pages[len(pages)-1] }

func (s *shopFile) page(number int64) []byte {
	return s.bytes("")[(number-1)*schema.PageSize : number*schema.PageSize]
}

func (s *shopFile) write(number int64, page []byte) {
	s.Helper()
	f, err := os.OpenFile(s.path, os.O_WRONLY, 0)
	noError(s, err)
	_, err = f.WriteAt(page, (number-1)*schema.PageSize)
	noError(s, errors.Join(err, f.Close()))
}

func (s *shopFile) blank(numbers ...int64) {
	s.Helper()
	for _, number := range numbers {
		s.write(number, make([]byte, schema.PageSize))
	}
}

// repair installs the repaired file, and sees that a start would take orders on it.
func (s *shopFile) repair() repair.Report {
	s.Helper()
	repaired, err := store.Repair(s.Context(), repair.Request{File: s.path, Who: "ana"}, quick)
	noError(s, err)
	defer repaired.Remove()
	noError(s, repaired.Install(s.Context(), false, nil))
	if len(repaired.Findings) > 0 {
		s.Errorf("a backup of the repaired file would not be verified: %q", repaired.Findings)
	}
	s.open(func(db *store.DB) {
		_, err := db.Backups.CheckFile(s.Context(), false)
		noError(s, errors.Join(err, db.Damage()))
	})
	return repaired.Report
}

func lossOf(r repair.Report, table string) repair.Loss {
	for _, l := range r.Losses {
		if l.Table == table {
			return l
		}
	}
	return repair.Loss{}
}
