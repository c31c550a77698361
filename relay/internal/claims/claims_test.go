package claims

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Faults of the whole file are waited out, and never charged to a ticket.
func TestFaultsOfTheFileAreNoTicketsFault(t *testing.T) {
	for err, waits := range map[error]bool{db.ErrBusy: true, db.ErrFull: true, db.ErrUnknownOutcome: true, db.ErrClosed: false, db.ErrMoved: false} {
		if outbox.IsRowFault(err) || FileUnavailable(err) != waits {
			t.Errorf("%v: a row's fault %t, waited for %t", err, outbox.IsRowFault(err), FileUnavailable(err))
		}
	}
}

// A timeout that expires during a suspend reads like any other timeout.
func TestSleptRequestSaysNoAnswerInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, server := net.Pipe()
		defer server.Close()
		go func() { _, _ = io.Copy(io.Discard, server) }()
		dial := func(context.Context, string, string) (net.Conn, error) { return conn, nil }
		client := &http.Client{Transport: &http.Transport{DialContext: dial}}
		var up atomic.Int64
		ctx, cancel := TimeoutAcrossSleep(t.Context(), time.Hour, func() (string, int64) { return "this boot", up.Add(time.Hour.Milliseconds()) })
		defer cancel()
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://gateway.invalid", nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, err = client.Do(req); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the request ended with %v", err)
		}
	})
}
