//go:build !linux

package printing

import "io/fs"

// usbPrinters has none, since other systems keep USB printers behind their spoolers.
type usbPrinters struct{}

var systemUSB usbPrinters

func (usbPrinters) list() []Device { return nil }

func (usbPrinters) inspect(string) (fs.FileInfo, error) { return nil, Refused }

func (usbPrinters) open(string) (link, error) { return nil, Refused }
