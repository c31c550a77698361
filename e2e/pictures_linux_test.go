package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
)

// Each use can be brought into the state that the README shows, and its picture stays small. -update saves the pictures.
func TestReadmePictures(t *testing.T) {
	const mostBytes = 200 << 10
	b := newBrowser(t)
	p := &person{browser: b, t: t, screen: screen{"readme", 1040, 650, "light", "en"}}
	b.lookLike(t, p.screen)
	take := func(name, address, shows string) {
		var png []byte
		b.open(t, address)
		p.reads(shows)
		p.await("a page at rest", `document.getAnimations().every(a => a.playState !== "running" || a.effect.getTiming().iterations === Infinity)`)
		p.must(t, chromedp.Evaluate(`document.activeElement.blur(), scrollTo(0, 0)`, nil), chromedp.CaptureScreenshot(&png))
		if len(png) > mostBytes {
			t.Errorf("%s has %d bytes, want at most %d", name, len(png), mostBytes)
		}
		if *updatePages {
			must(0, os.WriteFile(filepath.Join("pictures", name), png, 0o644))(t)
		}
	}
	demo := startDemo(t).base
	awaitPage(t, demo+"/", `class="headline good"`)
	take("counter.png", demo+"/", "This is a sample shop")
	_, webShop := sampleShop(t)
	take("web-shop.png", webShop+"/attention", "Needs attention")
	take("outbox.png", sampleOutbox(t)+"/", "user.created")
}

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
