package app_test

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/app"
	"comanda/store/lab/testrun"
)

// Windows kills a process 5 seconds after its console window was closed.
func TestClosedWindowStopsBeforeTheKill(t *testing.T) {
	testrun.Slow(t, "starts a server")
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
		ctx, stop := context.WithCancelCause(t.Context())
		ended := make(chan int, 1)
		go func() { ended <- app.Main(ctx, []string{"serve", "--db", r.db}, r.env) }()
		time.Sleep(time.Second) // the bubble's clock moves only once the start is over
		r.insertHook()
		<-arrived
		began := time.Now()
		stop(app.ErrWindowClosed)
		if code := <-ended; code != 0 {
			t.Errorf("the exit code is %d:\n%s", code, r.log.String())
		}
		if took := time.Since(began); took < 3*time.Second || took > 4*time.Second {
			t.Errorf("the stop took %s", took)
		}
		r.wantRows(statusOfHook, "pending")
	})
}
