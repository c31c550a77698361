package app_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	webhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"comanda/handlers/app"
	"comanda/store/lab/testrun"
)

// whsec is a secret of 32 equal bytes.
func whsec(of string) string {
	return "whsec_" + base64.StdEncoding.EncodeToString([]byte(strings.Repeat(of, 32)))
}

// signedRequest is one that a receiver got, with the secrets under which the makers' library took it then.
type signedRequest struct {
	method, id, stamp, signature, under string
	at                                  time.Time
}

// signedRig has an effect "hook" with the secret a. Its receiver answers with the given statuses and then with 200, and
// repeats the signature. The library reads time.Now, so the bubble's clock is brought to the rig's.
func signedRig(t *testing.T, statuses ...int) (r *rig, got func() []signedRequest) {
	time.Sleep(time.Until(today))
	r = newRig(t)
	r.write("hook.secret", whsec("a")+"\n")
	r.write("shop.toml", "[effect.hook]\nurl = \"http://hooks.example/in\"\nlookup-url = \"http://hooks.example/find/{key}\"\n"+
		"key-ttl = \"24h\"\ninsecure-http = true\nsecret-file = \"hook.secret\"\n")
	l, err := r.listen("hooks.example:80")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	var all []signedRequest
	go func() {
		_ = http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			body, _ := io.ReadAll(req.Body)
			h := req.Header
			one := signedRequest{req.Method, h.Get("webhook-id"), h.Get("webhook-timestamp"), h.Get("webhook-signature"), "", time.Now()}
			for _, name := range []string{"a", "b"} {
				if hook, _ := webhooks.NewWebhook(whsec(name)); hook.Verify(body, h) == nil {
					one.under += name
				}
			}
			r.mu.Lock()
			defer r.mu.Unlock()
			w.Header().Set("Content-Type", "application/json")
			if all = append(all, one); len(all) <= len(statuses) {
				w.Header().Set("Retry-After", "400")
				w.WriteHeader(statuses[len(all)-1])
				fmt.Fprintf(w, `{"message":"not now, %s is not by %s"}`, one.signature, whsec("a"))
				return
			}
			_, _ = io.WriteString(w, `{"id":"1"}`)
		}))
	}()
	return r, func() []signedRequest {
		r.mu.Lock()
		defer r.mu.Unlock()
		return slices.Clone(all)
	}
}

func (r *rig) addHook(key, more string) {
	r.ask("POST", here+"/api/tickets", `{"aggregate_id":"U","effect_type":"hook","idempotency_key":"`+key+`","payload":{"name":"Añil <b>"}`+more+`}`)
}

func TestRequestsAreSigned(t *testing.T) {
	testrun.Slow(t, "minutes of a server")
	synctest.Test(t, func(t *testing.T) {
		r, got := signedRig(t, http.StatusServiceUnavailable)
		stop := r.start("serve")
		r.addHook("user.created:1", "")
		time.Sleep(time.Second)
		r.write("hook.secret", "# rotating\r\n"+whsec("b")+"\r\n"+whsec("a")+"\r\n")
		time.Sleep(8 * time.Minute) // longer than the library takes a timestamp
		r.write("hook.secret", "b")
		time.Sleep(time.Minute)
		if ready := r.ask("GET", here+"/readyz?verbose", "") + r.log.String(); !strings.Contains(ready, "secrets of hook not replaced") {
			t.Errorf("a bad file of secrets is not told:\n%s", ready)
		}
		r.write("hook.secret", whsec("b"))
		time.Sleep(time.Minute)
		r.addHook("user.created:2", "")
		time.Sleep(time.Second)
		r.command("targets", "test", "hook")
		r.command("targets", "test", "hook")

		all, ids, text := got(), []string{}, ""
		for _, q := range all {
			if !slices.Contains(ids, q.id) {
				ids = append(ids, q.id)
			}
			text += fmt.Sprintf("%s %d %s, ", q.method, slices.Index(ids, q.id), q.under)
			if strings.Contains(q.id, ".") || q.stamp != fmt.Sprint(q.at.Unix()) {
				t.Errorf("id or timestamp of %+v", q)
			}
		}
		if want := "POST 0 a, POST 0 ab, POST 1 b, GET 2 b, GET 3 b, "; text != want {
			t.Fatalf("method, id and secrets of the requests:\n%s\nwant\n%s", text, want)
		}
		shown := r.ask("GET", here+"/tickets/1", "") + r.ask("GET", here+"/settings", "") + r.ask("GET", here+"/api/tickets/1", "") + r.command("config", "check")
		r.command("backup", filepath.Join(r.dir, "copy.db"))
		stop()
		backup, err := os.ReadFile(filepath.Join(r.dir, "copy.db"))
		if err != nil || !bytes.Contains(backup, []byte("not now, ")) {
			t.Fatalf("the backup lacks the receiver's answer: %v", err)
		}
		for _, secret := range []string{whsec("a")[6:], whsec("b")[6:], strings.Repeat("a", 32), all[0].signature[3:]} {
			if strings.Contains(shown+r.log.String()+string(backup), secret) {
				t.Errorf("%s is shown, logged or stored", secret)
			}
		}
	})
}

