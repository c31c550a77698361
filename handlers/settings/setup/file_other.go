//go:build !unix

package setup

import (
	"io/fs"
	"os"
)

// writable leaves it to the write to find out.
func writable(string) bool { return true }

func keepOwner(*os.File, fs.FileInfo) {}
