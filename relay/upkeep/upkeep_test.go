package upkeep

import (
	"fmt"
	"os"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
)

func TestMain(m *testing.M) {
	if path := os.Getenv("RELAY_TEST_CARE"); path != "" {
		os.Exit(childCare(path))
	}
	os.Exit(m.Run())
}

func openFile(t *testing.T) *store.DB {
	t.Helper()
	return storetest.New(t, db.Options{})
}

// put puts n tickets of type test on the outbox: orders O-1 … O-n.
func put(t *testing.T, db *store.DB, n int) {
	t.Helper()
	err := db.Update(t.Context(), func(tx *outbox.Tx) error {
		for i := 1; i <= n; i++ {
			order := fmt.Sprintf("O-%d", i)
			if _, err := tx.InsertTickets(outbox.NewTicket{AggregateID: order, EffectType: "test", Payload: "{}", Key: outbox.Key("test", order)}); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// outside runs a statement as another client of the file would.
func outside(t *testing.T, db *store.DB, text string) {
	t.Helper()
	storetest.Exec(t, db.Path(), text)
}

func zone(t *testing.T, name string) *time.Location {
	t.Helper()
	loc, err := time.LoadLocation(name)
	if err != nil {
		t.Fatal(err)
	}
	return loc
}

// openRemote opens a file with one real target, on the clock of a synctest bubble.
func openRemote(t *testing.T, target string) *store.DB {
	t.Helper()
	boot := func() (string, int64) { return "this boot", time.Now().UnixMilli() }
	db := storetest.New(t, db.Options{Boot: boot, Readers: 4, Synchronous: "OFF"})
	markReal(t, db, target)
	return db
}

func markReal(t *testing.T, db *store.DB, targets ...string) {
	t.Helper()
	err := db.Update(t.Context(), func(tx *outbox.Tx) error {
		var marks []outbox.TargetAddress
		for _, name := range targets {
			marks = append(marks, outbox.TargetAddress{Name: name, URL: "https://gateway.example/refunds", Credential: "token"})
		}
		_, err := tx.MakeReal(marks, "test")
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// simulated is an effect that takes every payload.
type simulated struct{}

func (simulated) Kind() store.Kind   { return store.Kind{LedgerType: "test", KeyPrefix: "test"} }
func (simulated) Check(string) error { return nil }
