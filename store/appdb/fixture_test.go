package appdb

import (
	"database/sql"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

var (
	layer     = outboxtest.OnOutbox(func(db *outbox.DB) *outbox.DB { return db })
	noError   = outboxtest.NoError
	wantError = outboxtest.WantError
)

const createTable = `CREATE TABLE comanda_outbox (id INTEGER PRIMARY KEY AUTOINCREMENT, aggregate_id TEXT NOT NULL,
	effect_type TEXT NOT NULL, payload TEXT NOT NULL, idempotency_key TEXT NOT NULL UNIQUE);`

// insert is the statement that adds a row for each letter, with that letter as its key.
func insert(letters string) (text string) {
	for _, key := range letters {
		text += fmt.Sprintf(`INSERT INTO comanda_outbox VALUES (NULL, 'A', 'mail', '{}', '%c');`, key)
	}
	return text
}

// scene is a database of comanda beside an application's file.
type scene struct {
	*Reader
	t   *testing.T
	app string // its path
}

// newScene runs the statements in the application's file, and starts. Without any, that file does not exist.
func newScene(t *testing.T, statements string) *scene {
	pgtest.FileOnly(t, "only a file reads an application's table")
	s := &scene{Reader: &Reader{db: layer.New(t)}, t: t, app: filepath.Join(t.TempDir(), "app.db")}
	if statements != "" {
		s.exec(statements)
	}
	s.restart()
	return s
}

// restart replaces the reader, as a new process would.
func (s *scene) restart() { s.open(Options{Path: s.app}) }

func (s *scene) open(opt Options) {
	reader, err := New(s.t.Context(), s.db, opt)
	noError(s.t, err)
	s.t.Cleanup(reader.Close)
	s.Reader = reader
	outboxtest.Update(s.t, s.db, func(tx *outbox.Tx) error { return Attach(reader, tx) })
	s.FirstLook(s.t.Context())
}

func execIn(t *testing.T, path, statements string) {
	t.Helper()
	app, err := sql.Open(db.DriverName, path+"?_busy_timeout=60000&_synchronous=OFF")
	noError(t, err)
	defer app.Close()
	_, err = app.Exec(statements)
	noError(t, err)
}

func (s *scene) exec(statements string) {
	s.t.Helper()
	execIn(s.t, s.app, statements)
}

func (s *scene) sync() error {
	_, err := s.Sync(s.t.Context())
	return err
}

// column joins the values that a query finds in comanda's database.
func (s *scene) column(query, separator string) string {
	texts := outboxtest.View(s.t, s.db, func(tx *outbox.Tx) ([]string, error) {
		return db.Collect(outbox.SQL(tx), query, nil, db.ScanText)
	})
	return strings.Join(texts, separator)
}

func (s *scene) keys() string {
	return s.column(`SELECT idempotency_key FROM outbox WHERE status = 'pending' ORDER BY id`, "")
}

// wantKeys reads the table, and compares the keys of all pending tickets in their order.
func (s *scene) wantKeys(letters string) {
	s.t.Helper()
	noError(s.t, s.sync())
	if s.keys() != letters {
		s.t.Fatalf("the tickets are %q, want %q", s.keys(), letters)
	}
}

func (s *scene) wantUnread(rows int64) {
	s.t.Helper()
	status, err := StatusOf(s.t.Context(), s.db)
	noError(s.t, err)
	if status.Unread != rows || status.Error != "" {
		s.t.Fatalf("the status is %+v, want %d unread rows", status, rows)
	}
}
