package app_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/testrun"
)

const hookTable = "[effect.hook]\nurl = \"http://127.0.0.1:9000/in\"\n"

// resumptions counts how often a pause was ended. A paused effect is probed every few seconds, so its requests tell nothing.
const resumptions = `SELECT count(*) FROM operator_log WHERE action = 'target resumed'`

// receiver answers at the address of hookTable with the status that answer gives, and notes the token of each request to /in. At
// /token it gives a client its own secret for a token.
func (r *rig) receiver(answer func(*http.Request) int) {
	l, err := r.listen("127.0.0.1:9000")
	if err != nil {
		r.Fatal(err)
	}
	r.Cleanup(func() { _ = l.Close() })
	go func() {
		_ = http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if req.URL.Path == "/token" {
				fmt.Fprintf(w, `{"access_token":%q}`, req.FormValue("client_secret"))
				return
			}
			_, _ = io.Copy(io.Discard, req.Body)
			r.mu.Lock()
			r.heard = append(r.heard, strings.TrimPrefix(req.Header.Get("Authorization"), "Bearer "))
			r.mu.Unlock()
			w.WriteHeader(answer(req))
			_, _ = io.WriteString(w, `{"id":"1"}`)
		}))
	}()
}

func letsInGood(req *http.Request) int {
	hasGoodToken := req.Header.Get("Authorization") == "Bearer good"
	hasSecondSecret := strings.Contains(req.Header.Get("Webhook-Signature"), " ")
	if hasGoodToken || hasSecondSecret {
		return http.StatusOK
	}
	return http.StatusUnauthorized
}

func (r *rig) insertHook() {
	r.exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('U', 'hook', '{}', 'hook:1')`)
}

const (
	statusOfHook = `SELECT status FROM outbox`
	pausedHooks  = `SELECT count(*) FROM targets WHERE paused = 'answer'`
)

func TestMendedFileEndsThePause(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	for name, c := range map[string]struct{ table, old, mended string }{
		"token":  {`token-file = "key"`, "bad", "good"},
		"client": {"client-file = \"key\"\ntoken-url = \"http://127.0.0.1:9000/token\"", "id\nbad", "id\ngood"},
		"secret": {`secret-file = "key"`, whsec("a"), whsec("a") + "\n" + whsec("b")},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.write("key", c.old)
				r.write("shop.toml", hookTable+c.table)
				r.receiver(letsInGood)
				r.start("relay")
				r.insertHook()
				time.Sleep(3 * time.Second)
				for _, noNews := range []string{"", c.old + "\n\n"} {
					r.write("key", noNews)
					time.Sleep(3 * time.Second)
				}
				r.wantRows(pausedHooks, "1")
				r.wantRows(resumptions, "0")
				if !strings.Contains(r.log.String(), "were not read again") {
					t.Errorf("the empty file was not told of:\n%s", r.log.String())
				}
				r.write("key", c.mended)
				time.Sleep(5 * time.Second)
				r.wantRows(statusOfHook, "done")
			})
		})
	}
}

func TestLateRefusalOfAnOldTokenPausesNothing(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.write("key", "bad")
		r.write("shop.toml", hookTable+`token-file = "key"`)
		r.receiver(func(req *http.Request) int {
			time.Sleep(8 * time.Second)
			return letsInGood(req)
		})
		r.start("relay")
		r.insertHook()
		time.Sleep(3 * time.Second)
		r.write("key", "good")
		time.Sleep(25 * time.Second)
		r.wantRows(statusOfHook, "done")
		if got := r.requests(); got != "bad\ngood" {
			t.Errorf("the tokens sent: %q", got)
		}
	})
}

func TestTwoCredentialsDoNotResumeEachOther(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.receiver(letsInGood)
		for _, name := range []string{"one", "two"} {
			r.write(name, name)
			r.start("relay", "--config", r.write(name+".toml", hookTable+fmt.Sprintf("token-file = %q", name)))
		}
		r.insertHook()
		time.Sleep(3 * time.Second)
		r.write("one", "three")
		r.write("two", "four")
		time.Sleep(6 * time.Minute) // beyond the look that every job takes unasked
		r.wantRows(pausedHooks, "1")
		if n := r.rows(resumptions); n != "1" && n != "2" && n != "3" {
			t.Errorf("two changes have ended the pause %s times", n)
		}
	})
}

func TestStartWithOtherHeadersEndsThePause(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.receiver(letsInGood)
		for i, c := range []struct{ tenant, resumed string }{{"a", "0"}, {"a", "0"}, {"b", "1"}} {
			r.write("shop.toml", hookTable+fmt.Sprintf("headers = { X-Tenant = %q }", c.tenant))
			stop := r.start("relay")
			if i == 0 {
				r.insertHook()
				time.Sleep(3 * time.Second)
			}
			stop()
			r.wantRows(resumptions, c.resumed)
		}
	})
}