func TestOtherSecretsEndAPause(t *testing.T) {
	testrun.Slow(t, "starts two servers")
	synctest.Test(t, func(t *testing.T) {
		r, got := signedRig(t, http.StatusUnauthorized)
		stop := r.start("serve")
		r.addHook("k", "")
		time.Sleep(time.Second)
		stop()
		r.write("hook.secret", "tooshort")
		if code := app.Main(t.Context(), []string{"serve", "--db", r.db}, r.env); code != 2 || !strings.Contains(r.log.String(), "can be guessed") {
			t.Errorf("a weak secret ends the start with %d:\n%s", code, r.log.String())
		}
		r.write("hook.secret", whsec("b"))
		r.start("serve")
		if all := got(); len(all) != 2 || all[1].under != "b" {
			t.Errorf("after a start with another secret: %+v", all)
		}
	})
}

func TestScheduledTicketGoesOutAtItsTime(t *testing.T) {
	testrun.Slow(t, "minutes of a server")
	synctest.Test(t, func(t *testing.T) {
		r, got := signedRig(t)
		r.start("serve")
		at := today.Add(7*time.Minute + 3*time.Second)
		r.addHook("soon", `,"not_before":"`+at.Format(time.RFC3339)+`"`)
		r.addHook("later", `,"not_before":"2091-04-05T12:00:00Z"`)
		time.Sleep(time.Minute)
		const noted = "SELECT max(last_pass_at) FROM relays"
		before := r.command("sql", noted)
		time.Sleep(5 * time.Minute)
		if r.command("sql", noted) != before {
			t.Error("the relay makes passes for tickets that are not due")
		}
		time.Sleep(2 * time.Minute)
		if all := got(); len(all) != 1 || all[0].at.Before(at) || all[0].at.Sub(at) > 100*time.Millisecond {
			t.Errorf("sent %+v, want one at %s", all, at)
		}
		for page, want := range map[string]string{"/tickets/2": "Send now", "/rail": "Not before", "/metrics": `outbox_scheduled{target="hook"} 1`} {
			if text := r.ask("GET", here+page, ""); !strings.Contains(text, want) {
				t.Errorf("%s lacks %q:\n%s", page, want, text)
			}
		}
		for do, chosen := range map[string]bool{"retry": false, "discard": true} {
			req, _ := http.NewRequest("GET", here+"/rail/confirm?all=1&do="+do, nil)
			res, err := (&http.Transport{DialContext: r.dial, DisableKeepAlives: true}).RoundTrip(req)
			if err != nil {
				t.Fatal(err)
			}
			text, _ := io.ReadAll(res.Body)
			res.Body.Close()
			if bytes.Contains(text, []byte(`name="id" value="2"`)) != chosen {
				t.Errorf("%s of all tickets:\n%s", do, text)
			}
		}
		if list := r.command("tickets", "list"); !strings.Contains(list, "not before 2091-04-05") {
			t.Errorf("the list does not say when it goes:\n%s", list)
		}
		r.command("tickets", "retry", "2")
		time.Sleep(time.Minute)
		if len(got()) != 2 {
			t.Errorf("it was not sent early: %+v", got())
		}
	})
}
