package console

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	tillpages "comanda/handlers/console/internal/till"
	"comanda/handlers/till/paper"
	"comanda/schema/till"
)

// symbols are the widths of the bars and spaces of Code 128, by their value. The last is the stop.
var symbols = strings.Fields(`212222 222122 222221 121223 121322 131222 122213 122312 132212 221213 221312 231212 112232 122132 122231 113222
	123122 123221 223211 221132 221231 213212 223112 312131 311222 321122 321221 312212 322112 322211 212123 212321 232121 111323 131123 131321
	112313 132113 132311 211313 231113 231311 112133 112331 132131 113123 113321 133121 313121 211331 231131 213113 213311 213131 311123 311321
	331121 312113 312311 332111 314111 221411 431111 111224 111422 121124 121421 141122 141221 112214 112412 122114 122411 142112 142211 241211
	221114 413111 241112 134111 111242 121142 121241 114212 124112 124211 411212 421112 421211 212141 214121 412121 111143 111341 131141 114113
	114311 411113 411311 113141 114131 311141 411131 211412 211214 211232 2331112`)

// scan reads a barcode as a scanner does once it is printed at 203 dpi: from the widths of its bars in dots.
func scan(t *testing.T, b *tillpages.BarcodePicture) (text string) {
	t.Helper()
	scale, _ := strconv.ParseFloat(b.Scale, 64)
	dots := func(modules int) int { return int(math.Round(float64(modules) * scale * 203 / 96)) }
	var edges []int
	for _, bar := range regexp.MustCompile(`M(\d+) 0h(\d+)v1h-\d+z`).FindAllStringSubmatch(b.Path, -1) {
		from, _ := strconv.Atoi(bar[1])
		wide, _ := strconv.Atoi(bar[2])
		edges = append(edges, dots(from), dots(from+wide))
	}
	module, widths := dots(1), ""
	for i := 1; i < len(edges); i++ {
		if (edges[i]-edges[i-1])%module != 0 {
			t.Fatalf("a bar of %d dots, with a module of %d", edges[i]-edges[i-1], module)
		}
		widths += strconv.Itoa((edges[i] - edges[i-1]) / module)
	}
	if after := b.Width*203/96 - edges[len(edges)-1]; module < 2 || edges[0] < 10*module || after < 10*module {
		t.Errorf("a module of %d dots, and quiet zones of %d and %d", module, edges[0], after)
	}
	widths, stopped := strings.CutSuffix(widths, symbols[106])
	var values []int
	for symbol := range slices.Chunk([]byte(widths), 6) {
		values = append(values, slices.Index(symbols, string(symbol)))
	}
	sum, pairs := values[0], values[0] == 105
	for i, value := range values[1 : len(values)-1] {
		sum += (i + 1) * value
		switch {
		case value == 100 || (value == 99 && !pairs):
			pairs = !pairs
		case pairs:
			text += fmt.Sprintf("%02d", value)
		default:
			text += string(rune(' ' + value))
		}
	}
	if !stopped || values[0] < 104 || sum%103 != values[len(values)-1] {
		t.Errorf("%v lacks its start, its check or its stop", values)
	}
	return text
}

func barcodeOf(t *testing.T, n till.Number, size string) *tillpages.BarcodePicture {
	t.Helper()
	code, err := paper.NewBarcode(n.Barcode(), "")
	if err != nil {
		t.Fatal(err)
	}
	return tillpages.DrawBarcode(code, size)
}

func TestBarcodeScans(t *testing.T) {
	t.Parallel()
	for size, millimetres := range map[string]float64{"58": 48, "80": 72} {
		for _, kind := range till.Kinds() {
			for _, count := range []int64{1, 12, 999, 1000, 99_099, 1_000_000, 99_999_999} {
				n := till.Number{Series: "KDRTV", Kind: kind, N: count}
				b := barcodeOf(t, n, size)
				if got, _ := till.ParseNumber(scan(t, b)); got != n || float64(b.Width)/96*25.4 > millimetres {
					t.Errorf("%s on %s mm is %d pixels wide, and is read as %s", n, size, b.Width, got)
				}
			}
		}
	}
}
