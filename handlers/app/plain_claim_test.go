package app_test

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"

	"comanda/handlers/app"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// sampleTicket is a row as an application inserts it.
type sampleTicket struct{ aggregate, key, payload string }

// randomJSON writes a value with white space, escapes and repeated names, among them those that comanda adds.
func randomJSON(r *rand.Rand, depth int, isObject bool) string {
	pick := func(all ...string) string { return all[r.IntN(len(all))] }
	space := func() string { return pick("", "", " ", "\n\t", "\r\n ") }
	text := func() string {
		return `"` + pick("", "a b", `\"`, `\\`, `\\\" `, `\u00f1`, "ñ 😀", `\ud83d\ude00`, `\/\b\f\u001f`, "<&>\x7f", `{,:}`, "A-1") + pick("", " ", `\\`) + `"`
	}
	if !isObject && (depth == 0 || r.IntN(3) > 0) {
		return pick(text(), text(), `"A-1"`, "1.50", "-0", "1E400", "null", "true")
	}
	isList := !isObject && r.IntN(2) == 0
	var parts []string
	for range r.IntN(5) {
		part := space() + randomJSON(r, depth-1, false) + space()
		if !isList {
			part = space() + pick(text(), text(), `"order_id"`, `"effect_key"`, `"Order_ID"`, `"effect\u005ftype"`) + space() + ":" + part
		}
		parts = append(parts, part)
	}
	if isList {
		return "[" + strings.Join(parts, ",") + space() + "]"
	}
	return "{" + strings.Join(parts, ",") + space() + "}"
}

