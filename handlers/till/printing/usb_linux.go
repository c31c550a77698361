package printing

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// usbPrinters are the devices of the kernel's driver usblp.
type usbPrinters struct {
	prefix string // of their paths, which end in a number
	sysfs  string // the folder that has each character device under MAJOR:MINOR
}

var systemUSB = usbPrinters{prefix: "/dev/usb/lp", sysfs: "/sys/dev/char"}

func (u usbPrinters) list() (all []Device) {
	paths, _ := filepath.Glob(u.prefix + "*") // only a malformed pattern fails
	for _, path := range paths {
		node, err := u.inspect(path)
		if err == nil {
			all = append(all, Device{Path: path, Model: u.model(node)})
		}
	}
	return all
}

// inspect returns the node at a path if that is a USB printer. The device's number would not tell, since printers share
// their major number with other USB devices, so the kernel is asked for the driver.
func (u usbPrinters) inspect(path string) (fs.FileInfo, error) {
	number, hasPrefix := strings.CutPrefix(path, u.prefix)
	_, err := strconv.ParseUint(number, 10, 16)
	if err != nil {
		return nil, Refused
	}
	if !hasPrefix {
		return nil, Refused
	}
	node, err := os.Lstat(path)
	if err != nil {
		return nil, deviceFault(err)
	}
	if node.Mode().Type() != fs.ModeDevice|fs.ModeCharDevice {
		return nil, Refused
	}
	driver, err := os.Readlink(u.interfaceOf(node) + "/driver")
	if err != nil {
		return nil, Refused
	}
	if filepath.Base(driver) != "usblp" {
		return nil, Refused
	}
	return node, nil
}

// interfaceOf is the folder of a node's USB interface in sysfs.
func (u usbPrinters) interfaceOf(node fs.FileInfo) string {
	number := uint64(node.Sys().(*syscall.Stat_t).Rdev)
	return fmt.Sprintf("%s/%d:%d/device", u.sysfs, unix.Major(number), unix.Minor(number))
}

func (u usbPrinters) model(node fs.FileInfo) string {
	var words []string
	for _, attribute := range []string{"manufacturer", "product"} {
		text, _ := os.ReadFile(u.interfaceOf(node) + "/../" + attribute) // a device need not have them
		words = append(words, strings.Fields(string(text))...)
	}
	return strings.Join(words, " ")
}

func deviceFault(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: %w", NoAccess, err)
	}
	return fmt.Errorf("%w: %w", Away, err)
}

func (u usbPrinters) open(path string) (link, error) {
	node, err := u.inspect(path)
	if err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path, os.O_RDWR|unix.O_NONBLOCK|unix.O_NOFOLLOW|unix.O_NOCTTY, 0)
	if err != nil {
		return nil, deviceFault(err)
	}
	opened, err := file.Stat()
	if err != nil {
		_ = file.Close()
		return nil, Refused
	}
	if !os.SameFile(node, opened) { // it was replaced after the inspection
		_ = file.Close()
		return nil, Refused
	}
	device := &deviceLink{File: file}
	_ = device.leftovers() // an answer that an earlier job gave up would be taken for that of our first query
	return device, nil
}

// pollEvery paces the reads of a printer that has nothing to say.
const pollEvery = 5 * time.Millisecond

type deviceLink struct{ *os.File }

// Read waits for the deadline where a file would end. Many printers send empty packets while they have nothing to say.
func (l *deviceLink) Read(p []byte) (int, error) {
	for {
		n, err := l.File.Read(p)
		if errors.Is(err, unix.EINVAL) { // the printer has no way back, so it is silent
			return 0, os.ErrDeadlineExceeded
		}
		if !errors.Is(err, io.EOF) {
			return n, err
		}
		time.Sleep(pollEvery)
	}
}

// leftovers returns what the printer has ready to send.
func (l *deviceLink) leftovers() []byte {
	err := l.SetReadDeadline(time.Now().Add(2 * pollEvery))
	if err != nil {
		return nil
	}
	said, _ := io.ReadAll(io.LimitReader(l, mostSaid)) // it ends by the deadline, or at once if the printer can't send
	return said
}

// finish waits until the device can be written to again. A write to usblp returns as soon as its transfer has begun, and
// closing cancels that transfer.
func (l *deviceLink) finish() ([]byte, error) {
	raw, err := l.SyscallConn()
	if err != nil {
		return nil, err
	}
	var events int16
	err = raw.Write(func(fd uintptr) (done bool) {
		polled := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}
		_, err := unix.Poll(polled, 0)
		for errors.Is(err, unix.EINTR) {
			_, err = unix.Poll(polled, 0)
		}
		events = polled[0].Revents
		return events != 0
	})
	if err != nil {
		return nil, err
	}
	if events != unix.POLLOUT { // it was unplugged
		return nil, io.ErrUnexpectedEOF
	}
	return l.leftovers(), nil
}

func (l *deviceLink) release() { _ = l.Close() }

func (l *deviceLink) abort() { _ = l.Close() }
