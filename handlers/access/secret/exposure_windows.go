package secret

import (
	"io/fs"

	"comanda/store/platform"
)

// exposure derives a mode from the file's access list.
func exposure(path string) (mode fs.FileMode, fix string, err error) {
	return platform.Exposure(path)
}
