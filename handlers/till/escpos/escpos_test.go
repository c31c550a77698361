package escpos

import (
	"bytes"
	"image"
	"image/color"
	"image/png"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"unicode"

	"golang.org/x/text/encoding/charmap"

	"comanda/handlers/till/paper"
)

// receipt has one of everything.
func receipt(t *testing.T, logo []byte) paper.Document {
	t.Helper()
	barcode, err := paper.NewBarcode("KDRTV12", "")
	if err != nil {
		t.Fatal(err)
	}
	return paper.Document{
		Head:     paper.Letterhead{Logo: logo, Name: "Cremería Ñandú", Note: "Av. Hidalgo 12\nCoatepec"},
		Title:    "Recibo de venta",
		CopyMark: "Reimpresión",
		Sections: []paper.Section{
			{{
				Lines: []paper.Line{{Text: "Queso Oaxaca artesanal de leche entera, ÁÉÍÓÚ"}},
				Pairs: []paper.Pair{{Label: "0.250\u00a0kg × 150.00", Value: "37.50"}, {Label: "Descuento", Value: "−5.80"}},
			}},
			{{Pairs: []paper.Pair{{Label: "Total", Value: "31.70\u00a0€", Style: paper.Grand}}}},
			{{Table: &paper.Table{Caption: "Impuestos", Headings: []string{"Tasa", "Base", "IVA"}, Rows: [][]string{{"16%", "27.33", "4.37"}}}}},
		},
		Signature: "Firma",
		Barcode:   barcode,
		Foot:      []paper.Line{{Text: "KDRTV-12", Style: paper.Bold}},
	}
}

// printedReceipt is the text of receipt, by the number of columns.
var printedReceipt = map[int]string{
	32: `         Cremería Ñandú
         Av. Hidalgo 12
            Coatepec
        Recibo de venta
       ** Reimpresión **
--------------------------------
Queso Oaxaca artesanal de leche
entera, ÁÉÍÓÚ
0.250 kg × 150.00          37.50
Descuento                  -5.80
--------------------------------
Total                  31.70 EUR
--------------------------------
Impuestos
Tasa           Base          IVA
16%           27.33         4.37



    ________________________
             Firma
--------------------------------
            KDRTV-12

`,
	48: `                 Cremería Ñandú
                 Av. Hidalgo 12
                    Coatepec
                Recibo de venta
               ** Reimpresión **
------------------------------------------------
Queso Oaxaca artesanal de leche entera, ÁÉÍÓÚ
0.250 kg × 150.00                          37.50
Descuento                                  -5.80
------------------------------------------------
Total                                  31.70 EUR
------------------------------------------------
Impuestos
Tasa                   Base                  IVA
16%                   27.33                 4.37



      ____________________________________
                     Firma
------------------------------------------------
                    KDRTV-12

`,
}

const start = "\x1b\x40\x1c\x2e\x1b\x74\x02"

var styleCommand = regexp.MustCompile("\x1bE[\x00\x01]|\x1d![\x00\x01]")

// textOf decodes a paper without pictures that ends with a cut.
func textOf(t *testing.T, data []byte) string {
	t.Helper()
	body, starts := bytes.CutPrefix(data, []byte(start))
	body, cuts := bytes.CutSuffix(body, []byte("\x1d\x56\x42\x00"))
	if !starts || !cuts {
		t.Fatalf("%q lacks its start or its cut", data)
	}
	text, _ := charmap.CodePage850.NewDecoder().Bytes(body)
	return styleCommand.ReplaceAllString(string(text), "")
}

func TestLayout(t *testing.T) {
	doc := receipt(t, nil)
	doc.Barcode = nil
	for columns, want := range printedReceipt {
		data, lacking := new(Encoder).Encode(doc, Format{Columns: columns, Cuts: true})
		got := textOf(t, data)
		if got != want || lacking != "" {
			t.Errorf("%d columns lack %q, and read\n%s", columns, lacking, got)
		}
	}
	uncut, _ := new(Encoder).Encode(doc, Format{Columns: 32})
	if bytes.Contains(uncut, []byte("\x1dV")) {
		t.Error("a printer without a cutter is told to cut")
	}
}

