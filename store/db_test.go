package store

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

const sqlCreditCount = `SELECT count(*) FROM credit_limits`

// credit is a write that leaves a trace of its own.
func credit(customer string) func(*outbox.Tx) error {
	return func(tx *outbox.Tx) error {
		return shop.In(tx).SetCredit(shop.Credit{CustomerID: customer, Currency: "MXN", Limit: "1.00"}, "tester")
	}
}

// Only a commit that makes tickets due signals the relay.
func TestWakeOnlyForTickets(t *testing.T) {
	db := openNew(t)
	one := outbox.NewTicket{AggregateID: "O", EffectType: outbox.TicketIssueRefund, Payload: `{}`, Key: "refund:O"}
	insert := func(tx *outbox.Tx) error { _, err := tx.InsertTickets(one); return err }
	var c outbox.Claim
	for _, step := range []struct {
		name string
		fn   func(*outbox.Tx) error
		want bool
	}{
		{"no ticket", credit("a"), false},
		{"a ticket", insert, true},
		{"the same ticket", insert, false},
		{"a claim", func(tx *outbox.Tx) (err error) {
			c, err = tx.Claim(outbox.ClaimRequest{Limit: 1, Lease: time.Minute, Holder: "h", Token: "token"})
			return err
		}, false},
		{"a release: this process has no use for it", func(tx *outbox.Tx) error { _, err := tx.Release("token", idsOf(c.Tickets)); return err }, false},
		{"a release of nothing", func(tx *outbox.Tx) error { _, err := tx.Release("token", idsOf(c.Tickets)); return err }, false},
		{"resumed", func(tx *outbox.Tx) error { return errors.Join(tx.Pause(true, "t"), tx.Pause(false, "t")) }, true},
		{"a ticket that is rolled back", func(tx *outbox.Tx) error {
			_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "P", EffectType: "x", Payload: `{}`, Key: "p"})
			return errors.Join(err, errors.New("no"))
		}, false},
	} {
		_ = db.Update(t.Context(), step.fn)
		got := len(db.Wake()) > 0
		if got {
			<-db.Wake()
		}
		if got != step.want {
			t.Errorf("%s: signalled %t, want %t", step.name, got, step.want)
		}
	}
}

// Four processes that start at once on a new file all get it, and the schema is applied once.
func TestFourProcessesMakeOneFile(t *testing.T) {
	testrun.Slow(t, "starts several processes")
	all := []*child{}
	for range 4 {
		all = append(all, spawn(t, "open"))
	}
	for _, c := range all {
		c.Hear()
	}
	for range testrun.Size(2, 10) {
		path := emptyPath(t)
		for _, c := range all {
			c.Say(path)
		}
		for _, c := range all {
			if got, want := c.Hear(), []string{"steps", strconv.Itoa(len(steps(t)))}; !slices.Equal(got, want) {
				t.Fatalf("a process found %q, want %q", got, want)
			}
		}
		db := open(t, path, db.Options{})
		wantNumber(t, db, int64(len(steps(t))), `SELECT count(*) FROM schema_steps`)
		wantNumber(t, db, 1, `SELECT count(*) FROM relay_state`)
	}
}

// Whatever name a process knows the file by, all agree on the lock files beside it.
func TestLinksLeadToTheSameLocks(t *testing.T) {
	testrun.Slow(t, "opens files many times")
	pgtest.FileOnly(t, "its path")
	dir := t.TempDir()
	for _, d := range []string{"data", "shop"} {
		if err := os.Mkdir(filepath.Join(dir, d), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for link, to := range map[string]string{
		"shop/first.db":  "../data/comanda.db", // dangling until the first Open
		"shop/second.db": filepath.Join(dir, "data", "comanda.db"),
		"shop/dir":       "../data",
	} {
		if err := os.Symlink(to, filepath.Join(dir, link)); err != nil {
			t.Fatal(err)
		}
	}
	want, err := filepath.EvalSymlinks(filepath.Join(dir, "data"))
	if err != nil {
		t.Fatal(err)
	}
	want = filepath.Join(want, "comanda.db")
	for _, name := range []string{"shop/first.db", "shop/second.db", "shop/dir/comanda.db", "data/../shop/dir/comanda.db", "data/comanda.db"} {
		db := open(t, filepath.Join(dir, name), db.Options{})
		if db.Path() != want || outbox.LockPath(db.DB, "h") != want+".relay-h.lock" {
			t.Errorf("%s leads to %s and %s, want %s", name, db.Path(), outbox.LockPath(db.DB, "h"), want)
		}
	}
}

func TestPathsMayHoldAnything(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	pgtest.FileOnly(t, "its path")
	for _, name := range []string{"a b.db", "a?mode=memory.db", "a#b.db", "a%20b.db", "ñandú 🍊.db", "a&b=c;d.db", "'a\"b.db", "[a]*.db", "a+b.db", `a\b.db`} {
		path := filepath.Join(t.TempDir(), name)
		database := open(t, path, db.Options{})
		put(t, database, outbox.TicketIssueRefund, 1)
		h, err := database.NewHolder(t.Context(), 1)
		if err != nil {
			t.Fatalf("%q: %v", name, err)
		}
		left := open(t, path, db.Options{MustExist: true})
		wantNumber(t, left, 1, `SELECT count(*) FROM outbox`)
		if err := errors.Join(h.Close(), left.Close(), database.Close()); err != nil {
			t.Fatalf("%q: %v", name, err)
		}
		if got := folder(t, filepath.Dir(path)); len(got) != 1 || got[name] == "" {
			t.Errorf("%q made %d files", name, len(got))
		}
	}
}
