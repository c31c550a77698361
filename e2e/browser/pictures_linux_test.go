//go:build integration

package browser

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
)

// Each use can be brought into the state that the README shows, and its picture stays small. -update saves the pictures.
func TestReadmePictures(t *testing.T) {
	t.Parallel()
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
		if *e2etest.UpdatePages {
			must(0, os.WriteFile(filepath.Join("../pictures", name), png, 0o644))(t)
		}
	}
	demo := e2etest.StartDemo(t).Base
	e2etest.AwaitPage(t, demo+"/", `class="headline good"`)
	take("counter.png", demo+"/", "This is a sample shop")
	_, webShop := sampleShop(t)
	take("web-shop.png", webShop+"/attention", "Needs attention")
	take("outbox.png", sampleOutbox(t)+"/", "user.created")
}
