package app_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/app"
)

// plainService is a handler that knows nothing of idempotency keys. It does its work for each request.
type plainService struct {
	takes time.Duration

	mu          sync.Mutex
	losses      map[string]int      // by path: so many first responses become a proxy's 504
	keys        map[string][]string // of the requests, by path
	now, most   int                 // requests at once
	connections int
}

const plainURL = "http://127.0.0.1:9000"

func (r *rig) plainService(losses map[string]int) *plainService {
	s := &plainService{losses: losses, keys: map[string][]string{}}
	l, err := r.listen("127.0.0.1:9000")
	if err != nil {
		r.Fatal(err)
	}
	server := &http.Server{Handler: s, ConnState: s.noteConnection}
	go func() { _ = server.Serve(l) }()
	r.Cleanup(func() { _ = l.Close() })
	return s
}

func (s *plainService) noteConnection(_ net.Conn, state http.ConnState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if state == http.StateNew {
		s.connections++
	}
}

func (s *plainService) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	s.mu.Lock()
	s.keys[r.URL.Path] = append(s.keys[r.URL.Path], r.Header.Get("Idempotency-Key"))
	isLost := len(s.keys[r.URL.Path]) <= s.losses[r.URL.Path]
	s.now++
	s.most = max(s.most, s.now)
	s.mu.Unlock()
	time.Sleep(s.takes)
	s.mu.Lock()
	s.now--
	s.mu.Unlock()
	if isLost {
		http.Error(w, "Gateway Timeout", http.StatusGatewayTimeout)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = io.WriteString(w, `{"id":"x_1"}`)
}

func (s *plainService) keysAt(path string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.keys[path]
}

func (s *plainService) wantRequests(t *testing.T, want map[string]int) {
	t.Helper()
	for path, n := range want {
		if got := len(s.keysAt(path)); got != n {
			t.Errorf("%s has got %d requests, want %d", path, got, n)
		}
	}
}

func (r *rig) addTickets(effect string, n int) {
	var rows []string
	for i := range n {
		rows = append(rows, fmt.Sprintf("('user-%d', '%s', '{}', '%[2]s:%[1]d')", i, effect))
	}
	r.exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ` + strings.Join(rows, ", "))
}

func tableAt(table, path, more string) string {
	return fmt.Sprintf("[%s]\nurl = '%s%s'\n%s\n", table, plainURL, path, more)
}

const statesByEffect = `SELECT group_concat(effect_type || ' ' || status, ', ' ORDER BY effect_type) FROM outbox`

// A service that ignores keys does its work and then answers 504. With only a url, nothing is sent to it again. A later key-ttl
// releases no ticket, and at-least-once does.
func TestEffectWithOnlyAURLIsNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		service := r.plainService(map[string]int{"/refund": 2, "/charge": 2, "/mail": 1, "/book": 1})
		serve := func(ofMail, ofBooking string) (stop func()) {
			text := tableAt("refund", "/refund", "") + tableAt("effect.charge", "/charge", "") +
				tableAt("effect.mail", "/mail", ofMail) + tableAt("effect.book", "/book", ofBooking)
			return r.start("serve", "--config", r.write("comanda.toml", text))
		}
		stop := serve("", "")
		for _, effect := range []string{"charge", "mail", "book"} {
			r.addTickets(effect, 1)
		}
		r.refundedOrder("http://127.0.0.1:8080", "ORD-1")
		time.Sleep(2 * time.Minute)
		service.wantRequests(t, map[string]int{"/refund": 1, "/charge": 1, "/mail": 1, "/book": 1})
		r.wantRows(statesByEffect, "book review, charge review, issue_refund review, mail review")
		const line, retry = `[effect.charge] key-ttl = "24h"`, "comanda tickets retry --status review --effect-type charge"
		if shown := r.rows(`SELECT detail FROM outbox WHERE id = 1`); !strings.Contains(shown, line) || !strings.Contains(shown, retry) {
			t.Errorf("the charge's reason is %s", shown)
		}
		r.wantRows("SELECT count(*) FROM outbox WHERE id = 1 AND detail LIKE '504 %tickets resolve%targets check charge%'", "1")
		if shown := r.rows(`SELECT detail FROM outbox WHERE id = 4`); !strings.Contains(shown, "--refund-key-ttl") || strings.Contains(shown, "--confirm") {
			t.Errorf("the refund's reason is %s", shown)
		}
		for _, lang := range []string{"en", "es"} {
			if page := r.page("/tickets/1", lang); !strings.Contains(page, "[effect.charge] key-ttl") || !strings.Contains(page, retry) {
				t.Errorf("the charge's page in %s lacks the advice", lang)
			}
		}

		stop()
		serve("delivery = 'at-least-once'", "key-ttl = '24h'")
		time.Sleep(2 * time.Minute)
		service.wantRequests(t, map[string]int{"/refund": 1, "/charge": 1, "/mail": 2, "/book": 1})
		r.wantRows(statesByEffect, "book review, charge review, issue_refund review, mail done")
	})
}

func TestAdvisedBulkRetryKeepsTheKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		service := r.plainService(map[string]int{"/charge": 1})
		r.start("relay", "--config", r.write("comanda.toml", tableAt("effect.charge", "/charge", "")))
		r.addTickets("charge", 1)
		time.Sleep(time.Minute)

		advised := regexp.MustCompile("`comanda ([^`]*) 'send again'`").FindStringSubmatch(r.rows(`SELECT detail FROM outbox`))
		args := append(strings.Fields(advised[1]), "send again")
		env := r.env
		var said strings.Builder
		env.Stderr = &said
		app.Main(t.Context(), append(args, "--db", r.db), env)
		previewed := regexp.MustCompile(`--previewed \S+`).FindString(said.String())
		r.command(append(args, strings.Fields(previewed)...)...)
		time.Sleep(time.Minute)
		r.wantRows(statesByEffect, "charge done")
		if keys := service.keysAt("/charge"); len(keys) != 2 || keys[0] != keys[1] {
			t.Errorf("the keys were %q", keys)
		}
	})
}

