package app_test

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestReadsForARefundKeepTheAccountOfItsSend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		var mu sync.Mutex
		var requests []string
		l, err := r.listen("127.0.0.1:9000")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() })
		gateway := http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			requests = append(requests, req.URL.Path+" "+req.Header.Get("X-Account"))
			if req.Method == http.MethodPost {
				w.WriteHeader(http.StatusGatewayTimeout)
			}
			fmt.Fprint(w, `{"id":"r1","status":"succeeded"}`)
		})
		go func() { _ = http.Serve(l, gateway) }()
		serve := func(account string) (stop func()) {
			more := fmt.Sprintf("lookup-url = '/lookup?key={key}'\nlist-url = '/list'\nlisted = '{ refunds: [] }'\n"+
				"headers = { X-Account = %q }", account)
			return r.start("serve", "--config", r.write("comanda.toml", tableAt("refund", "/", more)))
		}
		stop := serve("A")
		r.refundedOrder("http://127.0.0.1:8080", "ORD-1")
		time.Sleep(time.Second)
		stop()
		r.wantRows(statesByEffect, "issue_refund pending")
		serve("B")
		time.Sleep(5 * time.Minute)
		r.wantRows(statesByEffect, "issue_refund done")
		mu.Lock()
		defer mu.Unlock()
		if want := []string{"/list A", "/ A", "/list A", "/lookup A"}; !slices.Equal(requests, want) {
			t.Errorf("the requests are %q, want %q", requests, want)
		}
	})
}
