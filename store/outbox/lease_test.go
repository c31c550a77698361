package outbox_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// holding starts a process that claims the tickets of path and begins the first one.
func holding(t *testing.T, path string, lease time.Duration) (c *child, token, holder string) {
	t.Helper()
	c = spawn(t, "hold", path, lease.String())
	words := c.Hear()
	return c, words[1], words[2]
}

// The kernel lets go of a killed process's lock: its lease, an hour long, is void at once, and the crash is
// charged to the ticket that it had begun.
func TestDeadHolderFreedAtOnce(t *testing.T) {
	path := migratedPath(t)
	db := open(t, path, db.Options{})
	ids := put(t, db, outbox.TicketIssueRefund, 3)
	c, token, holder := holding(t, path, time.Hour)
	watch := db.NewWatch("another")
	if v := lookForVoid(t, watch); len(v) != 0 {
		t.Fatalf("a living holder's lease is void: %+v", v)
	}
	c.Kill()
	v := lookForVoid(t, watch)
	if len(v) != 1 || v[0].Token != token || v[0].Holder != holder || !v[0].Dead || !slices.Equal(v[0].Begun, ids[:1]) {
		t.Fatalf("void are %+v, want %s of %s with ticket %d begun", v, token, holder, ids[0])
	}
	rival := db.NewWatch("a third")
	seenToo := lookForVoid(t, rival)
	got := takeOver(t, db, watch, v)
	if late := takeOver(t, db, rival, seenToo); late.Freed != 0 || len(late.Tickets) != 0 {
		t.Errorf("a second watcher has freed %d and claimed %d of the same tickets", late.Freed, len(late.Tickets))
	}
	wantIDs(t, "taken over", got.Tickets, ids...)
	if got.Freed != 3 || got.Parked != 0 {
		t.Errorf("freed %d, parked %d", got.Freed, got.Parked)
	}
	for i, claimed := range got.Tickets {
		one := ticket(t, db, claimed.ID)
		if want := int64(max(0, 1-i)); one.Crashes != want || one.Attempts != 2 || one.Failures != 0 {
			t.Errorf("ticket %d: crashes %d, attempts %d, failures %d", one.ID, one.Crashes, one.Attempts, one.Failures)
		}
	}
	if _, err := os.Stat(outbox.LockPath(db, holder)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the dead holder's lock file is still there: %v", err)
	}
	wantNumber(t, db, 0, `SELECT count(*) FROM relays WHERE holder = $1`, holder)
}

// A stopped process keeps its lock, so its lease stands until another process has watched it for its whole length. When it
// wakes up it has lost everything.
func TestStoppedHolderFreedAfterItsLease(t *testing.T) {
	const lease = 300 * time.Millisecond
	path := migratedPath(t)
	db := open(t, path, db.Options{})
	ids := put(t, db, outbox.TicketIssueRefund, 2)
	c, token, holder := holding(t, path, lease)
	c.Halt()
	watch := db.NewWatch("another")
	began := time.Now()
	var v []outbox.VoidLease
	testrun.Await(t, "the lease to end", func() bool { v = lookForVoid(t, watch); return len(v) > 0 })
	if took := time.Since(began); took < lease {
		t.Errorf("the lease was void after %v, it lasts %v", took, lease)
	}
	if len(v) != 1 || v[0].Token != token || v[0].Dead || v[0].Begun != nil {
		t.Fatalf("void are %+v, want %s of a late holder", v, token)
	}
	got := takeOver(t, db, watch, v)
	wantIDs(t, "taken over", got.Tickets, ids...)
	wantEnds(t, "settled", settleAll(t, db, got, got.Tickets...), outbox.Done, outbox.Done)
	before := dump(t, db)
	if alive, err := outbox.HasLock(db, holder); !alive { // before it goes on, since it ends when it has settled
		t.Errorf("a living holder's sign of life was removed: %v", err)
	}
	c.Resume()
	c.Say("settle")
	if words := c.Hear(); !slices.Equal(words, []string{"lost", "lost"}) {
		t.Errorf("the stopped holder settled %v, want lost", words)
	}
	if after := dump(t, db); after != before {
		t.Errorf("the stopped holder changed\n%s\nto\n%s", before, after)
	}
}

