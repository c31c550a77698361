package move

import (
	"strings"
	"testing"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

func TestMoveOutOfPublic(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	server := pgtest.Server(t)
	as := func(role string) string { return "postgres://" + role + ":secret@" + server.Addr() + "/shop" }
	want := func(url, text, answer string) {
		t.Helper()
		if got, err := pglab.Ask(t.Context(), url, text); got != answer || err != nil {
			t.Fatalf("%s: %q, %v; want %q", text, got, err, answer)
		}
	}
	findings := func(url string) (all string) {
		checks, err := store.Examine(t.Context(), url, "", db.Options{MustExist: true, Readers: 1})
		ok(t, err)
		for _, c := range checks {
			if c.Level != doctor.LevelOK && c.Name != "tickets waiting" {
				all += c.Name + ": " + c.Answer
			}
		}
		return all
	}
	const ticket = `outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('a', 'mail', '{}', gen_random_uuid())`
	want(server.URL(), `CREATE ROLE shop LOGIN PASSWORD 'secret'; CREATE ROLE app LOGIN PASSWORD 'secret'`, "")
	want(server.URL(), `CREATE DATABASE shop OWNER shop`, "")
	r := Request{From: as("shop"), To: as("shop") + "?search_path=comanda"}
	with(t, r.From+"?search_path=public", func(*store.DB) {})
	want(r.From, `INSERT INTO `+ticket+`; GRANT ALL ON ALL TABLES IN SCHEMA public TO app`, "")
	if got := findings(r.From); got != "" {
		t.Errorf("alone in public: %s", got)
	}
	want(r.From, `CREATE TABLE invoices (); CREATE FUNCTION hex(int) RETURNS text RETURN 'its own'`, "")
	if got := findings(r.From); !strings.HasPrefix(got, "a schema of its own") || !strings.HasSuffix(got, "invoices") {
		t.Errorf("beside an application: %s", got)
	}

	refused(t, Request{From: r.From, To: r.From}, "name the new schema")
	refused(t, Request{From: r.From, To: r.From + "?search_path=public"}, "not empty")
	for _, r.Check = range []bool{true, false} {
		moved(t, r)
		if serves(t, r.From) != r.Check {
			t.Fatalf("with Check %v, the old address is in the wrong state", r.Check)
		}
	}
	refused(t, r, "the shop is now in")
	want(r.From, `SELECT string_agg(proname, ' ') FROM pg_proc WHERE pronamespace = 'public'::regnamespace`, "hex")
	want(r.From, `SELECT string_agg(relname, ' ' ORDER BY relname) FROM pg_class WHERE relnamespace = 'public'::regnamespace`, "invoices move_progress")
	want(r.From, `SELECT count(*) FROM pg_operator WHERE oprnamespace = 'public'::regnamespace`, "0")
	want(as("app")+"?search_path=public", `INSERT INTO comanda.`+ticket+`; SELECT key FROM json_each('{"a": 1}')`, "a")
	if got := findings(r.To); got != "" {
		t.Errorf("after the move: %s", got)
	}
	want(r.From, `DROP TABLE invoices`, "")
	moved(t, Request{From: r.To, To: r.From + "?search_path=public"})
	with(t, r.From, func(db *store.DB) {
		if got := ask(t, db, `SELECT count(*), (SELECT count(*) FROM epochs) FROM outbox`); got != "[[2 0]]" {
			t.Errorf("tickets and epochs: %s", got)
		}
	})
}
