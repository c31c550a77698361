package cli

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

// commandsOn returns a function that runs a command on a file and checks its exit code and output.
func commandsOn(t *testing.T, path string) func(code int, want string, args ...string) {
	b := newBench()
	return func(code int, want string, args ...string) {
		t.Helper()
		got := b.run(append(args, "--db", path)...)
		if said := b.out.String() + b.err.String(); got != code || !strings.Contains(said, want) {
			t.Errorf("%q exits %d and says %q; want %d, %q", args, got, said, code, want)
		}
	}
}

const pendingSend = `INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, kind, target, address, outcome) VALUES (1, 't', 1, 1, 'send', 'refund', 'https://g', 'pending')`

func TestPendingRefundFails(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	path := deadTickets(t, 1)
	inserts(t, path, `UPDATE outbox SET status = 'pending', processed_at = NULL, accepted_at = 1, wire_key = 'k-1', wire_body = `+storetest.Blob("{}")+`; `+pendingSend)
	run := commandsOn(t, path)
	run(0, "pending at target", "tickets", "list")
	run(0, "accepted at", "tickets", "show", "1")
	run(0, "this sends nothing; 1 ticket will only be looked up", "tickets", "retry", "1")
	run(2, "--reason", "tickets", "fail", "1")
	run(0, "this notes 1 refund as failed", "tickets", "fail", "1", "--reason", "card closed")
	run(0, "1 refund with a new key", "tickets", "retry", "1", "--confirm", "send again")
	run(0, "k-1, until", "tickets", "show", "1")
}

func TestHoldIsShownAndEnded(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	path := deadTickets(t, 0)
	inserts(t, path, `INSERT INTO targets (name, hold_until) VALUES ('refund', (CAST(`+fmt.Sprint(time.Now().Unix())+` AS BIGINT) + 3600) * 1000)`)
	run := commandsOn(t, path)
	run(0, "a wait until 2", "targets", "list")
	run(0, "target refund held", "doctor")
	run(0, "refund is resumed\n", "targets", "resume", "refund")
	run(0, "no wait to end\n", "targets", "resume", "refund")
	inserts(t, path, `UPDATE targets SET offline_since = 1; UPDATE relay_state SET paused = 1`)
	run(0, "stays offline until a ticket reaches it; all relays are still paused", "targets", "resume", "refund")
}

func TestShopFlag(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	for _, name := range []string{"a_b", "a--b", "a-", "café", "a b", strings.Repeat("a", 41)} {
		newBench().failed(t, exitUsage, "--shop", "relay", "--shop", name)
	}
	path := deadTickets(t, 1)
	db, err := store.Open(t.Context(), path, db.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	for _, c := range [][2]string{{"none", "none"}, {"centro", "centro"}, {"", "centro"}} {
		var log strings.Builder
		err := db.Update(t.Context(), settings.RemoteConfig{Shop: c[0]}.NameShop)
		settings.LogNameInKeys(t.Context(), db, slog.New(slog.NewTextHandler(&log, nil)))
		if err != nil || !strings.Contains(log.String(), "name="+c[1]) {
			t.Errorf("--shop %q: %v, and the log says %s", c[0], err, log.String())
		}
	}
	inserts(t, path, pendingSend)
	if err := db.Update(t.Context(), settings.RemoteConfig{Shop: "norte"}.NameShop); !errors.As(err, new(*settings.UsageError)) || !strings.Contains(err.Error(), "centro") {
		t.Errorf("another name after a send: %v", err)
	}
	commandsOn(t, path)(0, "centro", "doctor")
}

func TestRefundIsSettledByHandOnce(t *testing.T) {
	run := commandsOn(t, deadTickets(t, 1))
	run(2, "--reason", "tickets", "settle", "1")
	run(0, "1 effect as happened", "tickets", "settle", "1", "--reason", "paid in cash")
	run(1, "left alone", "tickets", "settle", "1", "--reason", "paid in cash")
	run(1, "left alone", "tickets", "retry", "1")
}
