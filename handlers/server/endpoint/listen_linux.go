package endpoint

import (
	"context"
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// mostUnsent is how many bytes may wait in the kernel for a client that does not read. With its usual megabytes, the download
// of a small backup would seem complete although the browser has not read it.
const mostUnsent = 32 << 10

func listenOnSystem(addr string) (net.Listener, error) {
	config := net.ListenConfig{Control: func(_, _ string, socket syscall.RawConn) error {
		return socket.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, mostUnsent) // it serves without it too
		})
	}}
	config.SetMultipathTCP(false) // whose sockets have that option only in newer kernels
	return config.Listen(context.Background(), "tcp", addr)
}