// Four processes hammer one file while a fifth opens and closes it: no ticket is shared, and none sees that the file was
// busy.
func TestClaimsShareNothing(t *testing.T) {
	tickets := 5000
	if testrun.Quick() {
		tickets = 400
	} else if !testrun.All() {
		tickets = 1000
	}
	path := migratedPath(t)
	database := open(t, path, db.Options{})
	put(t, database, outbox.TicketIssueRefund, tickets/2)
	put(t, database, outbox.TicketInventorySync, tickets/2)
	var hands []*child
	for _, batch := range []string{"7", "11", "13", "17"} {
		hands = append(hands, spawn(t, "drain", path, batch))
	}
	owner := map[string]string{}
	take := func(words []string) {
		for _, id := range words[2:] {
			if owner[id] != "" {
				t.Errorf("ticket %s was claimed as %s and as %s", id, owner[id], words[1])
			}
			owner[id] = words[1]
		}
	}
	for _, c := range hands {
		take(c.Hear())
	}
	for _, c := range hands {
		c.Say("go")
	}
	for number(t, database, `SELECT count(*) FROM outbox WHERE status <> 'done'`) > 0 { // as `comanda tickets list` does
		beside, err := layer.Opener(t.Context(), path, db.Options{Readers: 1, MustExist: true})
		if err != nil {
			t.Fatalf("open beside two writers: %v", err)
		}
		if err := beside.Close(); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range hands {
		claims := 1
		for words := c.Hear(); words[0] == "claim"; words = c.Hear() {
			take(words)
			claims++
		}
		t.Logf("%d claims", claims)
	}
	if len(owner) != tickets {
		t.Errorf("%d tickets were claimed, want %d", len(owner), tickets)
	}
	wantNumber(t, database, int64(tickets), `SELECT count(*) FROM external_effects_log`)
	wantNumber(t, database, 0, `SELECT count(*) FROM (SELECT 1 FROM external_effects_log GROUP BY effect_key HAVING count(*) > 1) AS twice`)
	wantNumber(t, database, 0, `SELECT count(*) FROM outbox WHERE attempts <> 1`)
	if left, _ := filepath.Glob(path + "*.lock"); len(left) != 0 {
		t.Errorf("lock files are left: %v", left)
	}
}

// Only the watcher's own monotonic clock ends a lease: neither the first look nor a wall clock that
// steps, and a token that was renewed is watched anew.
func TestLeaseIsWatchedForItsWholeLength(t *testing.T) {
	path := migratedPath(t)
	synctest.Test(t, func(t *testing.T) {
		wall := time.Now()
		db, err := layer.Opener(context.Background(), path, db.Options{Readers: 1, Now: func() time.Time { return wall }})
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		h, err := db.NewHolder(context.Background(), 1)
		if err != nil {
			t.Fatal(err)
		}
		put(t, db, outbox.TicketIssueRefund, 1)
		watch := db.NewWatch("another")
		c := claim(t, db, outbox.ClaimRequest{Holder: h.ID, Lease: time.Minute})
		<-time.After(time.Hour) // nobody watched
		for _, step := range []struct{ after, step time.Duration }{
			{0, 0}, {30 * time.Second, 1000 * time.Hour}, {time.Minute - time.Millisecond - 30*time.Second, -1000 * time.Hour}} {
			<-time.After(step.after)
			wall = wall.Add(step.step)
			if v := lookForVoid(t, watch); len(v) != 0 {
				t.Errorf("void too early: %+v", v)
			}
		}
		<-time.After(time.Millisecond)
		v := lookForVoid(t, watch)
		if len(v) != 1 || v[0].Dead || v[0].Token != c.Token {
			t.Errorf("after its whole length void are %+v", v)
		}
		claim(t, db, outbox.ClaimRequest{Holder: h.ID, Lease: time.Minute, Void: v})
		watch.Done(v, true)
		if v := lookForVoid(t, watch); len(v) != 0 {
			t.Errorf("a new claim is void: %+v", v)
		}
		if err := h.Close(); err != nil {
			t.Error(err)
		}
		if v := lookForVoid(t, watch); len(v) != 1 || !v[0].Dead {
			t.Errorf("a holder without a lock file is not dead: %+v", v)
		}
	})
}

// A name that comanda did not give is a dead holder, and no path is made of it.
func TestStrangeHolders(t *testing.T) {
	db := openNew(t)
	bait := filepath.Join(pgtest.Either(filepath.Dir(db.Path()), t.TempDir()), "bait.lock")
	if err := os.WriteFile(bait, []byte("1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, holder := range []string{"n8n", "", "a/../../bait", "../bait"} {
		id := put(t, db, outbox.TicketIssueRefund, 1)[0]
		update(t, db, func(tx *outbox.Tx) error {
			_, err := outbox.SQL(tx).Exec(`UPDATE outbox SET status = 'processing', claim_token = 'by hand', lease_holder = $1, lease_ms = 9999999 WHERE id = $2`, holder, id)
			return err
		})
		watch := db.NewWatch("another")
		v := lookForVoid(t, watch)
		if len(v) != 1 || !v[0].Dead || len(v[0].Begun) != 0 {
			t.Errorf("holder %.20q: void are %+v", holder, v)
		}
		c := takeOver(t, db, watch, v)
		wantIDs(t, "taken over", c.Tickets, id)
		settleAll(t, db, c, c.Tickets...)
	}
	if _, err := os.Stat(bait); err != nil {
		t.Error(err)
	}
}

// Relays that start at the same time sweep at the same time, and all of them get a lock of their own.
func TestHoldersStartAtOnce(t *testing.T) {
	path := migratedPath(t)
	files := []*outbox.DB{open(t, path, db.Options{}), open(t, path, db.Options{})}
	var wg sync.WaitGroup
	for i := range 4 {
		wg.Go(func() {
			for range 100 {
				h, err := files[i%2].NewHolder(t.Context(), 1)
				if err != nil {
					t.Errorf("NewHolder: %v", err)
					return
				}
				if err := h.Close(); err != nil {
					t.Errorf("Close: %v", err)
				}
			}
		})
	}
	wg.Wait()
	if left, _ := filepath.Glob(path + "*.lock"); len(left) != 0 {
		t.Errorf("%d lock files are left", len(left))
	}
}

// A start clears away what dead relays left, except what a lease still names.
func TestSweep(t *testing.T) {
	db := openNew(t)
	put(t, db, outbox.TicketIssueRefund, 1)
	alive, err := db.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	claim(t, db, outbox.ClaimRequest{Holder: "leased"})
	claim(t, db, outbox.ClaimRequest{Holder: alive.ID})
	claim(t, db, outbox.ClaimRequest{Holder: "gone"})
	for _, name := range pgtest.Either([]string{"leased", "dead"}, nil) {
		if err := os.WriteFile(outbox.LockPath(db, name), []byte("1\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	h, err := db.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	left, _ := filepath.Glob(db.Path() + "*.lock")
	want := []string{outbox.LockPath(db, "leased"), outbox.LockPath(db, alive.ID), outbox.LockPath(db, h.ID)}
	slices.Sort(left)
	slices.Sort(want)
	if !db.OnServer() && !slices.Equal(left, want) {
		t.Errorf("left are %v, want %v", left, want)
	}
	wantNumber(t, db, pgtest.Either[int64](2, 1), `SELECT count(*) FROM relays`) // "leased" stays as long as its lock file
	wantNumber(t, db, 0, `SELECT count(*) FROM relays WHERE holder = 'gone'`)
	if err := errors.Join(h.Close(), alive.Close()); err != nil {
		t.Error(err)
	}
}

// The lock file names the tickets that are being carried out, and no others.
func TestBegin(t *testing.T) {
	pgtest.FileOnly(t, "lock files")
	db := openNew(t)
	h, err := db.NewHolder(t.Context(), 2)
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	want := func(ids ...int64) {
		t.Helper()
		got := outbox.BegunIn(outbox.LockPath(db, h.ID))
		slices.Sort(got)
		if !slices.Equal(got, ids) {
			t.Errorf("begun are %v, want %v", got, ids)
		}
	}
	begin := func(id int64) func() {
		t.Helper()
		end, err := h.Begin(id)
		if err != nil {
			t.Fatal(err)
		}
		return end
	}
	want()
	end1 := begin(1 << 62)
	end2 := begin(2)
	want(2, 1<<62)
	if _, err := h.Begin(3); err == nil {
		t.Error("three tickets begun by two workers")
	}
	end1()
	want(2)
	end3 := begin(3)
	want(2, 3)
	end2()
	end3()
	want()
	for _, text := range []string{"", "oranges", "-5\n", "0\n", strings.Repeat("0", 2*outbox.SlotWidth), "1e3\n", strconv.Itoa(7) + "\x00\n"} {
		path := filepath.Join(t.TempDir(), "lock")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := outbox.BegunIn(path); len(got) != 0 {
			t.Errorf("%s charges %v", fmt.Sprintf("%.20q", text), got)
		}
	}
}

// A void lease is freed under the write lock, in as many round trips for 60 tickets as for 3.
func TestVoidLeaseIsFreedInFewTrips(t *testing.T) {
	pgtest.Long(t)
	p := pgtest.Proxy(t, pgtest.URL(t))
	db := layer.Open(t, p.URL(), db.Options{Heartbeat: time.Hour})
	update(t, db, func(tx *outbox.Tx) (err error) {
		for i := 0; i < 100 && err == nil; i++ {
			_, err = tx.InsertTickets(outbox.NewTicket{AggregateID: "O", EffectType: "mail", Payload: "{}", Key: fmt.Sprint(i)})
		}
		return err
	})
	trips := func(tickets int) int {
		void := claim(t, db, outbox.ClaimRequest{Limit: tickets})
		lease := outbox.VoidLease{Token: void.Token, Begun: []int64{void.Tickets[tickets-1].ID}}
		var c outbox.Claim
		sent := p.CountOf(func() { c = claim(t, db, outbox.ClaimRequest{Limit: 1, Void: []outbox.VoidLease{lease}}) })
		if c.Freed != tickets {
			t.Errorf("%d of %d tickets were freed", c.Freed, tickets)
		}
		return sent.Trips
	}
	trips(3) // prepares the statements
	if few, many := trips(3), trips(60); few == 0 || many > few {
		t.Errorf("%d round trips for 3 tickets, and %d for 60", few, many)
	}
}

// sleeper opens a file on a machine that has slept for as long as slept says, and a holder of leases there.
func sleeper(t *testing.T, path string, slept *time.Duration) (*outbox.DB, *outbox.Holder) {
	t.Helper()
	began := time.Now()
	db, err := layer.Opener(context.Background(), path, db.Options{Readers: 1, Boot: func() (string, int64) {
		return "boot 1", (time.Since(began) + *slept).Milliseconds()
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	holder, err := db.NewHolder(context.Background(), 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { holder.Close() })
	return db, holder
}

// A machine sleeps for three hours in the middle of a lease, which Go's clock does not see. The holder's time is up
// as soon as it is awake, then the ticket is taken over, once, and what the holder settles changes nothing.
func TestLeaseEndsWhileTheMachineSleeps(t *testing.T) {
	path := migratedPath(t)
	synctest.Test(t, func(t *testing.T) {
		slept := time.Duration(0)
		db, holder := sleeper(t, path, &slept)
		ids := put(t, db, outbox.TicketIssueRefund, 2)
		watches := []*outbox.Watch{db.NewWatch("second"), db.NewWatch("third")}
		c := claim(t, db, outbox.ClaimRequest{Holder: holder.ID, Lease: 2 * time.Minute})
		look := func(what string, want int) []outbox.VoidLease {
			t.Helper()
			var all []outbox.VoidLease
			for _, w := range watches {
				v := lookForVoid(t, w)
				if len(v) != want {
					t.Errorf("%s: void are %+v", what, v)
				}
				all = v
			}
			return all
		}
		look("claimed", 0)
		<-time.After(30 * time.Second)
		look("half a minute later", 0)
		if left := c.Left(); left != 90*time.Second {
			t.Errorf("%v of the lease are left, want 1m30s", left)
		}
		slept += 3 * time.Hour
		if left := c.Left(); left > 0 {
			t.Errorf("after its sleep the holder has %v left", left)
		}
		look("awake again: the holder is to hear of it first", 0)
		<-time.After(outbox.Handover)
		v := look("and then", 1)
		again := claim(t, db, outbox.ClaimRequest{Holder: holder.ID, Void: v})
		wantIDs(t, "taken over", again.Tickets, ids...)
		if second := claim(t, db, outbox.ClaimRequest{Holder: "third", Void: v}); second.Freed != 0 || len(second.Tickets) != 0 {
			t.Errorf("taken over twice: %+v", second)
		}
		wantEnds(t, "the late holder", settleAll(t, db, c, c.Tickets...), outbox.Lost, outbox.Lost)
		wantEnds(t, "the new one", settleAll(t, db, again, again.Tickets...), outbox.Done, outbox.Done)
		wantNumber(t, db, 2, `SELECT count(*) FROM external_effects_log`)
	})
}

// A short sleep ends nothing before its time.
func TestShortSleepEndsNoLease(t *testing.T) {
	path := migratedPath(t)
	synctest.Test(t, func(t *testing.T) {
		slept := time.Duration(0)
		db, holder := sleeper(t, path, &slept)
		put(t, db, outbox.TicketIssueRefund, 1)
		watch := db.NewWatch("second")
		claim(t, db, outbox.ClaimRequest{Holder: holder.ID, Lease: 2 * time.Minute})
		lookForVoid(t, watch)
		for range 5 {
			<-time.After(10 * time.Second)
			slept += 10 * time.Second
			if v := lookForVoid(t, watch); len(v) != 0 {
				t.Errorf("void too early: %+v", v)
			}
		}
		<-time.After(20 * time.Second)
		if v := lookForVoid(t, watch); len(v) != 1 {
			t.Errorf("after its whole length void are %+v", v)
		}
	})
}
