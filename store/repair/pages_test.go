package repair_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/schema"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/platform"
	"comanda/store/repair"
)

// contents lists the rows that a repair without a loss must keep.
func (s *shopFile) contents() (all []string) {
	for _, query := range []string{`SELECT type, name, sql FROM sqlite_schema ORDER BY type = 'trigger', CASE type WHEN 'trigger' THEN rowid END, name`,
		`SELECT rowid, * FROM orders`, `SELECT rowid, * FROM events`, `SELECT * FROM outbox`, `SELECT * FROM ledger`, `SELECT * FROM attempts`,
		`SELECT * FROM ticket_counts`, `SELECT * FROM credit_balances`, `SELECT * FROM drawers`, `SELECT * FROM till_totals`, `SELECT * FROM index_totals`,
		`SELECT * FROM targets`, `SELECT * FROM epochs`, `SELECT * FROM schema_steps`, `SELECT * FROM letterhead`,
		`SELECT *, typeof(body), typeof(weight) FROM notes`, `SELECT * FROM tags`, `SELECT * FROM fired`, `SELECT * FROM words('olla')`,
		`SELECT * FROM sqlite_sequence WHERE name IN ('notes', 'outbox') ORDER BY name`} {
		all = append(all, s.ask(query)...)
	}
	return all
}

func TestRepairOfEachKindOfPage(t *testing.T) {
	original := newShop(t)
	contents := original.contents()
	first := func(name, kind string) int64 { return original.pages(name, kind)[0] }

	for name, page := range map[string]int64{
		"the header":                 1,
		"the pointer map":            2,
		"the freelist":               int64(binary.BigEndian.Uint32(original.page(1)[32:])),
		"a leaf of sqlite_schema":    first("sqlite_schema", "leaf"),
		"an index":                   first("outbox_order_id", "leaf"),
		"the root of a table":        first("orders", "internal"),
		"an empty table with a key":  first("sales", "leaf"),
		"the sequence":               first("sequence", "leaf"),
		"the counts of tickets":      first("ticket_counts", "leaf"),
		"the balances":               first("credit_balances", "leaf"),
		"the drawers":                first("drawers", "leaf"),
		"the totals of paid-up debt": first("index_totals", "leaf"),
	} {
		t.Run("nothing is lost with "+name, func(t *testing.T) {
			s := newShop(t)
			s.blank(page)
			r := s.repair()
			if !r.Whole || r.Money || r.BrokenPages != 1 || len(r.Closed) > 0 || r.Orders != fixtureOrders {
				t.Errorf("%+v", r)
			}
			if diff := cmp.Diff(contents, s.contents()); diff != "" {
				t.Errorf("%.2000s", diff)
			}
			s.want(`SELECT value > (SELECT max(seq) FROM outbox) FROM sequence`, "1")
		})
	}

	for name, c := range map[string]struct {
		page           int64
		table          string
		exact, isMoney bool
		named          string
	}{
		"a leaf":                    {first("orders", "leaf"), "orders", true, true, "ORD-1"},
		"a first overflow page":     {first("events", "overflow"), "events", true, true, "EVT-7"},
		"a last overflow page":      {last(original.pages("events", "overflow")), "events", true, true, "EVT-7"},
		"a leaf without rowids":     {first("ledger", "leaf"), "ledger", true, true, ""},
		"a root without rowids":     {first("tags", "internal"), "tags", true, false, ""},
		"a table without any index": {first("fired", "leaf"), "fired", false, false, ""},
	} {
		t.Run("the loss is told of "+name, func(t *testing.T) {
			s := newShop(t)
			s.blank(c.page)
			r := s.repair()
			l := lossOf(r, c.table)
			if r.Whole || r.Money != c.isMoney || l.Table == "" || (c.exact && l.Rows == 0) || (c.named != "" && !slices.Contains(l.Names, c.named)) {
				t.Fatalf("%+v", r)
			}
			s.want(`SELECT count(*) FROM epochs`, "1")
			if c.exact { // so the rows after the broken page were copied
				s.want(fmt.Sprintf(`SELECT count(*) + %d FROM %s`, l.Rows-l.Rebuilt, c.table), original.ask(`SELECT count(*) FROM `+c.table)...)
			}
			s.want(`SELECT count(*) FROM events WHERE instr(body, zeroblob(100))`, "0")
		})
	}

	t.Run("zeros in an application's row are kept and told", func(t *testing.T) {
		s := newShop(t)
		s.blank(last(s.pages("notes", "overflow")))
		if r := s.repair(); r.Whole || lossOf(r, "notes").Suspect != 1 {
			t.Errorf("%+v", r)
		}
		s.want(`SELECT count(*) FROM notes`, "3")
	})
	t.Run("an application's lost definitions are told", func(t *testing.T) {
		s := newShop(t)
		s.blank(last(s.pages("sqlite_schema", "leaf")))
		if r := s.repair(); r.Whole || lossOf(r, "sqlite_schema").Topic != "application" || r.Money {
			t.Errorf("%+v", r)
		}
	})
	t.Run("a virtual table with a hole begins empty", func(t *testing.T) {
		s := newShop(t)
		s.blank(s.pages("words_data", "leaf")[0])
		if r := s.repair(); !lossOf(r, "words").Emptied || r.Money {
			t.Errorf("%+v", r)
		}
		s.want(`SELECT count(*) FROM words`, "0")
		s.want(`SELECT c0 FROM damaged_words_content`, "café de olla")
	})
	t.Run("a file that is cut short", func(t *testing.T) {
		s := newShop(t)
		noError(t, os.Truncate(s.path, last(s.pages("orders", "leaf"))*schema.PageSize-100))
		if r := s.repair(); !r.Money || r.Orders == 0 || r.Orders == fixtureOrders || lossOf(r, "orders").Table == "" {
			t.Errorf("%+v", r)
		}
	})
}

