//go:build integration

package simulation

import (
	"database/sql"

	"comanda/e2e/simulation/internal/machine"
)

// insert adds a ticket as an application does that shares the file: in a process of its own, with the manual's settings.
func (b *box) insert(t ticket) (added bool, err error) {
	p := b.machine.Start(func(p *machine.Process) {
		added, err = insertInto("file:"+b.path("comanda.db")+"?mode=rw&vfs="+p.Options().VFS+
			"&_pragma=busy_timeout(5000)&_pragma=wal_autocheckpoint(0)&_pragma=synchronous(FULL)", t)
	})
	b.w.meanwhile(func() { <-p.Done() })
	return added, err
}

const sqlInsertTicket = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES (?, ?, ?, ?)`

func insertInto(dsn string, t ticket) (added bool, err error) {
	db, err := sql.Open("sqlite", dsn)
	if err != nil {
		return false, err
	}
	defer db.Close()
	result, err := db.Exec(sqlInsertTicket, t.OrderID, t.Effect, t.Payload, t.Key)
	if err != nil {
		return false, err
	}
	rows, err := result.RowsAffected()
	return rows > 0, err
}
