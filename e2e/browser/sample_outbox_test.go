//go:build integration

package browser

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
)

// sampleOutbox serves an outbox without a shop, whose three effects have carried their tickets out.
func sampleOutbox(t *testing.T) (base string) {
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"id":"1"}`) }))
	t.Cleanup(service.Close)
	tickets := map[string]int{"user.created": 12, "invoice.send": 31, "search.reindex": 47}
	var settings string
	for effect := range tickets {
		settings += fmt.Sprintf("[effect.%s]\nurl = %q\nverbatim = true\n", effect, service.URL)
	}
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	config := filepath.Join(t.TempDir(), "comanda.toml")
	e2etest.WriteText(t, config, settings)
	base = must(p.Serve("", "--config", config))(t).URL
	for effect, count := range tickets {
		for n := range count {
			ticket := fmt.Sprintf(`{"aggregate_id":"user-%d","effect_type":%q,"idempotency_key":"%[2]s:%[1]d","payload":{"user":%[1]d}}`, n, effect)
			must(0, p.Client.Call(t.Context(), http.MethodPost, base+"/api/tickets", ticket, nil))(t)
		}
	}
	e2etest.Await(t, p.File, prove.SQLWaiting, "0")
	return base
}
