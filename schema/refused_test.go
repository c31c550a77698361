package schema

import (
	"database/sql"
	"strings"
	"testing"
)

// Bodies that were refused before they named their order get its id, whatever they hold.
func TestOlderRefusedBodiesNameTheirOrder(t *testing.T) {
	db, err := sql.Open("sqlite", ":memory:")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	db.SetMaxOpenConns(1)
	steps, err := Steps()
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range steps {
		if strings.Contains(s.Name, "refused_orders") {
			for _, body := range []string{`'{"order_id":"O"}'`, `'{"order_id":7}'`, `'{'`, `'[]'`, `X'00FF'`, `''`} {
				mustExec(t, db, insert("refused_bodies", "body", "CAST("+body+" AS BLOB)"))
			}
		}
		mustExec(t, db, s.SQL)
	}
	want(t, db, `SELECT coalesce(order_id, '-') FROM refused_bodies ORDER BY id`, "O 7 - - - -")
}
