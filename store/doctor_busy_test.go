package store

import (
	"database/sql"
	"fmt"
	"strings"
	"sync"
	"testing"

	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
)

func leaveOpen(t *testing.T, url, text string) *sql.Tx {
	t.Helper()
	client, err := db.Client(url)
	noError(t, err)
	t.Cleanup(func() { _ = client.Close() })
	tx, err := client.BeginTx(t.Context(), nil)
	noError(t, err)
	_, err = tx.Exec(text)
	noError(t, err)
	return tx
}

// Other programs queue for the lock, a relay is in the middle of a send, and the application has locked a table of its own.
func TestDoctorOnBusyServer(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	url := ownedDatabase(t, pgtest.Server(t)) + "?search_path=comanda"
	database := open(t, url, db.Options{})
	holder, err := database.NewHolder(t.Context(), 1)
	noError(t, err)
	defer holder.Close()
	asClient(t, url, `INSERT INTO relays (holder, pid, started_at, last_pass_at) VALUES ('`+holder.ID+`', 1, 1, 1)`, `CREATE TABLE invoices ()`)
	put(t, database, outbox.TicketIssueRefund, 2)
	markRefund(t, database)
	c := claim(t, database, outbox.ClaimRequest{Holder: holder.ID, Limit: 1, Scope: outbox.RealTarget(outbox.LedgerRefund, gate), TargetOf: targetOf})
	update(t, database, func(tx *outbox.Tx) error {
		_, err := tx.BeginAttempt(outbox.Begin{Ticket: c.Tickets[0].ID, Token: c.Token, Kind: "send", Target: outbox.LedgerRefund, Address: gate, Request: outbox.Request{Key: "k", Body: []byte("{}")}})
		return err
	})
	leaveOpen(t, url, `LOCK invoices`)
	for i := range 3 {
		client, err := db.Client(fmt.Sprint(url, "&application_name=till", i))
		noError(t, err)
		t.Cleanup(func() { _ = client.Close() })
		go func() {
			for t.Context().Err() == nil {
				_, _ = client.ExecContext(t.Context(), `SELECT next_seq(), pg_sleep(0.05)`)
			}
		}()
	}
	wantFindings(t, url, "ok tickets waiting", "2", "ok a schema of its own", "comanda")

	asClient(t, url, `UPDATE outbox SET created_at = created_at - 61000`)
	wantFindings(t, url, "warning tickets waiting", "2")
}

// The role shop can't see what billing does.
func TestDoctorNamesTheEndOfTheChain(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	server := pgtest.Server(t)
	url := ownedDatabase(t, server)
	noError(t, open(t, url, db.Options{}).Close())
	billing := strings.TrimSuffix(server.URL(), "postgres") + "shop?application_name=billing"
	for _, chain := range []struct{ root, waiter, finding string }{
		{`SELECT next_seq()`, `SELECT next_seq()`, "warning transactions that hold up orders"},
		{`SELECT 1 FROM relay_state FOR UPDATE`, `SELECT next_seq(); UPDATE relay_state SET paused = 0`, "warning transactions that hold up orders"},
		{`SELECT 1 FROM outbox`, `BEGIN; LOCK outbox`, "wrong tables that can't be read"},
	} {
		root := leaveOpen(t, billing, chain.root)
		var pid int
		noError(t, root.QueryRow(`SELECT pg_backend_pid()`).Scan(&pid))
		var waiters sync.WaitGroup
		for range 2 {
			waiters.Go(func() { _, _ = pglab.Ask(t.Context(), url, chain.waiter) })
		}
		noError(t, server.Await(t.Context(), `SELECT count(*) = 2 FROM pg_locks WHERE NOT granted`))
		wantFindings(t, url, chain.finding, fmt.Sprintf("1 row: pid %d (postgres, billing);", pid))
		noError(t, root.Rollback())
		waiters.Wait()
	}
}
