//go:build !unix

package engine

import "os"

func links(os.FileInfo) uint64 { return 1 }

// SameDisk can't rule it out here.
func SameDisk(_, _ string) bool { return true }

// InheritOwner works on Unix only.
func InheritOwner(_, _ string) {}
