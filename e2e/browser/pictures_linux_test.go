//go:build integration

package browser

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
)

// The demo can be brought into the states that the README shows, and their pictures stay small. -update saves the pictures.
func TestReadmePictures(t *testing.T) {
	t.Parallel()
	const mostBytes = 200 << 10
	b := newBrowser(t)
	p := &person{browser: b, t: t, screen: screen{"readme", 1152, 660, "light", "en"}}
	b.lookLike(t, p.screen)
	take := func(name string) {
		var png []byte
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
	b.must(t, emulation.SetTouchEmulationEnabled(true))
	b.open(t, demo+"/demo/checkout")
	p.tap("card that is declined", "nothing is left to do")
	take("run.png")

	b.open(t, demo+"/demo")
	p.tap("Send a webhook twice")
	p.await("a few refunds", `+document.querySelector("#paid b").textContent >= 4`)
	p.tap("Kill the relay")
	p.counts("SIGKILL ended the relay", -1, 0)
	take("break-it.png")
}
