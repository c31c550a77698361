package cli

import (
	"database/sql"
	"regexp"
	"strings"
	"testing"

	"comanda/store/lab/storetest"
)

// `tickets show` numbers an attempt as the log does: by its ticket's count of claims.
func TestAttemptsAreNumberedByClaim(t *testing.T) {
	path := storetest.File(t, "c.db")
	b := newBench("COMANDA_DB=" + path)
	b.must(t, "credit", "set", "C", "1", "MXN")
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	const attempt = `INSERT INTO attempts (ticket_id, claim_token, kind, begun_at) VALUES `
	_, err = db.Exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, attempts) VALUES ('O', 'x', '{}', 'a', 2), ('O', 'x', '{}', 'b', 1);
		` + attempt + `(1, 'a', 'send', 1), (1, 'b', 'lookup', 1), (1, 'b', 'send', 1);
		UPDATE attempts SET number = 0; -- as in an older file
		` + attempt + `(2, 'c', 'send', 1);
		UPDATE outbox SET attempts = 3 WHERE id = 2; -- the second claim was released
		` + attempt + `(2, 'e', 'lookup', 1), (2, 'e', 'send', 1)`)
	if err != nil {
		t.Fatal(err)
	}
	for id, want := range map[string]string{"1": "1 2 2", "2": "1 3 3"} {
		shown := b.must(t, "tickets", "show", id)
		if got := strings.Join(regexp.MustCompile(`(?m)^\d+`).FindAllString(shown, -1), " "); got != want {
			t.Errorf("attempts %s, want %s:\n%s", got, want, shown)
		}
	}
}
