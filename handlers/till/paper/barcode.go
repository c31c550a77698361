package paper

import (
	"fmt"

	"github.com/boombuler/barcode/code128"
)

const (
	quietZone      = 10 // modules on each side
	mostModuleDots = 3
)

// Barcode is a Code 128. It is measured in modules, the width of its narrowest bar.
type Barcode struct {
	Bars        []Bar
	Modules     int    // its width, with the quiet zones
	Description string // for those who can't see it
}

// Bar is a black bar, measured from the left edge of the quiet zone.
type Bar struct{ From, Width int }

// NewBarcode encodes a text of ASCII.
func NewBarcode(text, description string) (*Barcode, error) {
	code, err := code128.Encode(text)
	if err != nil {
		return nil, fmt.Errorf("make the barcode of %s: %w", text, err)
	}
	width := code.Bounds().Dx()
	b := &Barcode{Modules: width + 2*quietZone, Description: description}
	wasBlack := false
	for x := range width {
		light, _, _, _ := code.At(x, 0).RGBA()
		isBlack := light == 0
		if isBlack && !wasBlack {
			b.Bars = append(b.Bars, Bar{From: quietZone + x})
		}
		if isBlack {
			b.Bars[len(b.Bars)-1].Width++
		}
		wasBlack = isBlack
	}
	return b, nil
}

// ModuleDots is how many of a printer's dots a module takes if the barcode has room dots. It is a whole number, since bars
// that are rounded unevenly don't scan.
func (b *Barcode) ModuleDots(room int) int { return min(room/b.Modules, mostModuleDots) }
