package relaytest

import (
	"context"
	"testing"
	"time"

	"comanda/relay/config"
	"comanda/store"
	"comanda/store/outbox"
)

// Carrier is an effect of the tests: a local one that does what Do says.
type Carrier struct {
	Name string
	Do   func(ctx context.Context, w outbox.Work) error
}

func (e Carrier) Kind() store.Kind {
	return store.Kind{Name: e.Name, TicketType: e.Name, LedgerType: e.Name, KeyPrefix: e.Name, Mark: "E"}
}

func (e Carrier) Carry(ctx context.Context, w store.Work) (store.Act, error) {
	if e.Do != nil {
		if err := e.Do(ctx, outbox.Work(w)); err != nil {
			return store.Act{}, err
		}
	}
	return store.InLab, nil
}

// Checker is an effect with Check alone, as the shipped ones are.
type Checker func(payload string) error

func (Checker) Kind() store.Kind { return Carrier{Name: "test"}.Kind() }

func (c Checker) Check(payload string) error { return c(payload) }

// Settings are those of a relay without effects, with a holder of its own. Its backoffs are an hour.
func Settings(t *testing.T, db *store.DB) config.Settings {
	t.Helper()
	holder, err := db.NewHolder(t.Context(), 4)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = holder.Close() })
	return config.Settings{DB: db, Holder: holder, Effects: config.Effects{}, SeededJitter: true, Backoff: func(int64) time.Duration { return time.Hour }}
}
