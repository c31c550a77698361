package signature

import (
	"os"

	"comanda/store/platform"
)

// createPrivate needs the store only on Windows, where a mode does not keep other users out.
func createPrivate(path string) (*os.File, error) { return platform.CreatePrivate(path) }
