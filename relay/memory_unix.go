//go:build unix

package relay

import "syscall"

// dataLimit is the limit that `ulimit -d` sets.
func dataLimit() (uint64, error) {
	var limit syscall.Rlimit
	err := syscall.Getrlimit(syscall.RLIMIT_DATA, &limit)
	return limit.Cur, err
}
