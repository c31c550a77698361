package escpos

import (
	"encoding/binary"
	"slices"

	"comanda/handlers/till/paper"
)

const (
	bandRows    = 24 // of one command, so that it fits the buffer of a small printer
	barcodeRows = 3 * bandRows
	marginRows  = 6
)

// raster is a picture as wide as the roll, with a bit for each dot. Its height is a multiple of bandRows.
type raster struct {
	rowBytes int
	bits     []byte
}

func newRaster(dots, rows int) *raster {
	bands := (rows + bandRows - 1) / bandRows
	return &raster{rowBytes: dots / 8, bits: make([]byte, dots/8*bands*bandRows)}
}

func (p *raster) blacken(x, y int) { p.bits[y*p.rowBytes+x/8] |= 0x80 >> (x % 8) }

func barcodeRaster(code *paper.Barcode, dots int) *raster {
	module := code.ModuleDots(dots)
	left := (dots - code.Modules*module) / 2
	p := newRaster(dots, barcodeRows)
	for y := range barcodeRows - marginRows {
		for _, bar := range code.Bars {
			for x := range bar.Width * module {
				p.blacken(left+bar.From*module+x, y)
			}
		}
	}
	return p
}

// picture writes a raster, which may be nil.
func (r *roll) picture(p *raster) {
	if p == nil {
		return
	}
	for band := range slices.Chunk(p.bits, p.rowBytes*bandRows) {
		r.WriteString(rasterImage)
		r.Write(binary.LittleEndian.AppendUint16(nil, uint16(p.rowBytes)))
		r.Write(binary.LittleEndian.AppendUint16(nil, bandRows))
		for _, dots := range band {
			r.WriteByte(defused(dots))
		}
	}
}

// defused adds a dot to eight that would read as DLE, ESC or GS.
//
// A printer carries out a real-time command, which begins with DLE, even in the middle of a picture, and one of them opens
// the drawer. It reads all of a picture as commands if it knows no rasters, or if an aborted job has put it out of step.
// No barcode changes, since each of the three bytes has a bar or a space of a single dot.
func defused(dots byte) byte {
	if dots == 0x10 || dots == 0x1b || dots == 0x1d {
		return dots | 0x20
	}
	return dots
}
