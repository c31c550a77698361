//go:build integration

package browser

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
)

// manualScreens are a phone in each language of the manual, since a phone's picture can still be read on another phone.
var manualScreens = []screen{{"en", 390, 700, "light", "en"}, {"es", 390, 700, "light", "es-MX"}}

// The console can be brought into each state that the manual shows, and the pictures stay small, since they are part of
// the program. -update saves them.
func TestManualPictures(t *testing.T) {
	t.Parallel()
	for _, l := range manualScreens {
		t.Run(l.name, func(t *testing.T) {
			c := &cashier{browser: newBrowser(t), t: t}
			c.lookLike(t, l)
			emptyBox := must(shoptest.OnFile(t, e2etest.BuiltProgram(t)).Serve(""))(t).URL
			_, troubledShop := sampleShop(t)
			calmShop := e2etest.StartDemo(t).Base
			e2etest.AwaitPage(t, calmShop+"/", `class="headline good"`)

			for _, picture := range []struct{ topic, address, shows string }{
				{"setup", emptyBox + "/welcome", `main [href="/restore"]`},
				{"connect", emptyBox + "/settings/edit?kind=source&preset=woocommerce", "main [name=url]"},
				{"gateway", emptyBox + "/settings/edit?kind=refund&name=refund&preset=stripe", "main [name=token]"},
				{"backup", emptyBox + "/backups", "main button"},
				{"returns", troubledShop + "/refund?order=ORD-3033", "#amount"},
				{"credit", troubledShop + "/customers/CUS-13", ".lead"},
				{"attention", troubledShop + "/attention", ".cause"},
				{"console", calmShop + "/", "#headline"},
				{"articles", calmShop + "/articles", "main table, main li"},
				{"reports", calmShop + "/reports?span=week", "main h1"},
			} {
				c.open(t, picture.address)
				c.sees(picture.shows)
				c.takeManualPicture(picture.topic, l)
			}

			c.fillSampleCart(calmShop)
			c.takeManualPicture("sell", l)
		})
	}
}

// fillSampleCart scans coffee and tea at the demo's till, whose drawer is open.
func (c *cashier) fillSampleCart(base string) {
	c.t.Helper()
	c.open(c.t, base+"/till")
	c.sees("#tiles button")
	c.scan("2000000000015", "2000000000039")
	c.hasTotal("245.00", 2)
}

func (c *cashier) takeManualPicture(topic string, l screen) {
	const mostBytes = 100 << 10
	c.t.Helper()
	c.until(c.t, "a page at rest", `document.getAnimations().every(a => a.playState !== "running" || a.effect.getTiming().iterations === Infinity)`)
	var png []byte
	c.must(c.t, chromedp.Evaluate(`scrollTo(0, 0)`, nil), chromedp.CaptureScreenshot(&png))
	name := topic + "." + l.name + ".png"
	if len(png) > mostBytes {
		c.t.Errorf("%s has %d bytes, want at most %d", name, len(png), mostBytes)
	}
	if *e2etest.UpdatePages {
		must(0, os.WriteFile(filepath.Join("../../handlers/manual/pictures", name), png, 0o644))(c.t)
	}
}
