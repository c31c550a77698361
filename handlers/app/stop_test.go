package app_test

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/testrun"
)

func TestStopWaitsAsLongAsItIsTold(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	for name, c := range map[string]struct {
		flags  []string
		takes  time.Duration
		status string
	}{
		"by default": {nil, 8 * time.Second, "pending"},
		"shorter":    {[]string{"--stop-wait", "1s"}, time.Second, "pending"},
		"longer":     {[]string{"--stop-wait", "5m"}, 40 * time.Second, "done"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.write("shop.toml", hookTable+"timeout = '1m'\nkey-ttl = '24h'")
				arrived := make(chan struct{})
				r.receiver(func(req *http.Request) int {
					close(arrived)
					select {
					case <-time.After(40 * time.Second):
					case <-req.Context().Done():
					}
					return http.StatusOK
				})
				stop := r.start(append([]string{"serve"}, c.flags...)...)
				r.insertHook()
				<-arrived
				began := time.Now()
				stop()
				if took := time.Since(began); took < c.takes || took > c.takes+time.Second {
					t.Errorf("the stop took %s, want %s", took, c.takes)
				}
				r.wantRows(statusOfHook, c.status)
			})
		})
	}
}

func TestStopAwaitsARequestThatCantBeRepeated(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	const step = "[workflow.w]\nstep = [{ name = 'a', effect = 'hook' }, { name = 'b', effect = 'hook', after = ['a'] }]"
	for name, c := range map[string]struct {
		args             []string
		settings         string
		answersIn, takes time.Duration
		status           string
	}{
		"serve":         {[]string{"serve"}, "", 19 * time.Second, 19 * time.Second, "done"},
		"relay":         {[]string{"relay"}, "", 19 * time.Second, 19 * time.Second, "done"},
		"a step":        {[]string{"serve"}, step, 19 * time.Second, 19 * time.Second, "done"},
		"too long":      {[]string{"serve"}, "timeout = '1m'", 40 * time.Second, 25 * time.Second, "review"},
		"told less":     {[]string{"serve", "--stop-wait", "8s"}, "", 19 * time.Second, 8 * time.Second, "review"},
		"at-least-once": {[]string{"serve"}, "delivery = 'at-least-once'", 19 * time.Second, 8 * time.Second, "pending"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.write("shop.toml", hookTable+c.settings)
				arrived := make(chan struct{})
				r.receiver(func(req *http.Request) int {
					close(arrived)
					select {
					case <-time.After(c.answersIn):
					case <-req.Context().Done():
					}
					return http.StatusOK
				})
				stop := r.start(c.args...)
				if c.settings == step {
					r.exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('U', 'w', '{}', 'w:1')`)
				} else {
					r.insertHook()
				}
				<-arrived
				began := time.Now()
				stop()
				if took := time.Since(began); took < c.takes || took > c.takes+time.Second {
					t.Errorf("the stop took %s, want %s", took, c.takes)
				}
				r.wantRows(`SELECT status FROM outbox WHERE effect_type = 'hook' ORDER BY id LIMIT 1`, c.status)
			})
		})
	}
}
