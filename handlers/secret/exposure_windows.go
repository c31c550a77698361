package secret

import (
	"io/fs"

	"comanda/store"
)

// exposure derives a mode from the file's access list.
func exposure(path string) (mode fs.FileMode, fix string, err error) { return store.FileExposure(path) }
