package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
)

// manualScreens are a phone in each language of the manual. Its picture can still be read on another phone.
var manualScreens = []screen{{"en", 390, 700, "light", "en"}, {"es", 390, 700, "light", "es-MX"}}

// manualPictures are the pages of the manual that have a picture, with the address that it shows and the thing that the
// page's first steps speak of. The pages of a first set-up are shown on an empty box, and the others in the sample shop.
var manualPictures = []struct {
	topic, path, shows string
	emptyBox           bool
}{
	{topic: "setup", path: "/welcome", shows: "main h1", emptyBox: true},
	{topic: "connect", path: "/settings/edit?kind=source&name=shop&preset=woocommerce@2", shows: "main [name=url]", emptyBox: true},
	{topic: "gateway", path: "/settings/edit?kind=refund&name=refund&preset=stripe", shows: "main [name=token]", emptyBox: true},
	{topic: "backup", path: "/backups", shows: "main button", emptyBox: true},
	{topic: "console", path: "/", shows: "#headline"},
	{topic: "articles", path: "/articles", shows: "main h1"},
	{topic: "returns", path: "/refund?order=ORD-3033", shows: "#amount"},
	{topic: "credit", path: "/customers/CUS-13", shows: ".lead"},
	{topic: "reports", path: "/reports?span=week", shows: "main h1"},
	{topic: "attention", path: "/attention", shows: ".cause"},
}

// The console can be brought into each state that the manual shows, and the pictures stay small, since they are part of
// the program. -update saves them.
func TestManualPictures(t *testing.T) {
	for _, l := range manualScreens {
		t.Run(l.name, func(t *testing.T) {
			c := &cashier{browser: newBrowser(t), t: t}
			c.lookLike(t, l)
			emptyBox := must(onFile(t, builtProgram(t)).serve(""))(t).url
			shop, base := sampleShop(t)
			must(0, SampleArticles(t.Context(), shop.file))(t)

			// The sale comes first, so that the first page and the reports have something to show.
			c.open(t, base+"/till")
			c.sees("dialog[open]")
			c.tap("dialog button.primary", "") // the till's proposed name
			c.scan("2000000000091")
			c.sees("#lines li")
			takeManualPicture(c, "sell", l)
			c.payExactly()

			for _, picture := range manualPictures {
				address := base + picture.path
				if picture.emptyBox {
					address = emptyBox + picture.path
				}
				c.open(t, address)
				c.sees(picture.shows)
				takeManualPicture(c, picture.topic, l)
			}
		})
	}
}

func takeManualPicture(c *cashier, topic string, l screen) {
	const mostBytes = 80 << 10
	c.t.Helper()
	c.until(c.t, "a page at rest", `document.getAnimations().every(a => a.playState !== "running" || a.effect.getTiming().iterations === Infinity)`)
	var png []byte
	c.must(c.t, chromedp.Evaluate(`scrollTo(0, 0)`, nil), chromedp.CaptureScreenshot(&png))
	name := topic + "." + l.name + ".png"
	if len(png) > mostBytes {
		c.t.Errorf("%s has %d bytes, want at most %d", name, len(png), mostBytes)
	}
	if *updatePages {
		must(0, os.WriteFile(filepath.Join("../handlers/manual/pictures", name), png, 0o644))(c.t)
	}
}
