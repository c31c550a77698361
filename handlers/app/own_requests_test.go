package app_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestSettingsChooseTheReading(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "hook.secret")
	if err := os.WriteFile(secret, []byte("whsec_"+base64.StdEncoding.EncodeToString([]byte(strings.Repeat("0123456789abcdef", 2)))), 0o600); err != nil {
		t.Fatal(err)
	}
	signed := fmt.Sprintf("secret-file = '%s'", secret)
	settings := ownTable("e1", "200/parked", signed) + ownTable("e2", "200/canceled", signed, "accept = 'any'") +
		ownTable("e3", "202", signed, "lookup-url = 'http://service.example/200/processing/{key}'") +
		ownTable("e4", "422/<zork>", `answer = '{is: "as usual"}'`) + ownTable("e5", "200/parked")
	inApplication(t, settings, func(a *application) {
		for i := 1; i <= 4; i++ {
			a.add(fmt.Sprint("e", i), fmt.Sprint("k", i), "{}")
		}
		a.add("e5", "k5", `{"status":"parked"}`)
		for i, want := range []string{"1: review", "2: done", "accepted there, and not finished", "4: dead", "5: done"} {
			a.has(a.ticket(i+1), want)
		}
		a.has(a.ticket(4), `{"status":"<zork>"}`)
		a.has(a.ask("GET", here+"/api/tickets/4", ""), "zork")
		a.has(a.ask("GET", here+"/tickets/4", ""), "&lt;zork&gt;")
	})
}

func TestHeadersFromThePayload(t *testing.T) {
	const table = "[effect.%s]\nurl = 'http://traced.example/'\nkey-ttl = '24h'\ninsecure-http = true\npayload-headers = { traceparent = '.trace' }\n%s\n"
	inApplication(t, fmt.Sprintf(table, "raw", "verbatim = true")+fmt.Sprintf(table, "mapped", "send = '{n: 1}'"), func(a *application) {
		l, err := a.listen("traced.example:80")
		if err != nil {
			t.Fatal(err)
		}
		a.Cleanup(func() { _ = l.Close() })
		go func() {
			_ = http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				a.mu.Lock()
				defer a.mu.Unlock()
				a.bodies = append(a.bodies, fmt.Sprint(r.Header["Traceparent"]))
				if len(a.bodies) == 1 {
					w.WriteHeader(http.StatusInternalServerError)
				}
			}))
		}()
		a.add("raw", "repeated", `{"trace":"00-{key}-01"}`)
		time.Sleep(time.Minute)
		a.add("raw", "broken", `{"trace":"a\r\nX-Other: b"}`)
		a.add("mapped", "mapped", `{"trace":"00-b-01"}`)
		a.add("raw", "missing", `[1]`)
		a.sent("[00-{key}-01]", "[00-{key}-01]", "[00-b-01]", "[]")
		a.has(a.ticket(2), "2: review", "Traceparent has a line break")

		a.command("tickets", "discard", "2", "--reason", "a test")
		a.command("forget", "user-7", "--yes")
		if left := a.command("sql", "SELECT payload, wire_head FROM outbox"); strings.Contains(left, "00-") {
			t.Errorf("forget has left\n%s", left)
		}
	})
}