// Noise in a page's header and cell pointers leads the reader to bytes that are no cells.
func TestRepairOfGarbledPages(t *testing.T) {
	for seed := range testrun.Size(8, 30) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := newShop(t)
			random := rand.New(rand.NewPCG(uint64(seed), 1))
			pages := int64(len(s.bytes("")) / schema.PageSize)
			for range 25 {
				number := 2 + random.Int64N(pages-1)
				page := s.page(number)
				page[random.IntN(24)] = byte(random.Uint32())
				s.write(number, page)
			}
			if r := s.repair(); r.Orders != fixtureOrders && !r.Money {
				t.Errorf("%+v", r)
			}
		})
	}
}

// A disk that drops a write leaves the page as it was. Here that is a root whose children were freed since.
func TestRepairCopiesNoFreePage(t *testing.T) {
	s := newShop(t)
	root := s.pages("tags", "internal")[0]
	stale := s.page(root)
	s.exec(`PRAGMA secure_delete = OFF; DELETE FROM tags`)
	s.write(root, stale)
	if !bytes.Contains(s.bytes(""), fmt.Appendf(nil, "%030d", 1)) {
		t.Fatal("the free pages have no rows")
	}
	s.repair()
	s.want(`SELECT count(*) FROM tags WHERE note IN (1, 600)`, "0")
}

// crash leaves three commits in the -wal.
func (s *shopFile) crash() *shopFile {
	client := storetest.Client(s, s.path)
	for i := range 3 {
		filetest.Exec(s, client, `INSERT INTO fired VALUES ($1)`, fmt.Sprint("commit ", i))
	}
	crashed := &shopFile{T: s.T, path: filetest.NewPath(s)}
	filetest.CopyOpen(s, s.path, crashed.path)
	filetest.CopyOpen(s, s.path+"-wal", crashed.path+"-wal")
	return crashed
}

