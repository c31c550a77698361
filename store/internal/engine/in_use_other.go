//go:build !unix

package engine

// lockOn can't tell. Windows refuses to rename a file that is open.
func lockOn(string) (pid int, locked bool) { return 0, false }
