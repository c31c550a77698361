// Package escpos encodes papers for receipt printers that speak ESC/POS, and reads their status.
//
// It uses only the commands that the cheapest printers know too. Text is CP850 and is aligned with spaces, and the barcode
// is a raster like the logo. The commands are from Epson's ESC/POS reference.
//
// Nothing in a document can become a command. Its text is reduced to printable bytes (TestTextIsNeverACommand), and its
// pictures lack the bytes with which real-time commands and the drawer's kick begin (TestRasterHoldsNoCommand).
package escpos

import (
	"bytes"
	"strings"

	"comanda/handlers/till/paper"
)

// The commands.
const (
	reset        = "\x1b@"
	singleBytes  = "\x1c." // without it after each reset, cheap printers turn accents into Chinese
	codePage850  = "\x1bt\x02"
	boldOn       = "\x1bE\x01"
	boldOff      = "\x1bE\x00"
	doubleHeight = "\x1d!\x01" // the columns stay as they are
	normalSize   = "\x1d!\x00"
	rasterImage  = "\x1dv0\x00"
	feedAndCut   = "\x1dVB\x00"
	feedToTear   = "\x1bd\x05" // the last line passes the tear bar
)

// Kick is the pulse that opens a cash drawer on pin 2 or 5 of the printer's connector: 50 ms on, and 500 ms off.
func Kick(pin int) []byte {
	if pin == 5 {
		return []byte("\x1bp\x01\x19\xfa")
	}
	return []byte("\x1bp\x00\x19\xfa")
}

// Format is what a printer can do.
type Format struct {
	Columns int // 32, 42 or 48
	Cuts    bool
}

// dots is the printable width.
func (f Format) dots() int {
	switch f.Columns {
	case 48:
		return 576
	case 42:
		return 512
	}
	return 384
}

// Encoder encodes documents. It keeps the last logo, whose conversion takes longer than all the rest. The zero value is
// ready, and safe for concurrent use.
type Encoder struct{ logos logoCache }

// Encode returns the bytes that print a document. lacking are some of its characters that are printed as question marks.
func (e *Encoder) Encode(doc paper.Document, format Format) (data []byte, lacking string) {
	r := &roll{columns: format.Columns}
	r.WriteString(reset + singleBytes + codePage850)
	r.picture(e.logos.raster(doc.Head.Logo, format.dots()))
	r.head(doc)
	for _, section := range doc.Sections {
		r.rule('-')
		for _, block := range section {
			r.block(block)
		}
	}
	if doc.Signature != "" {
		r.WriteString("\n\n\n")
		r.centered(strings.Repeat("_", r.columns*3/4), paper.Style{})
		r.centered(doc.Signature, paper.Style{})
	}
	r.rule('-')
	if doc.Barcode != nil {
		r.picture(barcodeRaster(doc.Barcode, format.dots()))
	}
	for _, line := range doc.Foot {
		r.centered(line.Text, line.Style)
	}
	if format.Cuts {
		r.WriteString("\n" + feedAndCut)
	} else {
		r.WriteString(feedToTear)
	}
	return r.Bytes(), string(r.charset.lacking)
}

// roll is a paper that is being encoded.
type roll struct {
	bytes.Buffer
	columns int
	charset charset
}

func (r *roll) head(doc paper.Document) {
	r.centered(doc.Head.Name, paper.Grand)
	r.centered(doc.Head.TaxID, paper.Style{})
	r.centered(doc.Head.Note, paper.Style{})
	r.centered(doc.Title, paper.Bold)
	if doc.CopyMark != "" {
		r.centered("** "+doc.CopyMark+" **", paper.Grand)
	}
	if doc.Warning != "" {
		r.rule('*')
		r.centered(doc.Warning, paper.Bold)
		r.rule('*')
	}
}

func (r *roll) block(b paper.Block) {
	r.flushLeft(b.Heading, paper.Bold)
	for _, line := range b.Lines {
		r.flushLeft(line.Text, line.Style)
	}
	for _, p := range b.Pairs {
		r.print(pairLines(r.charset.encode(p.Label), r.charset.encode(p.Value), r.columns), p.Style)
	}
	if b.Table == nil {
		return
	}
	r.flushLeft(b.Table.Caption, paper.Style{})
	var rows [][]string
	for _, row := range append([][]string{b.Table.Headings}, b.Table.Rows...) {
		var cells []string
		for _, cell := range row {
			cells = append(cells, r.charset.encode(cell))
		}
		rows = append(rows, cells)
	}
	r.print(tableLines(rows, r.columns), paper.Style{})
}

func (r *roll) rule(character byte) {
	r.print([]string{strings.Repeat(string(character), r.columns)}, paper.Style{})
}

func (r *roll) flushLeft(text string, style paper.Style) {
	r.print(wrap(r.charset.encode(text), r.columns), style)
}

func (r *roll) centered(text string, style paper.Style) {
	lines := wrap(r.charset.encode(text), r.columns)
	for i, line := range lines {
		lines[i] = spaces((r.columns-len(line))/2) + line
	}
	r.print(lines, style)
}

// print writes lines that are encoded, and fit the roll.
func (r *roll) print(lines []string, style paper.Style) {
	if len(lines) == 0 {
		return
	}
	if style.IsBold {
		r.WriteString(boldOn)
	}
	if style.IsLarge {
		r.WriteString(doubleHeight)
	}
	for _, line := range lines {
		r.WriteString(strings.ReplaceAll(line, noBreakSpace, " ") + "\n")
	}
	if style.IsLarge {
		r.WriteString(normalSize)
	}
	if style.IsBold {
		r.WriteString(boldOff)
	}
}
