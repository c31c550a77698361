//go:build !linux

package engine

import (
	"os"
	"time"
)

// networkFilesystem is detected on Linux only.
func networkFilesystem(string) string { return "" }

// mountedAlone is detected on Linux only.
func mountedAlone(string) bool { return false }

func changedAt(st os.FileInfo) time.Time { return st.ModTime() }

// sizeIfSame leaves the question to os.Stat.
func sizeIfSame(string, os.FileInfo) (size int64, same bool) { return 0, false }

// RemovableDisks works on Linux only.
func RemovableDisks(string) []string { return nil }
