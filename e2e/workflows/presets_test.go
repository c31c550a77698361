package workflows

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"comanda/e2e/comandatest"
)

// presetScene starts the run "run", which reserves stock and then sends a payload with a preset. vendor serves that preset.
func presetScene(t *testing.T, preset, payload string, vendor http.HandlerFunc) *scene {
	t.Helper()
	token := filepath.Join(t.TempDir(), "token")
	check(t, os.WriteFile(token, []byte("sk_test_123"), 0o600))
	settings := fmt.Sprintf(`
[effect]
reserve.url = "https://services.example/reserve"
free.url    = "https://services.example/free"
pay         = { preset = %q, url = "https://vendor.example", token-file = %q }

[workflow.checkout]
step = [{ name = "reserve", effect = "reserve", undo = "free" }, { name = "pay", after = ["reserve"], effect = "pay", payload = %q }]
`, preset, token, payload)
	sc := &scene{t: t, services: newServices()}
	sc.Box = comandatest.Open(t, comandatest.Options{Settings: settings, Services: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host != "vendor.example" {
			sc.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		vendor(w, r)
	})})
	sc.begin()
	return sc
}

func TestGraphQLWaitsAtARateLimitOrAnExpiredToken(t *testing.T) {
	t.Parallel()
	for name, refusal := range map[string]response{
		"rate limit":    {status: 400, body: `{"errors":[{"message":"too many requests","extensions":{"code":"RATELIMITED"}}]}`},
		"expired token": {status: 200, body: `{"errors":[{"message":"the token has expired","extensions":{"path":"$","code":"invalid-jwt"}}]}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			refuses, mutations := true, 0
			sc := presetScene(t, "graphql", `{ query: "mutation { make { thing { id } } }" }`, func(w http.ResponseWriter, _ *http.Request) {
				if refuses {
					w.WriteHeader(refusal.status)
					fmt.Fprint(w, refusal.body)
					return
				}
				mutations++
				fmt.Fprint(w, `{"data":{"make":{"thing":{"id":"T1"}}}}`)
			})
			sc.Advance(time.Hour)
			sc.ends("running", "reserve")
			refuses = false
			sc.Advance(time.Hour)
			sc.ends("completed", "reserve")
			if mutations != 1 {
				t.Errorf("the mutation ran %d times", mutations)
			}
		})
	}
}

// Without a code, a rate limit can't be told from an invalid request.
func TestGraphQLErrorWithoutACodeRollsNothingBack(t *testing.T) {
	t.Parallel()
	sc := presetScene(t, "graphql", `{ query: "mutation { make }" }`, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"errors":[{"message":"Rate limit exceeded","locations":[{"line":1,"column":1}]}]}`)
	})
	sc.Advance(time.Hour)
	sc.waits("running", "parked", "pay")
}

const stripePayment = `{ amount: 8000, currency: "usd", payment_method: "pm_1" }`

func TestStripeAsksForARetry(t *testing.T) {
	t.Parallel()
	var keys []string
	sc := presetScene(t, "stripe-authorize", stripePayment, func(w http.ResponseWriter, r *http.Request) {
		keys = append(keys, r.Header.Get("Idempotency-Key"))
		if len(keys) > 1 {
			fmt.Fprint(w, `{"id":"pi_1","object":"payment_intent","status":"requires_capture"}`)
			return
		}
		w.Header().Set("Stripe-Should-Retry", "true")
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, `{"error":{"type":"invalid_request_error","message":"Try again."}}`)
	})
	sc.Advance(time.Hour)
	sc.ends("completed", "reserve")
	if len(keys) != 2 || keys[0] != keys[1] {
		t.Errorf("want two requests with one key, got %q", keys)
	}
}

func TestStripeAsksForNoRetry(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		preset, payload string
		methods         []string
		check           func(*scene)
	}{
		{"stripe-authorize", stripePayment, []string{"POST"}, func(sc *scene) { sc.waits("running", "in_doubt", "pay") }},
		{"stripe-cancel", `{ payment_intent: "pi_1" }`, []string{"POST", "GET"}, func(sc *scene) { sc.ends("completed", "reserve") }},
	} {
		t.Run(c.preset, func(t *testing.T) {
			t.Parallel()
			var methods []string
			sc := presetScene(t, c.preset, c.payload, func(w http.ResponseWriter, r *http.Request) {
				methods = append(methods, r.Method)
				if r.Method == http.MethodGet {
					fmt.Fprint(w, `{"id":"pi_1","object":"payment_intent","status":"canceled"}`)
					return
				}
				w.Header().Set("Stripe-Should-Retry", "false")
				w.WriteHeader(http.StatusInternalServerError)
				fmt.Fprint(w, `{"error":{"type":"api_error"}}`)
			})
			sc.Advance(time.Hour)
			c.check(sc)
			if !slices.Equal(methods, c.methods) {
				t.Errorf("Stripe got %q, want %q", methods, c.methods)
			}
		})
	}
}
