package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"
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
	p := onFile(t, builtProgram(t))
	config := filepath.Join(t.TempDir(), "comanda.toml")
	writeText(t, config, settings)
	base = must(p.serve("", "--config", config))(t).url
	for effect, count := range tickets {
		for n := range count {
			ticket := fmt.Sprintf(`{"aggregate_id":"user-%d","effect_type":%q,"idempotency_key":"%[2]s:%[1]d","payload":{"user":%[1]d}}`, n, effect)
			must(0, p.client.call(t.Context(), http.MethodPost, base+"/api/tickets", ticket, nil))(t)
		}
	}
	await(t, p.file, sqlWaiting, "0")
	return base
}
