//go:build !windows

package secret

import (
	"io/fs"
	"os"
)

// exposure is platform.Exposure where a file's mode says it all. Importing store for it would link both database drivers
// into everything that reads a secret.
func exposure(path string) (mode fs.FileMode, fix string, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, "", err
	}
	return info.Mode(), "", nil
}
