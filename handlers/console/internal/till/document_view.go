package till

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"comanda/handlers/till/paper"
	"comanda/store/shop"
)

// A roll printer has 203 dots an inch, and a browser 96 pixels.
const (
	dotPixels  = 96.0 / 203
	narrowDots = 380 // of the 384 on a roll of 58 mm, so that the picture fits when it is rounded up to pixels
	wideDots   = 572 // of the 576 on a roll of 80 mm
)

// documentView is a document as the template "paper" of paper.html shows it.
type documentView struct {
	paper.Document
	Lang, Paper string
	Picture     *BarcodePicture // nil without a barcode
}

// BarcodePicture is a barcode as an SVG.
type BarcodePicture struct {
	Path  string // in modules, 1 high
	Scale string // pixels a module
	Width int    // in pixels, with the quiet zones
}

// printDocument fills Printed with a document.
func (p *Printout) printDocument(doc paper.Document) error {
	view := documentView{Document: doc, Lang: p.Lang, Paper: p.Paper}
	if doc.Barcode != nil {
		view.Picture = DrawBarcode(doc.Barcode, p.Paper)
	}
	return p.Print("paper", view)
}

// DrawBarcode draws a barcode so that it scans when a browser prints it on a roll. size is one of page.Papers.
func DrawBarcode(code *paper.Barcode, size string) *BarcodePicture {
	room := wideDots
	if size == shop.PaperNarrowRoll {
		room = narrowDots
	}
	var path strings.Builder
	for _, bar := range code.Bars {
		fmt.Fprintf(&path, "M%d 0h%dv1h-%[2]dz", bar.From, bar.Width)
	}
	scale := float64(code.ModuleDots(room)) * dotPixels
	return &BarcodePicture{
		Path:  path.String(),
		Scale: strconv.FormatFloat(scale, 'f', 6, 64),
		Width: int(math.Ceil(scale * float64(code.Modules))),
	}
}