func TestRepairReadsTheWAL(t *testing.T) {
	const commits = `SELECT count(*) FROM fired WHERE title LIKE 'commit%'`
	t.Run("a crash", func(t *testing.T) {
		s := newShop(t)
		index := s.pages("outbox_order_id", "leaf")[0]
		s.exec(`UPDATE home SET used_by = 'killed'`)
		s = s.crash()
		s.blank(index)
		file := s.bytes("")
		wal := s.bytes("-wal")
		r := s.repair()
		if !r.Whole || !bytes.Equal(s.bytes(".before-restore-1"), file) || !bytes.Equal(s.bytes(".before-restore-1-wal"), wal) {
			t.Errorf("the damaged file or its -wal has changed, or: %+v", r)
		}
		s.want(commits, "3")
		s.want(`SELECT used_by FROM home`, "") // or the start would take it for a copy
	})
	t.Run("a broken frame", func(t *testing.T) {
		s := newShop(t).crash()
		wal := s.bytes("-wal")
		wal[len(wal)/2]++
		noError(t, os.WriteFile(s.path+"-wal", wal, 0o600))
		if r := s.repair(); !r.NewestLost || !r.Money || !slices.Contains(r.Closed, "relay") {
			t.Errorf("%+v", r)
		}
		s.want(commits, "1")
	})
	t.Run("a -wal that is older than the file", func(t *testing.T) {
		const commit = `BEGIN; INSERT INTO fired VALUES ('commit'); UPDATE sequence SET value = value + 1; COMMIT`
		s := newShop(t)
		client := storetest.Client(s, s.path)
		filetest.Exec(s, client, commit)
		filetest.CopyOpen(s, s.path+"-wal", s.path+".old")
		filetest.Exec(s, client, commit)
		noError(t, client.Close())
		noError(t, os.Rename(s.path+".old", s.path+"-wal"))
		if r := s.repair(); !r.Money {
			t.Errorf("%+v", r)
		}
		s.want(commits, "2")
	})
	t.Run("an undo keeps the evidence of lost commits", func(t *testing.T) {
		s := newShop(t)
		platform.SetWatermark(s.path, 1)
		if len(platform.Watermarks(s.path)) == 0 {
			t.Log("this filesystem keeps no watermarks")
			return
		}
		noError(t, os.WriteFile(s.path+".relay-dead", []byte("s000000000099999\n"), 0o600))
		repaired, err := store.Repair(t.Context(), repair.Request{File: s.path}, quick)
		noError(t, err)
		defer repaired.Remove()
		noError(t, repaired.Install(t.Context(), false, nil))
		noError(t, repaired.Undo())
		if r := s.repair(); !r.NewestLost {
			t.Errorf("%+v", r)
		}
	})
	t.Run("a dead process has acknowledged more", func(t *testing.T) {
		s := newShop(t)
		noError(t, os.WriteFile(s.path+".relay-dead", []byte("s000000000099999\n"), 0o600))
		if r := s.repair(); !r.NewestLost || !r.Money {
			t.Errorf("%+v", r)
		}
		s.want(`SELECT value > 99999 FROM sequence`, "1")
	})
}

// olderShop is a file of schema 60 with three orders.
func olderShop(t *testing.T) *shopFile {
	s := &shopFile{T: t, path: filepath.Join(filepath.Dir(newShop(t).path), "older.db")}
	steps := filetest.Steps(t)[:60]
	db, err := db.Open(t.Context(), s.path, db.Options{Readers: 1, Synchronous: "OFF", Steps: func() ([]schema.Step, error) { return steps, nil }})
	noError(t, err)
	noError(t, db.Close())
	s.exec(`INSERT INTO events (event_id, order_id, body, received_at) SELECT value, value, X'7B7D', 1 FROM json_each('["a","b","c"]');
	INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at)
		SELECT order_id, event_id, 'luz', '10.00', 'MXN', '', '', 0, 'refund', 1 FROM events;
	INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) SELECT order_id, 'issue_refund', '{"amount":10.00,"currency":"MXN"}', 'refund:' || order_id FROM orders`)
	return s
}

