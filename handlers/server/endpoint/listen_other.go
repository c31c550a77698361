//go:build !linux && !windows

package endpoint

import "net"

func listenOnSystem(addr string) (net.Listener, error) { return net.Listen("tcp", addr) }