func TestWhatDoesNotFitGoesBelow(t *testing.T) {
	for want, got := range map[string][]string{
		"abcdefghij|klm":                wrap("abcdefghijklm", 10),
		"a|bcde\xfffghi":                wrap("a bcde\xfffghi", 10),
		"Esperado|     12.50":           pairLines("Esperado", "12.50", 10),
		"Pago de la|nota 12.50":         pairLines("Pago de la nota", "12.50", 10),
		"Cliente|Maria Luna|       Paz": pairLines("Cliente", "Maria Luna Paz", 10),
		"A      16%|B 12345678":         tableLines([][]string{{"A", "B"}, {"16%", "12345678"}}, 10),
	} {
		if strings.Join(got, "|") != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCharactersThatCP850Lacks(t *testing.T) {
	var c charset
	got := c.encode("Cafe\u0301 “Dvořák”… 1⁄2 ™ \u202e❤\ufe0f 茶\x1b")
	want := "Caf\x82 \"Dvor\xa0k\"... 1/2 TM ? ??"
	if got != want || string(c.lacking) != "❤茶" {
		t.Errorf("got %q without %q, want %q", got, string(c.lacking), want)
	}
}

// Every character that there is, and every command, stands in each text of a document.
func TestTextIsNeverACommand(t *testing.T) {
	var every strings.Builder
	every.WriteString("\x1bp\x00\x19\xfa \x10\x14\x01\x00\x01 \x1dVB\x00 \xc0\x9b \xff 🥑")
	for r := range rune(0x3400) {
		every.WriteRune(r)
	}
	text := every.String()
	doc := paper.Document{
		Head: paper.Letterhead{Name: text, TaxID: text, Note: text}, Title: text, CopyMark: text, Warning: text, Signature: text,
		Sections: []paper.Section{{{
			Heading: text,
			Lines:   []paper.Line{{Text: text}},
			Pairs:   []paper.Pair{{Label: text, Value: text}},
			Table:   &paper.Table{Caption: text, Headings: []string{text, text}, Rows: [][]string{{text, text}}},
		}}},
		Foot: []paper.Line{{Text: text}},
	}
	data, _ := new(Encoder).Encode(doc, Format{Columns: 42, Cuts: true})
	for line := range strings.SplitSeq(textOf(t, data), "\n") {
		if strings.ContainsFunc(line, unicode.IsControl) || len([]rune(line)) > 42 {
			t.Fatalf("a line is %q", line)
		}
	}
}

func pngOf(t *testing.T, width, height int, at func(x, y int) color.Color) []byte {
	t.Helper()
	picture := image.NewNRGBA(image.Rect(0, 0, width, height))
	for y := range height {
		for x := range width {
			picture.Set(x, y, at(x, y))
		}
	}
	var file bytes.Buffer
	err := png.Encode(&file, picture)
	if err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// noise is a logo in which every pattern of eight dots occurs.
func noise(t *testing.T) []byte {
	random := rand.New(rand.NewPCG(1, 2))
	return pngOf(t, 400, 200, func(int, int) color.Color { return color.Gray{Y: uint8(255 * random.IntN(2))} })
}

func TestRasterHoldsNoCommand(t *testing.T) {
	logo := logoRaster(noise(t), 576)
	var r roll
	r.picture(logo)
	dots := bytes.ReplaceAll(r.Bytes(), []byte("\x1dv0\x00\x48\x00\x18\x00"), nil)
	for _, b := range []byte{0x10, 0x1b, 0x1d} {
		if bytes.IndexByte(logo.bits, b) < 0 || bytes.IndexByte(dots, b) >= 0 {
			t.Errorf("the logo lacks the byte %#x, or its raster has it", b)
		}
	}
}

func TestLogoIsBlackOnWhite(t *testing.T) {
	file := pngOf(t, 8, 4, func(x, _ int) color.Color {
		if x < 4 {
			return color.Black
		}
		return color.Transparent
	})
	var logos logoCache
	logos.raster(noise(t), 384) // the shop's former logo
	p := logos.raster(file, 384)
	want := make([]byte, 48)
	want[23] = 0xff
	if !bytes.Equal(p.bits[:48], want) {
		t.Errorf("its first row is %x", p.bits[:48])
	}
	if logos.raster([]byte("no picture"), 384) != nil {
		t.Error("a corrupt logo is printed")
	}
}
