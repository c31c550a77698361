package escpos

import (
	"bytes"
	"image"
	_ "image/jpeg" // the formats of a logo
	_ "image/png"
	"sync"
)

// A logo is as large as in the browser: a pixel takes two dots, within 50 by 25 mm.
const (
	dotsPerPixel = 2
	mostLogoDots = 400
	mostLogoRows = 200
)

// logoCache has the rasters of the last logo, by the width of the roll.
type logoCache struct {
	mu      sync.Mutex
	file    []byte
	rasters map[int]*raster
}

// raster returns nil without a logo, and for one that can't be read: a receipt does without it.
func (c *logoCache) raster(file []byte, dots int) *raster {
	if len(file) == 0 {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !bytes.Equal(file, c.file) {
		c.file = file
		c.rasters = map[int]*raster{}
	}
	p, isKnown := c.rasters[dots]
	if !isKnown {
		p = logoRaster(file, dots)
		c.rasters[dots] = p
	}
	return p
}

func logoRaster(file []byte, dots int) *raster {
	logo, _, err := image.Decode(bytes.NewReader(file))
	if err != nil {
		return nil
	}
	if logo.Bounds().Empty() {
		return nil
	}
	size := logo.Bounds().Size()
	scale := min(dotsPerPixel, float64(min(dots, mostLogoDots))/float64(size.X), mostLogoRows/float64(size.Y))
	width := max(1, int(float64(size.X)*scale))
	height := max(1, int(float64(size.Y)*scale))
	left := (dots - width) / 2
	p := newRaster(dots, height+marginRows)

	// Floyd-Steinberg dithering: what a dot is too light or too dark is handed on to its neighbours. The rows of errors
	// have a spare place at each end.
	errorsHere := make([]float64, width+2)
	for y := range height {
		errorsBelow := make([]float64, width+2)
		for x := range width {
			pixels := image.Rect(x*size.X/width, y*size.Y/height, (x+1)*size.X/width, (y+1)*size.Y/height)
			ink := inkOf(logo, pixels.Add(logo.Bounds().Min)) + errorsHere[x+1]
			if ink >= 0.5 {
				p.blacken(left+x, y)
				ink--
			}
			errorsHere[x+2] += ink * 7 / 16
			errorsBelow[x] += ink * 3 / 16
			errorsBelow[x+1] += ink * 5 / 16
			errorsBelow[x+2] += ink * 1 / 16
		}
		errorsHere = errorsBelow
	}
	return p
}

// inkOf is the mean darkness of an area on white paper, from 0 to 1. An empty area counts as the pixel at its corner.
func inkOf(logo image.Image, area image.Rectangle) float64 {
	area.Max.X = max(area.Max.X, area.Min.X+1)
	area.Max.Y = max(area.Max.Y, area.Min.Y+1)
	var ink float64
	for y := area.Min.Y; y < area.Max.Y; y++ {
		for x := area.Min.X; x < area.Max.X; x++ {
			red, green, blue, alpha := logo.At(x, y).RGBA() // the colours are multiplied by alpha
			light := 0.299*float64(red) + 0.587*float64(green) + 0.114*float64(blue)
			ink += (float64(alpha) - light) / 0xffff
		}
	}
	return ink / float64(area.Dx()*area.Dy())
}
