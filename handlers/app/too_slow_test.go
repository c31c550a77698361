package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/testrun"
)

const atLeastOnceHook = hookTable + `delivery = "at-least-once"`

// slowService responds with 504 or not at all, until it is mended.
func (r *rig) slowService(hangs bool) (mend func()) {
	var isMended atomic.Bool
	r.receiver(func(req *http.Request) int {
		if isMended.Load() {
			return http.StatusOK
		}
		if hangs {
			<-req.Context().Done()
		}
		return http.StatusGatewayTimeout
	})
	return func() { isMended.Store(true) }
}

func TestHomeSaysThatAServiceIsTooSlow(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	for name, c := range map[string]struct {
		hangs bool
		table string
	}{"504": {false, atLeastOnceHook}, "timeout": {true, atLeastOnceHook}, "timeouts that go to review": {true, hookTable}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.write("shop.toml", c.table)
				r.slowService(c.hangs)
				r.start("serve")
				for n := range 6 {
					r.exec(fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('U%d', 'hook', '{}', 'hook:%[1]d')`, n))
				}
				time.Sleep(2 * time.Minute)
				for _, want := range []struct{ path, lang, text string }{
					{"/", "en", "has been too slow since"},
					{"/", "en", "check its timeout setting"},
					{"/", "es", "revise su ajuste timeout"},
					{"/attention", "en", "Raise its timeout setting"},
					{"/attention", "es", "Aumente su ajuste timeout"},
				} {
					if page := r.page(want.path, want.lang); !strings.Contains(page, want.text) {
						t.Errorf("%s lacks %q:\n%s", want.path, want.text, page)
					}
				}
				if listed := r.command("targets", "list"); !strings.Contains(listed, "it is too slow") {
					t.Error(listed)
				}
			})
		})
	}
}

// The ticket's own wait must not make a short outage last until its alert.
func TestSlowServiceRaisesAnAlertOnlyIfItStaysSlow(t *testing.T) {
	testrun.Slow(t, "a long simulated time")
	for slowFor, wantsAlert := range map[time.Duration]bool{13 * time.Minute: false, time.Hour: true} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t)
			r.write("shop.toml", atLeastOnceHook)
			mend := r.slowService(false)
			alerts := r.keepBodies("127.0.0.1:9001")
			r.start("serve", "--alert-url", "http://127.0.0.1:9001/")
			r.insertHook()
			time.AfterFunc(slowFor, mend)
			time.Sleep(30 * time.Minute)
			if told := alerts.String(); strings.Contains(told, "too slow") != wantsAlert {
				t.Errorf("slow for %s: the alerts are %q", slowFor, told)
			}
		})
	}
}