func TestRepairOfAnOlderFile(t *testing.T) {
	s := olderShop(t)
	s.blank(s.pages("outbox", "leaf")[0])
	if r := s.repair(); lossOf(r, "outbox").Rebuilt != 3 {
		t.Errorf("%+v", r)
	}
	s.want(`SELECT user_version FROM pragma_user_version`, fmt.Sprint(len(filetest.Steps(t))))
	s.want(`SELECT status, payload FROM outbox WHERE aggregate_id = 'b'`, `review {"amount":10.00,"currency":"MXN"}`)

	// Its tables don't lie where those of a new file do, so they are known by their records.
	s = olderShop(t)
	s.open(func(*store.DB) {})
	leaves := s.pages("sqlite_schema", "leaf")
	defines := func(page int64) bool { return bytes.Contains(s.page(page), []byte("tableordersorders")) }
	s.blank(leaves[slices.IndexFunc(leaves, defines)])
	if r := s.repair(); r.Orders != 3 || lossOf(r, "orders").Table != "" {
		t.Errorf("%+v", r)
	}
}

func TestRepairReplacesNothingUnasked(t *testing.T) {
	s := newShop(t)
	dir := filepath.Dir(s.path)
	s.blank(s.pages("orders", "leaf")[0])
	before := filetest.Folder(t, dir)
	unchanged := func(after string) {
		t.Helper()
		if !cmp.Equal(before, filetest.Folder(t, dir)) {
			t.Errorf("the folder has changed after %s", after)
		}
	}
	request := repair.Request{File: s.path}

	full := db.Options{Space: func(string) (db.Space, error) { return db.Space{Total: 1 << 30, Free: 1 << 20}, nil }}
	if _, err := store.Repair(t.Context(), request, full); !errors.Is(err, backup.ErrNoRoom) {
		t.Errorf("on a full disk: %v", err)
	}
	unchanged("a full disk")

	repaired, err := store.Repair(t.Context(), request, quick)
	noError(t, err)
	refusal := errors.New("no")
	if err := repaired.Install(t.Context(), true, func(*outbox.Tx) error { return refusal }); !errors.Is(err, refusal) {
		t.Errorf("with a change that fails: %v", err)
	}
	noError(t, repaired.Install(t.Context(), true, nil))
	if !repaired.Held {
		t.Error("the file is not held")
	}
	noError(t, repaired.Undo())
	repaired.Remove()
	unchanged("an undo")

	repaired, err = store.Repair(t.Context(), request, quick)
	noError(t, err)
	defer repaired.Remove()
	s.exec(`INSERT INTO spare VALUES (randomblob(100000))`)
	if err := repaired.Install(t.Context(), false, nil); !errors.Is(err, db.ErrRefused) {
		t.Errorf("after a later commit: %v", err)
	}
}

func TestRepairRefuses(t *testing.T) {
	for want, harm := range map[string]func(*shopFile){
		"missing or empty": func(s *shopFile) { noError(s, os.Remove(s.path)) },
		"too little":       func(s *shopFile) { noError(s, os.WriteFile(s.path, bytes.Repeat([]byte("text "), 9000), 0o600)) },
		"another program":  func(s *shopFile) { s.exec(`PRAGMA application_id = 7`) },
		"newer comanda":    func(s *shopFile) { s.exec(`PRAGMA user_version = 999`) },
		"was interrupted": func(s *shopFile) {
			s.exec(`UPDATE schema_steps SET checksum = checksum || ' parts done: 1' WHERE version = 70`)
		},
		"in use": func(s *shopFile) { filetest.Exec(s, storetest.Client(s, s.path), `SELECT * FROM shop`) },
	} {
		s := newShop(t)
		harm(s)
		_, err := store.Repair(t.Context(), repair.Request{File: s.path}, quick)
		if !errors.Is(err, db.ErrRefused) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
