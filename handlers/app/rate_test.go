package app_test

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/testrun"
)

// A relay in another process than the console says when the rate holds tickets back, and takes that back afterwards.
func TestRateThatHoldsTicketsBackIsNamed(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.receiver(func(*http.Request) int { return http.StatusOK })
		settings := r.write("comanda.toml", hookTable+"rate = '2/s'\n")
		r.start("serve", "--no-relay", "--config", settings)
		r.start("relay", "--config", settings)
		add := func(prefix string, n int) {
			var rows []string
			for i := range n {
				rows = append(rows, "('U', 'hook', '{}', 'hook:"+prefix+strings.Repeat("x", i)+"')")
			}
			r.exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ` + strings.Join(rows, ", "))
		}
		want := func(when string, said bool, logged int) {
			t.Helper()
			for _, path := range []string{"/relay", "/rail?type=hook"} {
				for lang, words := range map[string]string{"en": "The rate holds tickets back", "es": "El ritmo retiene"} {
					page := r.page(path, lang)
					if strings.Contains(page, words) != said || (said && !strings.Contains(page, "[effect.hook] rate = ")) {
						t.Errorf("%s: %s in %s should name the rate: %v", when, path, lang, said)
					}
				}
			}
			if got := strings.Count(r.log.String(), `[effect.hook] rate = \"2/s\"`); got != logged {
				t.Errorf("%s: the log names the rate %d times, want %d", when, got, logged)
			}
		}
		add("a", 3)
		time.Sleep(10 * time.Second)
		want("after a short wait", false, 0)
		add("b", 30)
		time.Sleep(10 * time.Second)
		want("amid a backlog", true, 1)
		time.Sleep(15 * time.Second)
		want("after it", false, 1)
	})
}
