package app_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

// addressSecret begins every secret of these tests.
const addressSecret = "Zq8xK2"

func wantNoAddressSecret(t testing.TB, where, text string) {
	t.Helper()
	if at := strings.Index(text, addressSecret); at >= 0 {
		t.Errorf("%s has a secret: %q", where, text[max(0, at-80):min(len(text), at+40)])
	}
}

// echoingService repeats each request's address in its response, and behaves as the ticket's aggregate says.
func (r *rig) echoingService() {
	l, err := r.listen("127.0.0.1:9000")
	if err != nil {
		r.Fatal(err)
	}
	r.Cleanup(func() { _ = l.Close() })
	go http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		r.mu.Lock()
		r.heard = append(r.heard, fmt.Sprint(req.Method, " ", req.URL.RequestURI(), " ", req.Header.Get("Idempotency-Key")))
		r.mu.Unlock()
		w.Header().Set("Content-Type", "application/json")
		switch {
		case req.Method == http.MethodGet, strings.Contains(string(body), `"order_id":"redirected"`):
			w.Header().Set("Location", req.URL.RequestURI())
			w.WriteHeader(http.StatusTemporaryRedirect)
		case strings.Contains(string(body), `"order_id":"rejected"`):
			w.WriteHeader(http.StatusUnprocessableEntity)
			fmt.Fprintf(w, `{"message":"Cannot POST %s"}`, req.URL.RequestURI())
		case strings.Contains(string(body), `"order_id":"slow"`):
			<-req.Context().Done()
		default:
			fmt.Fprint(w, `{"id":"1"}`)
		}
	}))
}

