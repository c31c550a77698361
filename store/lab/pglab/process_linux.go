package pglab

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// detached keeps the terminal's Ctrl-C from a child.
func detached() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// unprivileged is for a child that is not root and ends with this process. At SIGQUIT a postmaster ends its children.
func unprivileged() *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGQUIT}
	if os.Geteuid() == 0 {
		attr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	return attr
}

// killChildren finds the children in /proc, since each has a process group of its own. The postmaster is stopped first,
// so it starts no new child, and no child's id is given to another process.
func killChildren(postmaster *os.Process) {
	if postmaster.Signal(syscall.SIGSTOP) != nil {
		return
	}
	awaitState(postmaster.Pid, "TtZ")
	var children []int
	all, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, dir := range all {
		pid, _ := strconv.Atoi(filepath.Base(dir))
		if _, parent := status(pid); parent == postmaster.Pid {
			children = append(children, pid)
		}
	}
	for _, pid := range children {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
	for _, pid := range children {
		awaitState(pid, "ZX")
	}
}

// status returns "" and 0 for a process that is gone.
func status(pid int) (state string, parent int) {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, _ = fmt.Sscan(string(stat[bytes.LastIndexByte(stat, ')')+1:]), &state, &parent)
	return state, parent
}

func awaitState(pid int, states string) {
	for state, _ := status(pid); !strings.Contains(states, state); state, _ = status(pid) {
		time.Sleep(time.Millisecond)
	}
}

// releaseMemory removes the System V segment that a killed postmaster leaves. Its lock file names it.
func releaseMemory(data string) {
	const segmentLine = 6
	lock, _ := os.ReadFile(filepath.Join(data, "postmaster.pid"))
	if lines := strings.Split(string(lock), "\n"); len(lines) > segmentLine {
		var key uint64
		var id int
		if _, err := fmt.Sscan(lines[segmentLine], &key, &id); err == nil {
			_, _ = unix.SysvShmCtl(id, unix.IPC_RMID, nil)
		}
	}
}

// newAlarm returns an exact sleep for one goroutine. Go's timers are rounded up to a millisecond in an idle process, and
// as many goroutines in nanosleep as there are cores stop all others, so it waits for a timer's descriptor.
func newAlarm() (sleep func(time.Duration), release func()) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return time.Sleep, func() {}
	}
	timer := os.NewFile(uintptr(fd), "alarm")
	return func(d time.Duration) {
		if d > 0 && unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}, nil) == nil {
			_, _ = timer.Read(make([]byte, 8)) // how often it has rung
		}
	}, func() { _ = timer.Close() }
}
