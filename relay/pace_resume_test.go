package relay

import (
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"comanda/relay/internal/relaytest"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
)

// The first process uses three of four turns. The second has the one that is left, and each other when its window is over.
func TestRateHoldsAcrossARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		remote := relaytest.Remote(g)
		remote.Own, remote.Rate, remote.Concurrency = true, 4, 4
		first := remoteRunner(t, db, remote)
		for _, tickets := range []int{1, 3} {
			relaytest.Put(t, db, tickets)
			runOnce(t, first)
			time.Sleep(200 * time.Millisecond)
		}

		relaytest.Put(t, db, 8)
		_, stop := startLoop(t, remoteRunner(t, db, remote))
		time.Sleep(2 * time.Second)
		stop()

		wantMS := []time.Duration{0, 200, 200, 400, 1000, 1200, 1200, 1400}
		if len(g.At) != len(wantMS) {
			t.Fatalf("%d sends, want %d", len(g.At), len(wantMS))
		}
		for i, at := range g.At {
			got, want := at.Sub(g.At[0]), wantMS[i]*time.Millisecond
			if (got - want).Abs() > 20*time.Millisecond {
				t.Errorf("send %d came after %v, want %v", i+1, got, want)
			}
		}
	})
}

// A page of old attempts can't be read. The lane waits for one window, and then sends.
func TestBadPageOfAttemptsStopsNoLane(t *testing.T) {
	pgtest.FileOnly(t, "its pages")
	synctest.Test(t, func(t *testing.T) {
		const earlier = 80 // their attempts fill several pages
		db, g := relaytest.OpenRemote(t, "test"), relaytest.NewGateway()
		remote := relaytest.Remote(g)
		relaytest.Put(t, db, earlier)
		_, stop := startLoop(t, remoteRunner(t, db, remote))
		time.Sleep(time.Minute)
		stop()
		db = withoutFirstPageOf(t, db, "attempts")

		remote.Own, remote.Rate = true, 4
		relaytest.Put(t, db, earlier+1) // only the last is new
		began := time.Now()
		_, stop = startLoop(t, remoteRunner(t, db, remote))
		time.Sleep(2 * time.Second)
		stop()

		if len(g.At) != earlier+1 {
			t.Fatalf("%d sends, want %d", len(g.At), earlier+1)
		}
		if waited := g.At[earlier].Sub(began); waited < time.Second {
			t.Errorf("the send came after %v, although the window may have been full", waited)
		}
	})
}

// withoutFirstPageOf closes a file, wipes the page with a table's oldest rows, and opens it again.
func withoutFirstPageOf(t *testing.T, database *store.DB, table string) *store.DB {
	t.Helper()
	client := storetest.Client(t, database.Path())
	var offset, size int
	err := client.QueryRow(`SELECT pgoffset, pgsize FROM dbstat WHERE name = $1 AND pagetype = 'leaf' ORDER BY path LIMIT 1`, table).Scan(&offset, &size)
	if err := errors.Join(err, client.Close(), database.Close()); err != nil {
		t.Fatal(err)
	}
	file, err := os.ReadFile(database.Path())
	if err != nil {
		t.Fatal(err)
	}
	clear(file[offset : offset+size])
	if err := os.WriteFile(database.Path(), file, 0o600); err != nil {
		t.Fatal(err)
	}
	database, err = storetest.Open(t, database.Path(), db.Options{Boot: relaytest.FakeBoot, Synchronous: "OFF"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = database.Close() })
	return database
}
