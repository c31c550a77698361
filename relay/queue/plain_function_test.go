package queue_test

import (
	"context"
	"database/sql"
	"fmt"
	"testing"

	"comanda/relay/queue"
	"comanda/store/lab/pgtest"
)

// On PostgreSQL a function's claim stores its request and its attempt before the payload is checked.
func TestFunctionThatIsClaimedPlainly(t *testing.T) {
	pgtest.Long(t)
	database := pgtest.URL(t)
	calls := make(chan queue.Ticket[purchase], 100)
	work := queue.NewEffect("work", func(_ context.Context, t queue.Ticket[purchase]) error {
		calls <- t
		return nil
	}, nil)
	q := start(t, database, work)
	application := must(sql.Open("pgx", database))
	defer application.Close()
	must(application.Exec(`CREATE TABLE by_template (ticket_id bigint);
		CREATE FUNCTION note_claim() RETURNS trigger LANGUAGE plpgsql AS
			$$ BEGIN INSERT INTO by_template SELECT NEW.ticket_id WHERE current_query() LIKE '%first_wire_key%'; RETURN NULL; END $$;
		CREATE TRIGGER note_claim AFTER INSERT ON attempts FOR EACH ROW EXECUTE FUNCTION note_claim()`))
	// The first claims may be general ones, as one in ten seconds is.
	addByTemplate := func(name, payload, state string) (key string) {
		const insert = `INSERT INTO outbox (effect_type, aggregate_id, idempotency_key, payload)
			VALUES ('work', 'ñ 1', $1, $2) RETURNING id`
		for try := range 20 {
			key = fmt.Sprint(name, " ñ ", try)
			var id, found int64
			noError(t, application.QueryRow(insert, key, payload).Scan(&id))
			awaitState(t, q, key, state)
			noError(t, application.QueryRow(`SELECT count(*) FROM by_template WHERE ticket_id = $1`, id).Scan(&found))
			if found > 0 {
				return key
			}
		}
		t.Fatal("no ticket was begun by its claim")
		return ""
	}
	wantLastCall := func(key string, cents int) {
		t.Helper()
		var last queue.Ticket[purchase]
		for len(calls) > 0 {
			last = <-calls
		}
		if last.Key != key || last.AggregateID != "ñ 1" || int(last.Payload.Cents) != cents {
			t.Errorf("the function has got %+v, want the key %q and %d cents", last, key, cents)
		}
	}
	wantLastCall(addByTemplate("good", `{"Cents": 7}`, "done"), 7)

	bad := addByTemplate("bad", `{"Cents": "seven"}`, "review")
	if len(calls) > 0 {
		t.Errorf("the function was called with %+v", <-calls)
	}
	must(application.Exec(`UPDATE outbox SET payload = '{"Cents": 8}' WHERE idempotency_key = $1`, bad))
	noError(t, q.Retry(t.Context(), bad, queue.Act{Confirm: true}))
	awaitState(t, q, bad, "done")
	wantLastCall(bad, 8)
}
