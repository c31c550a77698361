//go:build !linux

package engine

import "os"

// DropCache works on Linux only.
func DropCache(*os.File) {}

// Inode is known on Linux only.
func (db *DB) Inode() int64 { return 0 }
