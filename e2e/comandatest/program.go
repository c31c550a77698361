package comandatest

import (
	"context"
	"net/http"

	"comanda/e2e/internal/driver"
	"comanda/handlers/app"
	"comanda/relay/queue"
)

// Queue returns the box's queue, which has the tasks of [Options.Queue]. It and its handles go on working after a crash or a restart.
// Its Start and Close do nothing. [queue.Run.Await] and [queue.AwaitResult] drain the whole box, and return an error instead of
// blocking, so call them from the test's goroutine.
func (b *Box) Queue() *queue.Queue {
	b.t.Helper()
	b.mustRun("Queue")
	return b.program.Queue()
}

// Appliance is for application code that takes one. Its Queue is that of [Box.Queue]. Do not call its Run or Close.
func (b *Box) Appliance() *app.Appliance {
	b.t.Helper()
	b.mustRun("Appliance")
	return b.program
}

// Handler returns the console and the API of a box with [Options.Console]. It goes on working after a crash or a restart, and
// takes each request for one from this machine to localhost. Call it from the test's goroutine:
//
//	page := httptest.NewRecorder()
//	box.Handler().ServeHTTP(page, httptest.NewRequest("GET", "/tickets/1", nil))
func (b *Box) Handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b.t.Helper()
		b.mustRun("a request")
		if b.handler == nil {
			b.t.Fatal("comandatest: the box has no console: set Options.Console")
		}
		local := r.Clone(context.WithValue(r.Context(), http.LocalAddrContextKey, driver.Address))
		local.Host = driver.Address.String()
		local.RemoteAddr = "127.0.0.1:1"
		b.handler.ServeHTTP(w, local)
	})
}
