package endpoint

import (
	"errors"
	"net"
	"os"

	"golang.org/x/sys/windows"
)

// listenOnSystem refuses a port that Linux would refuse. Windows lets one program listen on all addresses and another on
// 127.0.0.1, and the second then gets this machine's requests
// (https://learn.microsoft.com/windows/win32/winsock/using-so-reuseaddr-and-so-exclusiveaddruse).
func listenOnSystem(addr string) (net.Listener, error) {
	local, err := net.ResolveTCPAddr("tcp", addr)
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Err: err}
	}
	if local.Port != 0 && overlaps(local) {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Addr: local, Err: os.NewSyscallError("bind", windows.WSAEADDRINUSE)}
	}
	return net.Listen("tcp", addr)
}

func overlaps(local *net.TCPAddr) bool {
	everywhere := local.IP == nil || local.IP.IsUnspecified()
	if everywhere && isBound(windows.AF_INET, &windows.SockaddrInet4{Port: local.Port, Addr: [4]byte{127, 0, 0, 1}}) {
		return true
	}
	return isBound(windows.AF_INET, &windows.SockaddrInet4{Port: local.Port}) || isBound(windows.AF_INET6, &windows.SockaddrInet6{Port: local.Port})
}

// isBound binds without listening, so that the firewall asks nothing.
func isBound(family int, address windows.Sockaddr) bool {
	socket, err := windows.WSASocket(int32(family), windows.SOCK_STREAM, windows.IPPROTO_TCP, nil, 0, windows.WSA_FLAG_NO_HANDLE_INHERIT)
	if err != nil {
		return false
	}
	defer windows.Closesocket(socket)
	return errors.Is(windows.Bind(socket, address), windows.WSAEADDRINUSE)
}
