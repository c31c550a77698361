package app_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/effects"
	"comanda/handlers/app"
	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

// A goroutine or a connection that an appliance leaves behind fails the bubble.
func TestStopAndStartWithOtherSettings(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		var want []string
		for i, host := range []string{"first.example", "second.example"} {
			r.standIn(host+":80", `{"id":"re_1","credit_ok":false}`)
			stop := r.start("serve", "--refund-url", "http://"+host+"/refunds", "--refund-insecure-http",
				"--credit-url", "http://"+host+"/credit", "--credit-insecure-http", "--webhook-addr", "127.0.0.1:8081")
			r.refundedOrder("http://127.0.0.1:8080", fmt.Sprint("ORD-", i))
			time.Sleep(time.Second / 2) // less than a connection is kept
			stop()
			r.isFree()
			want = append(want, host+" /credit", host+" /refunds")
		}
		if sent := r.requests(); sent != strings.Join(want, "\n") {
			t.Errorf("sent:\n%s", sent)
		}
		if strings.Contains(r.log.String(), "verifying the file") {
			t.Errorf("the first stop was not clean:\n%s", r.log.String())
		}
	})
}

func TestApplianceIsAValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		c := settings.ServeConfig{DB: r.db, Addr: "127.0.0.1:8080", Schedule: "@every 10s", Batch: 1, Lease: time.Minute, Workers: 1}
		unused, err := app.New(t.Context(), c, r.env)
		if err != nil {
			t.Fatal(err)
		}
		if err := unused.Close(); err != nil || unused.Run(t.Context()) == nil {
			t.Errorf("Close: %v, or a closed appliance runs", err)
		}
		r.isFree()

		starting, started := context.WithCancel(t.Context())
		a, err := app.New(starting, c, r.env)
		started()
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan error)
		go func() { ended <- a.Run(t.Context()) }()
		r.order(a.URL(), "ORD-1")
		r.mu.Lock()
		l := r.listeners["127.0.0.1:8080"]
		r.mu.Unlock()
		l.close()
		if err := <-ended; err == nil || !strings.Contains(err.Error(), "serve HTTP") {
			t.Errorf("a failed service ends the run with %v", err)
		}
		r.isFree()
	})
}

// A server, a second relay and commands share one process, and know no other network, clock or machine than the Env's.
func TestEnvIsTheWholeOutside(t *testing.T) {
	testrun.Slow(t, "starts many servers")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		for _, host := range []string{"gateway", "alerts", "model"} {
			r.standIn(host+".example:80", `{"id":"re_1"}`)
		}
		r.write("shop.toml", "alert-url = \"http://alerts.example/\"\nalert-insecure-http = true\nrefund-limit = [\"1/day\"]\n"+
			"[classify]\nurl = \"http://model.example/v1\"\nmodel = \"m\"\nlabels = [\"a\", \"b\"]\n"+
			"[refund]\nurl = \"http://gateway.example/refunds\"\nlookup-url = \"http://gateway.example/find/{key}\"\ninsecure-http = true\n")
		stopServer, stopRelay := r.start("serve", "--no-relay"), r.start("relay")
		r.refundedOrder(here, "ORD-1")
		r.order(here, "ORD-2") // beyond the limit, so a person is told
		time.Sleep(5 * time.Minute)
		if code := app.Main(t.Context(), []string{"health"}, r.env); code != 0 {
			t.Errorf("health ends with %d", code)
		}
		app.Main(t.Context(), []string{"targets", "test", "refund", "--db", r.db}, r.env)
		for _, want := range []string{"gateway.example /refunds", "gateway.example /find/", "alerts.example /", "model.example /v1"} {
			if !strings.Contains(r.requests(), want) {
				t.Errorf("no request %q among:\n%s", want, r.requests())
			}
		}
		backup := filepath.Join(r.dir, "copy.db")
		for what, text := range map[string]string{
			"the log": r.log.String(), "a report": r.command("report", "day"), "a page": r.ask("GET", here+"/day", ""), "an order": r.command("order", "show", "ORD-1"),
			"a backup": r.command("backup", backup, "--json"),
		} {
			if !strings.Contains(text, "2091-03-0") || strings.Contains(text, "2000-01-01") {
				t.Errorf("%s is not dated by the Env:\n%s", what, text)
			}
		}
		stopRelay()
		stopServer()

		r.env.Machine, r.env.Synchronised = "another box", func() (bool, error) { return false, nil }
		var out lockedBuffer
		r.env.Stdout = &out
		app.Main(t.Context(), []string{"doctor", "--db", r.db}, r.env)
		for _, want := range []string{"another machine", "not synchronised"} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("doctor does not say %q:\n%s", want, out.String())
			}
		}
	})
}

// stuck stands in for the refund, and ignores its context until it is closed.
type stuck chan struct{}

func (stuck) Kind() store.Kind { return effects.IssueRefund{}.Kind() }

func (s stuck) Carry(context.Context, store.Work) (store.Act, error) {
	<-s
	return store.Act{}, errors.New("too late")
}

// A stop does not wait for an overdue effect. The relay's lock guards its ticket until it has ended, and no longer.
func TestLockOutlastsAnOverdueEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, effect := newRig(t), make(stuck)
		r.env.Effects = app.StandardEffects()
		r.env.Effects[outbox.TicketIssueRefund] = effect
		ctx, stop := context.WithCancel(t.Context())
		var server sync.WaitGroup
		server.Go(func() { app.Main(ctx, []string{"serve", "--db", r.db}, r.env) })
		time.Sleep(time.Second)
		r.order(here, "ORD-1")
		time.Sleep(time.Second)
		stop()
		server.Wait()
		time.Sleep(time.Minute)
		if locks, _ := filepath.Glob(r.db + "*lock*"); locks == nil {
			t.Errorf("the lock is gone while the effect runs:\n%s", r.log.String())
		}
		close(effect)
		time.Sleep(time.Minute)

		ctx, stop = context.WithCancel(t.Context())
		server.Go(func() { app.Main(ctx, []string{"serve", "--db", r.db}, r.env) })
		time.Sleep(time.Minute)
		stop()
		server.Wait()
		if strings.Contains(r.log.String(), "file restored") {
			t.Errorf("the next start takes the file for a copy:\n%s", r.log.String())
		}
		r.isFree()
	})
}