// sampleTickets returns tickets that a plain claim must begin, and then some that it may leave to the relay.
func sampleTickets() (all []sampleTicket, plain int) {
	r := rand.New(rand.NewPCG(7, 5))
	keys := []string{"hook:", "user_", "a b.", "ñ😀", `"\`, strings.Repeat("k", 240), strings.Repeat("ñ", 300)}
	for i := range 140 {
		aggregate := []string{"A-1", "A-1", "ñ\"\\\t"}[i%3]
		all = append(all, sampleTicket{aggregate, fmt.Sprint(keys[i%len(keys)], i), " " + randomJSON(r, 2, true)})
	}
	plain = len(all)
	deep := strings.Repeat("[", 10_001) + strings.Repeat("]", 10_001)
	for i, payload := range []string{`[1]`, `"a"`, `{"a":"\u0000"}`, `{"\u2028":1}`, "{\"\u2029\":1}", `{"a":"\ud83d"}`, `{"a":1,}`, `{"a":01}`, "\ufeff{}", "", `{"a":` + deep + `}`} {
		for range 12 { // the template gets its turn again in between
			all = append(all, sampleTicket{"A-1", fmt.Sprint("between:", len(all)), "{}"})
		}
		all = append(all, sampleTicket{"A-1", fmt.Sprint("odd:", i), payload})
	}
	return all, plain
}

// recordingService keeps each request without the headers that differ from run to run.
type recordingService struct {
	mu       sync.Mutex
	requests []string
}

func (s *recordingService) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // a cut body shows in the comparison
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests = append(s.requests, fmt.Sprintf("%s %s %v %s", r.Method, r.URL, r.Header, body))
	w.Header().Set("Content-Type", "application/json")
	_, _ = io.WriteString(w, `{"id":"r1"}`)
}

func (s *recordingService) take() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer func() { s.requests = nil }()
	return slices.Sorted(slices.Values(s.requests))
}

// Every column of the three tables, apart from times, tokens and sequence numbers. Of those the order counts.
const sqlDeliveredRows = `SELECT concat_ws(E'\n',
	to_jsonb(o) - '{created_at,processed_at,claimed_at,seq,claimed_seq,ended_seq}'::text[],
	(SELECT jsonb_agg(to_jsonb(a) - '{id,claim_token,begun_at,ended_at,seq,ended_seq,boot,boot_ms,ended_boot_ms}'::text[] || jsonb_build_object(
		'dated', a.boot <> '' AND a.boot_ms <= a.ended_boot_ms AND a.begun_at >= o.claimed_at,
		'in order', o.seq < o.claimed_seq AND o.claimed_seq < a.seq AND a.seq <= a.ended_seq AND a.ended_seq < o.ended_seq) ORDER BY a.id)
		FROM attempts AS a WHERE ticket_id = o.id),
	(SELECT to_jsonb(l) - '{created_at,seq}'::text[] FROM ledger AS l WHERE effect_key = o.idempotency_key))
	FROM outbox AS o ORDER BY id`

const sqlWatchClaims = `CREATE TABLE by_template (ticket_id bigint);
	CREATE FUNCTION note_claim() RETURNS trigger LANGUAGE plpgsql AS
		$$ BEGIN INSERT INTO by_template SELECT NEW.ticket_id WHERE current_query() LIKE '%first_wire_key%'; RETURN NULL; END $$;
	CREATE TRIGGER note_claim AFTER INSERT ON attempts FOR EACH ROW EXECUTE FUNCTION note_claim()`

// deliverSamples runs a relay on a new database until it has ended the tickets. It returns their rows, and how many of the
// first ones a plain claim has begun.
func deliverSamples(t *testing.T, settings, shop string, tickets []sampleTicket, first int) (rows []string, byTemplate int) {
	t.Helper()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	url, config := pgtest.URL(t), filepath.Join(t.TempDir(), "comanda.toml")
	must(nil, os.WriteFile(config, []byte(settings), 0o600))
	database, err := store.Open(t.Context(), url, db.Options{Synchronous: "OFF"})
	must(nil, err)
	must(nil, database.Close())
	address, err := pgx.ParseConfig(url)
	must(nil, err)
	client := stdlib.OpenDB(*address)
	defer client.Close()
	must(client.Exec(sqlWatchClaims))
	must(client.Exec(`UPDATE shop SET name = $1`, shop))
	for _, one := range tickets {
		must(client.Exec(`INSERT INTO outbox (effect_type, aggregate_id, idempotency_key, payload) VALUES ('hook', $1, $2, $3)`, one.aggregate, one.key, one.payload))
	}

	var log testrun.Log
	env := app.Env{Stdout: io.Discard, Stderr: &log, Environ: []string{}, Disk: db.Options{Readers: 2, Synchronous: "OFF"}}
	ctx, stop := context.WithCancel(t.Context())
	var relay sync.WaitGroup
	relay.Go(func() { app.Main(ctx, []string{"relay", "--db", url, "--config", config}, env) })
	defer relay.Wait()
	defer stop()
	testrun.Wait{Seen: log.String}.Await(t, "all tickets to end", func() bool {
		var open int
		must(nil, client.QueryRow(`SELECT count(*) FROM outbox WHERE status IN ('pending', 'processing')`).Scan(&open))
		return open == 0
	})

	must(nil, client.QueryRow(`SELECT count(*) FROM by_template WHERE ticket_id <= $1`, first).Scan(&byTemplate))
	found, err := client.Query(sqlDeliveredRows)
	must(nil, err)
	defer found.Close()
	for found.Next() {
		var row string
		must(nil, found.Scan(&row))
		rows = append(rows, row)
	}
	must(nil, found.Err())
	return rows, byTemplate
}

// On PostgreSQL a plain claim builds requests in SQL. They must be the bytes that the relay would have built, since either
// may repeat the other's send.
func TestBothClaimsWriteTheSameRows(t *testing.T) {
	pgtest.Long(t)
	tickets, plain := sampleTickets()
	for name, c := range map[string]struct {
		table, shop string
		share       float64 // of the plain tickets that go by the template, at least
	}{
		"the default body":      {"", "centro", 0.7},
		"a verbatim body":       {"verbatim = true\nmethod = 'PUT'\nheaders = { X-Team = 'a' }\n", "centro", 0.7},
		"a shop without a name": {"", "", 0.01}, // most of its keys need escaping
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			service := &recordingService{}
			server := httptest.NewServer(service)
			defer server.Close()
			settings := fmt.Sprintf("[effect.hook]\nurl = '%s/in?from=comanda'\nkey-ttl = '24h'\nconcurrency = 2\n%s", server.URL, c.table)
			// A formula rules the template out. This one adds no header.
			const general = "payload-headers = { X-Never = 'null' }\n"

			wantRows, byTemplate := deliverSamples(t, settings+general, c.shop, tickets, plain)
			wantRequests := service.take()
			if byTemplate > 0 || len(wantRequests) < plain {
				t.Fatalf("the general claim has led to %d requests, %d of them by the template", len(wantRequests), byTemplate)
			}
			rows, byTemplate := deliverSamples(t, settings, c.shop, tickets, plain)
			if float64(byTemplate) < c.share*float64(plain) {
				t.Errorf("%d of %d plain tickets went by the template", byTemplate, plain)
			}
			if diff := cmp.Diff(wantRequests, service.take()); diff != "" {
				t.Errorf("the requests (-general +template):\n%s", diff)
			}
			if diff := cmp.Diff(wantRows, rows); diff != "" {
				t.Errorf("the rows (-general +template):\n%s", diff)
			}
		})
	}
}
