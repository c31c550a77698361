package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
)

// The demo can be brought into the two states that the README shows, and their pictures stay small. -update saves them.
func TestReadmePictures(t *testing.T) {
	const mostBytes = 200 << 10
	p := newGamer(t, screen{"readme", 1040, 590, "light", "en"})
	take := func(name string) {
		var png []byte
		p.await("a page at rest", `document.getAnimations().every(a => a.playState !== "running" || a.effect.getTiming().iterations === Infinity)`)
		p.must(t, chromedp.Evaluate(`document.activeElement.blur(), scrollTo(0, 0)`, nil), chromedp.CaptureScreenshot(&png))
		if len(png) > mostBytes {
			t.Errorf("%s has %d bytes, want at most %d", name, len(png), mostBytes)
		}
		if *updatePages {
			must(0, os.WriteFile(filepath.Join("pictures", name), png, 0o644))(t)
		}
	}
	p.reads("Sold", "Returned", "Live")
	take("console.png")
	p.tap("Break it", "now break something")
	p.tap("Kill the relay")
	p.counts("paid only once", 0, 0)
	take("break-it.png")
}
