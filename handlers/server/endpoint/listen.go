package endpoint

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"syscall"

	"golang.org/x/net/netutil"
)

// Of the connections that clients may hold at once: at most mostConnections, and not more than half of the file
// descriptors that are left beside ownDescriptors, so that the file, the log and outgoing requests never lack one
// (TestDescriptorsUsedUp).
const (
	mostConnections = 2048
	ownDescriptors  = 128
)

// Winsock has error codes of its own, which Go does not map to those of Unix.
const (
	winsockDenied    = syscall.Errno(10013) // WSAEACCES
	winsockNoAddress = syscall.Errno(10049) // WSAEADDRNOTAVAIL
)

// Listen opens a TCP listener on HOST:PORT. A nil Listen is the system's.
type Listen func(address string) (net.Listener, error)

// CheckFree checks that the system would listen on the address.
func CheckFree(addr string) error {
	l, err := Listen(nil).open(addr)
	if err != nil {
		return err
	}
	return l.Close()
}

// Limited opens a listener and tells its base address, "http://127.0.0.1:8080". Beyond as many connections as
// the process can bear, a client waits until another one has gone; that is shared out among so many listeners.
func (listen Listen) Limited(addr string, among int) (l net.Listener, base string, err error) {
	if l, err = listen.open(addr); err != nil {
		return nil, "", err
	}
	return netutil.LimitListener(l, max(1, connections(descriptors())/among)), "http://" + l.Addr().String(), nil
}

func (listen Listen) open(addr string) (net.Listener, error) {
	if listen == nil {
		listen = listenOnSystem
	}
	l, err := listen(addr)
	switch {
	case errors.Is(err, syscall.EADDRNOTAVAIL), errors.Is(err, winsockNoAddress):
		return nil, fmt.Errorf("can't listen on %s (%w): this machine has no such address; give one that it has, or 0.0.0.0 for all of them", addr, err)
	case errors.Is(err, winsockDenied):
		return nil, fmt.Errorf("can't listen on %s (%w): Windows or another program has reserved this port; give --addr another one", addr, err)
	case errors.Is(err, fs.ErrPermission):
		return nil, fmt.Errorf("can't listen on %s (%w): give a port from 1024 on", addr, err)
	case err != nil:
		return nil, fmt.Errorf("can't listen on %s (%w): stop what uses it or give --addr another one", addr, err)
	}
	return l, nil
}

// connections is how many there may be in a process that may have so many descriptors; 0 is not known.
func connections(descriptors uint64) int {
	if descriptors == 0 {
		return mostConnections
	}
	left := int64(min(descriptors, 1<<30)) - ownDescriptors
	return int(min(max(left/2, 8), mostConnections))
}