// Earlier releases stored a key-ttl of a day with each send of an effect that stated none.
func TestStoredKeyTTLAloneRepeatsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		service := r.plainService(map[string]int{"/charge": 1})
		const slowRetry = "retry-base = '10m'\n"
		stop := r.start("relay", "--config", r.write("comanda.toml", tableAt("effect.charge", "/charge", slowRetry+"key-ttl = '24h'")))
		r.addTickets("charge", 1)
		time.Sleep(11 * time.Second)
		stop()
		r.wantRows(statesByEffect, "charge pending")

		r.start("relay", "--config", r.write("comanda.toml", tableAt("effect.charge", "/charge", slowRetry)))
		time.Sleep(11 * time.Minute)
		service.wantRequests(t, map[string]int{"/charge": 1})
		r.wantRows(`SELECT status FROM outbox WHERE detail LIKE '%key-ttl%'`, "review")
	})
}

func TestStartNamesEffectsWithoutKeyTTL(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.write("token", "a-token-of-the-centre")
		text := tableAt("refund", "/", "") + tableAt("inventory", "/", "") + tableAt("centre", "/", "token-file = 'token'")
		for name, more := range map[string]string{
			"silent": "", "rest": "preset = 'rest'",
			"keys": "key-ttl = '1h'", "none": "key-ttl = '0s'", "n8n": "preset = 'n8n'", "stores": "remembers-refusals = true",
			"mail": "delivery = 'at-least-once'", "read": "method = 'GET'", "asks": "lookup-url = '/{key}'",
		} {
			text += tableAt("effect."+name, "/", more)
		}
		settings := r.write("comanda.toml", text)
		r.start("relay", "--config", settings, "--inventory-key-ttl", "0")
		lines := regexp.MustCompile(`.*state no key-ttl.*`).FindAllString(r.log.String(), -1)
		if len(lines) != 1 || !strings.Contains(lines[0], `"refund, rest, silent"`) {
			t.Errorf("the start has said %q", lines)
		}
		checked := r.command("config", "check", "--config", settings)
		if !strings.Contains(checked, "or that it keeps none (inventory, refund, rest, silent)") {
			t.Errorf("the check lacks the start's warning:\n%s", checked)
		}
		if strings.Count(checked, "the same key again within 12h") != 2 {
			t.Errorf("only the centre and remembers-refusals imply a day:\n%s", checked)
		}
	})
}

func TestDefaultPaceOfAnEffect(t *testing.T) {
	const tickets = 100
	for _, c := range []struct {
		settings         string
		workers          int
		keepsConnections bool
	}{
		{"", 4, false},
		{"lookup-url = '/{key}'", 16, false},
		{"delivery = 'at-least-once'", 16, true},
		{"key-ttl = '1h'\nlookup-url = '/{key}'", 64, true},
		{"key-ttl = '1h'\n[effect-defaults]\nconcurrency = 8", 8, true},
		{"key-ttl = '1h'\npreset = 'rest'\nrate = '0'", 4, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			service := sendForASecond(t, c.settings, tickets)
			service.wantRequests(t, map[string]int{"/": tickets})
			service.mu.Lock()
			defer service.mu.Unlock()
			if service.most != c.workers || (service.connections < tickets) != c.keepsConnections {
				t.Errorf("%q: %d requests at once, on %d connections", c.settings, service.most, service.connections)
			}
		})
	}
	for _, settings := range []string{"preset = 'rest'", "[effect-defaults]\nrate = '20/s'"} {
		synctest.Test(t, func(t *testing.T) {
			if sent := len(sendForASecond(t, settings, tickets).keysAt("/")); sent == 0 || sent > 45 {
				t.Errorf("%q: %d requests in a second", settings, sent)
			}
		})
	}
}

func sendForASecond(t *testing.T, settings string, tickets int) *plainService {
	r := newRig(t)
	service := r.plainService(nil)
	service.takes = 10 * time.Millisecond
	r.command("migrate")
	r.addTickets("hook", tickets)
	r.start("relay", "--config", r.write("comanda.toml", tableAt("effect.hook", "/", settings)))()
	return service
}
