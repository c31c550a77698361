package queue_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"comanda/handlers/app"
	"comanda/relay/queue"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func errOf[T any](_ T, err error) error { return err }

func wantError(t *testing.T, err, sentinel error, advice string) {
	t.Helper()
	if !errors.Is(err, sentinel) || !strings.Contains(fmt.Sprint(err), advice) {
		t.Fatalf("%v, want %v with %q", err, sentinel, advice)
	}
}

func wantText(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Fatalf("%q lacks %q", text, part)
	}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// open returns a queue that is not started.
func open(t *testing.T, c queue.Config) *queue.Queue {
	t.Helper()
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	q, err := queue.Open(t.Context(), c)
	noError(t, err)
	t.Cleanup(func() { noError(t, q.Close()) })
	return q
}

func start(t *testing.T, database string, tasks ...queue.Task) *queue.Queue {
	t.Helper()
	q := open(t, queue.Config{Database: database, Tasks: tasks})
	q.Start()
	return q
}

func awaitState(t *testing.T, q *queue.Queue, key, state string) (status queue.TicketStatus) {
	t.Helper()
	testrun.Await(t, key+" to be "+state, func() bool {
		status, _ = q.Ticket(t.Context(), key) // a database may be failing over
		return status.State == state
	})
	return status
}

func command(t *testing.T, database string, args ...string) string {
	t.Helper()
	var out strings.Builder
	code := app.Main(t.Context(), args, app.Env{Stdout: &out, Stderr: &out, Environ: []string{"COMANDA_DB=" + database}})
	if code != 0 {
		t.Fatalf("comanda %v: exit code %d: %s", args, code, &out)
	}
	return out.String()
}

func rows(t *testing.T, database string, queries ...string) (all string) {
	t.Helper()
	db := must(store.Open(t.Context(), database, db.Options{MustExist: true, Readers: 1}))
	defer db.Close()
	for _, query := range queries {
		all += fmt.Sprint(must(db.Query(t.Context(), query)).Rows)
	}
	return all
}

func nothing[P any](name string) *queue.Effect[P] {
	return queue.NewEffect(name, func(context.Context, queue.Ticket[P]) error { return nil }, nil)
}

// bank is a service that honours idempotency keys.
type bank struct {
	url      string
	mu       sync.Mutex
	payments map[string]string // bodies by key
	requests int
}

func newBank(t *testing.T) *bank {
	b := &bank{payments: map[string]string{}}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		b.mu.Lock()
		defer b.mu.Unlock()
		b.requests++
		b.payments[r.Header.Get("Idempotency-Key")] = string(body)
	}))
	t.Cleanup(server.Close)
	b.url = server.URL
	return b
}

func (b *bank) want(t *testing.T, payments, requests int) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.payments) != payments || b.requests != requests {
		t.Fatalf("%d requests have made the payments %v, want %d and %d", b.requests, b.payments, requests, payments)
	}
}