func TestSecretInAddressIsNotStored(t *testing.T) {
	testrun.Slow(t, "starts a server twice")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		const service, path = "http://127.0.0.1:9000", "/in/{order_id}/" + addressSecret + "mPv7?key=" + addressSecret + "Lw4R"
		settings := "workflow.flow.step = [{ name = 'a', effect = 'taken' }]\n"
		effects := []string{"taken", "rejected", "slow", "redirected", "refused", "asking"}
		more := map[string]string{"slow": "lookup-url = '/of/" + addressSecret + "t9Bn/{key}'", "asking": "ask-url = '/ask/" + addressSecret + "3Yc6'"}
		for _, name := range effects {
			settings += fmt.Sprintf("[effect.%s]\nurl-env = 'URL_%[1]s'\nkey-ttl = '24h'\n%s\n", name, more[name])
		}
		r.write("shop.toml", settings)
		environ := func(slowPath string) []string {
			return []string{"URL_taken=" + service + path, "URL_rejected=" + service + path, "URL_redirected=" + service + path,
				"URL_asking=" + service + path, "URL_refused=http://127.0.0.1:9001" + path, "URL_slow=" + service + slowPath,
				"COMANDA_REFUND_URL=" + service + "/" + addressSecret + "Hd5r", "COMANDA_ALERT_URL=http://127.0.0.1:9001/" + addressSecret + "a1Er",
				"COMANDA_REQUIRE_LOGIN=false"}
		}
		r.echoingService()
		r.env.Environ = append(environ(path), openLocalhost)
		stop := r.start("serve")
		for _, name := range append(effects, "flow") {
			r.exec(fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('%s', '%[1]s', '{}', '%[1]s:1')`, name))
		}
		r.refundedOrder(here, "A")
		time.Sleep(3 * time.Minute)
		stop()
		if sends := strings.Count(r.requests(), "POST /in/slow/"+addressSecret+"mPv7?key="+addressSecret+"Lw4R "); sends < 2 {
			t.Errorf("the stored request was not repeated at its address:\n%s", r.requests())
		}

		r.env.Environ = append(environ("/other/"+addressSecret+"n3wW"), openLocalhost)
		r.start("serve")
		time.Sleep(10 * time.Minute)
		r.wantRows(`SELECT effect_type, status FROM outbox WHERE status <> 'pending' ORDER BY 1`,
			"flow done; issue_refund done; rejected dead; slow review; taken done; taken done")
		r.command("backup", filepath.Join(r.dir, "copy.db"))
		for _, page := range []string{"/", "/relay", "/api/targets", "/api/tickets", "/api/tickets/2", "/api/tickets/3", "/tickets/3", "/tickets/6"} {
			wantNoAddressSecret(t, page, r.ask("GET", here+page, ""))
		}
		wantNoAddressSecret(t, "the log", r.log.String())
		for _, name := range []string{"copy.db", "shop.db", "shop.db-wal"} {
			raw, err := os.ReadFile(filepath.Join(r.dir, name))
			if err != nil {
				t.Fatal(err)
			}
			wantNoAddressSecret(t, name, string(raw))
		}
	})
}

// releasedRows are rows as dbf2de4e has written them. Both tickets are in doubt: the first at the effect's present address,
// the second at its former one.
func releasedRows() string {
	const present = "http://127.0.0.1:9000/in/%7Bn%7D/" + addressSecret + "mPv7?…ca52eb5c"
	const former = "http://127.0.0.1:9000/in/" + addressSecret + "o1dD"
	return strings.NewReplacer("PRESENT", present, "FORMER", former, "SECRET", addressSecret, "BODY", storetest.Blob(`{"n":42}`),
		"TODAY", fmt.Sprint(today.UnixMilli())).Replace(`
	INSERT INTO targets (name, mode, url, proven_url, key_ttl_ms, key_format)
		VALUES ('hook', 'real', 'PRESENT', 'FORMER', 86400000, 'header=idempotency-key uuid=false quoted=false');
	INSERT INTO operator_log (at, who, action, subject, detail, act) VALUES
		(TODAY, 'start', 'target is real', 'hook', 'FORMER', 'target.real'), (TODAY, 'start', 'target is real', 'hook', 'PRESENT', 'target.real');
	INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, attempts, wire_key, wire_body, wire_head, detail, cause, cause_args) VALUES
		('A', 'hook', '{"n":7}', 'hook:1', 1, 'first', BODY,
		'{"method":"POST","url":"http://127.0.0.1:9000/in/42/SECRETmPv7","header":{"Idempotency-Key":"{key}"},"own_place":true,"for":"PRESENT"}', '', '', ''),
		('B', 'hook', '{"n":7}', 'hook:2', 1, 'second', BODY, '{"method":"POST","url":"FORMER","header":{"Idempotency-Key":"{key}"},"for":"FORMER"}',
		'the target moved to FORMER/x (302 Found)', 'answered', '{"address":"FORMER/x","answer":"302 Found","kind":"moved"}');
	INSERT INTO attempts (ticket_id, claim_token, begun_at, ended_at, outcome, seq, kind, target, address, boot, key_ttl_ms, timeout_ms)
		SELECT id, 'c', TODAY, TODAY, 'unknown', 1, 'send', 'hook', CASE aggregate_id WHEN 'A' THEN 'PRESENT' ELSE 'FORMER' END, 'boot', 86400000, 1000 FROM outbox;
	INSERT INTO epochs (cause, known_at, began_at, boot, boot_ms, synchronised, addresses, seq, caught_up_at, caught_up_seq)
		VALUES ('restore', 1, 1, 'earlier', 0, 1, '{"hook":"FORMER"}', 0, 1, 0);
	INSERT INTO shop_books (source, record_url) VALUES ('shop', 'FORMER');
	INSERT INTO alerts (cause, since, detail) VALUES ('deleted', 1, '` + strings.Repeat("FORMER ", 500) + `');
	DELETE FROM alerts;`)
}

func rigWithReleasedRows(t *testing.T) *rig {
	r := newRigOfEitherEngine(t)
	r.db = storetest.Path(t)
	r.exec(releasedRows())
	return r
}

func (r *rig) openAndClose() error {
	db, err := storetest.Open(r, r.db, db.Options{Synchronous: "OFF"})
	if err != nil {
		return err
	}
	return db.Close()
}

func TestReleasedAddressesAreScrubbed(t *testing.T) {
	testrun.Slow(t, "starts a relay")
	r := rigWithReleasedRows(t)
	settings := r.write("shop.toml", hookFromEnv+"key-ttl = '24h'\n")
	r.env.Environ = []string{openLocalhost, "HOOK_URL=http://127.0.0.1:9000/in/{n}/" + addressSecret + "mPv7?key=sesame"}
	r.echoingService()
	stop := r.start("relay", "--config", settings)
	testrun.Await(t, "both tickets to be settled", func() bool {
		return r.rows(`SELECT count(*) FROM outbox WHERE status IN ('pending', 'processing')`) == "0"
	})
	stop()
	r.wantRows(`SELECT status FROM outbox ORDER BY id`, "done; review")
	if got, want := r.requests(), "POST /in/42/"+addressSecret+"mPv7?key=sesame first"; got != want {
		t.Errorf("the service got %q, want %q", got, want)
	}
	r.wantRows(`SELECT count(*) FROM operator_log WHERE act = 'target.real'`, "2") // the target has not moved
	wantNoAddressSecret(t, "the database", storetest.Contents(t, r.db))
	for _, guarded := range []string{`UPDATE operator_log SET detail = 'x'`, `UPDATE outbox SET wire_head = '{}' WHERE aggregate_id = 'B'`} {
		if _, err := storetest.Client(t, r.db).Exec(guarded); err == nil {
			t.Errorf("no trigger refuses %s", guarded)
		}
	}
}

func TestInterruptedScrubGoesOn(t *testing.T) {
	testrun.Slow(t, "opens a database many times")
	for _, event := range []string{"UPDATE ON outbox", "UPDATE ON attempts", "UPDATE ON operator_log", "UPDATE ON targets"} {
		t.Run(event, func(t *testing.T) {
			r := rigWithReleasedRows(t)
			r.exec(pgtest.Trigger("interrupt", "BEFORE "+event, "TRUE", pgtest.Refuse("interrupted")))
			if err := r.openAndClose(); err == nil {
				t.Fatal("a database with half its addresses scrubbed has opened")
			}
			r.exec(pgtest.DropTrigger("interrupt"))
			r.command("upgrade", "--no-backup")
			wantNoAddressSecret(t, "the database", storetest.Contents(t, r.db))
		})
	}
	t.Run("the wipe", func(t *testing.T) {
		r := rigWithReleasedRows(t)
		r.exec(pgtest.Trigger("interrupt", "BEFORE DELETE ON book_cursor", "TRUE", pgtest.Refuse("interrupted")))
		if err := r.openAndClose(); err != nil {
			t.Fatal(err)
		}
		r.exec(pgtest.DropTrigger("interrupt") + `INSERT INTO alerts (cause, since, detail) VALUES ('deleted', 1, '` + addressSecret + `'); DELETE FROM alerts`)
		if err := r.openAndClose(); err != nil {
			t.Fatal(err)
		}
		wantNoAddressSecret(t, "the database", storetest.Contents(t, r.db))
		r.wantRows(`SELECT count(*) FROM book_cursor`, "0")
	})
}
