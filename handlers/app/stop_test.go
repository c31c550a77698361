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
