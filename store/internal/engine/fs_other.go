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
