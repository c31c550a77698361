package printing

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// usualPort is that of raw printing.
const usualPort = "9100"

// The errors of CheckAddress.
var (
	ErrNoAddress     = errors.New("neither a host with an optional port, nor the path of a device")
	ErrForbiddenHost = errors.New("comanda connects to no such address")
	ErrNoUSBPrinter  = errors.New("no USB printer is at this path")
)

// IsDevice reports whether an address is the path of a device, and not a host.
func IsDevice(address string) bool { return strings.HasPrefix(address, "/") }

// CheckAddress returns a typed address in the form in which it is stored: "/dev/usb/lp0" or "192.168.1.50:9100". It neither
// connects to it nor opens it. Each job checks its address again.
func (s *Spooler) CheckAddress(typed string) (address string, err error) {
	typed = strings.TrimSpace(typed)
	if IsDevice(typed) {
		_, err := s.usb.inspect(typed)
		if err != nil {
			return "", ErrNoUSBPrinter
		}
		return typed, nil
	}
	address, err = hostAndPort(typed)
	if err != nil {
		return "", err
	}
	if s.opt.Network.Check == nil || s.opt.Network.Check(address) != nil {
		return "", ErrForbiddenHost
	}
	return address, nil
}

var hostName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{0,252}$`)

func hostAndPort(typed string) (string, error) {
	host, port, err := net.SplitHostPort(strings.ToLower(typed))
	if err != nil {
		host = strings.Trim(strings.ToLower(typed), "[]")
		port = usualPort
	}
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return "", ErrNoAddress
	}
	if number == 0 {
		return "", ErrNoAddress
	}
	ip, err := netip.ParseAddr(host)
	isIP := err == nil && ip.Zone() == ""
	if !isIP && !hostName.MatchString(host) {
		return "", ErrNoAddress
	}
	return net.JoinHostPort(host, strconv.FormatUint(number, 10)), nil
}

// connector returns the function that makes a link to an address. Its errors are states.
func (s *Spooler) connector(address string) func(context.Context) (link, error) {
	if IsDevice(address) {
		return func(context.Context) (link, error) { return s.usb.open(address) }
	}
	return func(ctx context.Context) (link, error) { return s.opt.Network.connect(ctx, address) }
}

// Device is a USB printer that is plugged in.
type Device struct {
	Path  string
	Model string // as it names itself; may be ""
}

// Devices lists the USB printers. It finds none but on Linux.
func (s *Spooler) Devices() []Device { return s.usb.list() }
