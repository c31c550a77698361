package page

import (
	"fmt"
	"math"
	"strings"

	"github.com/boombuler/barcode/code128"

	"comanda/store"
)

// A roll printer has 203 dots an inch, and a browser 96 pixels.
const (
	dotPixels   = 96.0 / 203
	narrowDots  = 380 // of the 384 on a roll of 58 mm, so that the picture fits when it is rounded up to pixels
	wideDots    = 572 // of the 576 on a roll of 80 mm
	mostBarDots = 3
	quietZone   = 10 // modules on each side
)

// Barcode is a Code 128 for an SVG. Its narrowest bar, the module, is a whole number of a printer's dots wide, since
// bars that are rounded unevenly don't scan.
type Barcode struct {
	Bars  string  // a path, in modules, 1 high
	Scale float64 // pixels a module
	Width int     // pixels, with the quiet zones
}

func NewBarcode(text, paper string) (b Barcode, err error) {
	code, err := code128.Encode(text)
	if err != nil {
		return b, fmt.Errorf("make the barcode of %s: %w", text, err)
	}
	modules, room := code.Bounds().Dx(), wideDots
	if paper == store.PaperNarrowRoll {
		room = narrowDots
	}
	var bars strings.Builder
	for x, from := 0, 0; x <= modules; x++ {
		if x < modules {
			if light, _, _, _ := code.At(x, 0).RGBA(); light == 0 {
				continue
			}
		}
		if x > from {
			fmt.Fprintf(&bars, "M%d 0h%dv1h-%[2]dz", quietZone+from, x-from)
		}
		from = x + 1
	}
	modules += 2 * quietZone
	b.Bars, b.Scale = bars.String(), float64(min(room/modules, mostBarDots))*dotPixels
	b.Width = int(math.Ceil(b.Scale * float64(modules)))
	return b, nil
}
