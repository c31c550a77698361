//go:build !unix

package endpoint

// descriptors is how many files and connections the process may have open; 0 when it can't be told.
func descriptors() uint64 { return 0 }
