package schema

import (
	"database/sql"
	"testing"
)

// The step makes two tables anew, and loses no user, session or token.
func TestCashiersStepKeepsLogins(t *testing.T) {
	db, err := sql.Open("sqlite", "file::memory:?_foreign_keys=ON")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	db.SetMaxOpenConns(1)
	steps, err := Steps()
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range steps[:34] {
		mustExec(t, db, s.SQL)
	}
	mustExec(t, db, insert("accounts")+";"+insert("sessions")+`; INSERT INTO tokens VALUES ('page', 'send', randomblob(32), 1, 2, 1)`)
	const logins = `SELECT concat_ws(',', name, role, password, created_at, changed_at) FROM accounts
		UNION ALL SELECT concat_ws(',', id, hex(secret), account, boot, born_ms, seen_ms) FROM sessions
		UNION ALL SELECT concat_ws(',', name, role, hex(secret), created_at, used_at, hold_refunds) FROM tokens`
	before := look(t, db, logins)
	mustExec(t, db, steps[34].SQL)
	if after := look(t, db, logins); after != before {
		t.Errorf("before: %s\nafter: %s", before, after)
	}
	mustExec(t, db, `UPDATE accounts SET role = 'cashier'; UPDATE tokens SET role = 'cashier'; DELETE FROM accounts`)
	if left := look(t, db, `SELECT count(*) FROM sessions`); left != "0" {
		t.Errorf("%s sessions outlive their user", left)
	}
}
