package main

import (
	"fmt"
	"os"
	"strings"
	"time"
)

// watchMemory samples a process's own memory until most is called. Linux keeps a peak only of the whole resident size,
// which includes the pages of the program's file.
func watchMemory(pid int) (most func() (mib float64, err error)) {
	var peak float64
	var failed error
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for failed == nil {
			var now float64
			now, failed = ownMemory(pid)
			peak = max(peak, now)
			select {
			case <-stop:
				return
			case <-time.After(50 * time.Millisecond):
			}
		}
	}()
	return func() (float64, error) {
		close(stop)
		<-stopped
		return peak, failed
	}
}

func ownMemory(pid int) (mib float64, err error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(status), "RssAnon:")
	var kib float64
	if _, err := fmt.Sscan(rest, &kib); err != nil {
		return 0, fmt.Errorf("read RssAnon of process %d: %w", pid, err)
	}
	return kib / 1024, nil
}
