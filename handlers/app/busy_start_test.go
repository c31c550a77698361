package app_test

import (
	"errors"
	"testing"
	"time"

	"comanda/handlers/app"
	"comanda/relay"
	"comanda/store"
	"comanda/store/db"
)

// No read fits into a nanosecond, which stands for a machine that is too busy for the usual limit.
func TestStartOutlastsTheReadTimeout(t *testing.T) {
	for _, command := range []string{"serve", "relay"} {
		t.Run(command, func(t *testing.T) {
			r := newRig(t)
			r.env.Disk.ReadFor = time.Nanosecond
			var database *store.DB
			r.env.Lab.Drive = func(opened *store.DB, _ *relay.Runner) { database = opened }
			a, err := app.Open(t.Context(), r.env, command, "--db", r.db)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := database.Query(t.Context(), `SELECT 1`); !errors.Is(err, db.ErrTooLong) {
				t.Errorf("a read after the start ends with %v, want ErrTooLong", err)
			}
			if err := a.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}
