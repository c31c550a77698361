package printing

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"comanda/handlers/till/printing/printertest"
	"comanda/store/lab/testrun"
)

func noError(t *testing.T, errs ...error) {
	t.Helper()
	err := errors.Join(errs...)
	if err != nil {
		t.Fatal(err)
	}
}

// plugIn makes a pseudo-terminal, and a sysfs that gives it a driver. The printer is at the far end.
func plugIn(t *testing.T, driver string) (usb usbPrinters, path string, farEnd *os.File) {
	t.Helper()
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	noError(t, err)
	farEnd = os.NewFile(uintptr(fd), "printer")
	t.Cleanup(func() { _ = farEnd.Close() })
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	noError(t, err, unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	_, err = term.MakeRaw(fd)
	noError(t, err)
	path = fmt.Sprint("/dev/pts/", number)
	held, err := os.OpenFile(path, os.O_RDWR|unix.O_NOCTTY, 0) // or the far end would fail between two jobs
	noError(t, err)
	t.Cleanup(func() { _ = held.Close() })

	usb = usbPrinters{prefix: "/dev/pts/", sysfs: t.TempDir()}
	node, err := held.Stat()
	noError(t, err)
	folder := usb.interfaceOf(node)
	noError(t, os.MkdirAll(folder, 0o700), os.Symlink("../../bus/usb/drivers/"+driver, folder+"/driver"),
		os.WriteFile(folder+"/../product", []byte("POS-58 Printer\n"), 0o600))
	return usb, path, farEnd
}

func TestDevicePrints(t *testing.T) {
	t.Parallel()
	usb, path, farEnd := plugIn(t, "usblp")
	printer := printertest.New(printertest.OutOfPaper)
	go printer.Serve(farEnd)
	c := newCounter(t, path)
	c.usb = usb
	if !slices.Equal(c.Devices(), []Device{{Path: path, Model: "POS-58 Printer"}}) {
		t.Errorf("it finds %v", c.Devices())
	}
	c.ends(c.sell(), NoPaper)
	printer.Set(printertest.Ready)
	c.ends(c.sell(), Done)
	printer.Set(printertest.Silent)
	c.timeouts.answer = short
	c.ends(c.sell(), Done)
	testrun.Await(t, "the silent printer's paper", func() bool { return strings.Contains(printer.Received(), "paper KDRTV-3") })
	if printer.Kicks() != 2 || printer.Papers() != 2 {
		t.Errorf("the printer has got %q", printer.Received())
	}
}

// Closing would cancel a write that the device has not finished.
func TestDeviceThatTakesNothingIsNotFinished(t *testing.T) {
	t.Parallel()
	fifo := filepath.Join(t.TempDir(), "fifo")
	noError(t, unix.Mkfifo(fifo, 0o600))
	file, err := os.OpenFile(fifo, os.O_RDWR|unix.O_NONBLOCK, 0)
	noError(t, err)
	link := &deviceLink{File: file}
	defer link.abort()
	size, err := fcntl(file, unix.F_GETPIPE_SZ)
	noError(t, err)
	_, err = link.Write(make([]byte, size))
	noError(t, err, link.SetDeadline(time.Now().Add(short)))
	_, err = link.finish()
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("finish returns %v", err)
	}
}

// fcntl avoids File.Fd, which may make the file blocking.
func fcntl(file *os.File, command int) (value int, err error) {
	raw, err := file.SyscallConn()
	if err != nil {
		return 0, err
	}
	closed := raw.Control(func(fd uintptr) { value, err = unix.FcntlInt(fd, command, 0) })
	return value, errors.Join(closed, err)
}

func TestOnlyAPrinterIsOpened(t *testing.T) {
	t.Parallel()
	refuses := func(usb usbPrinters, path string) {
		t.Helper()
		_, err := usb.open(path)
		if !errors.Is(err, Refused) {
			t.Errorf("%s: %v", path, err)
		}
	}
	other, otherPath, _ := plugIn(t, "usbhid")
	refuses(other, otherPath)

	usb, path, _ := plugIn(t, "usblp")
	refuses(usb, "/dev/pts/../pts/"+filepath.Base(path))
	usb.prefix = filepath.Join(t.TempDir(), "lp")
	refuses(usb, path)

	// Here sysfs calls anything without a device number a printer, so only the kind of the node can refuse these.
	noError(t, os.MkdirAll(usb.sysfs+"/0:0/device", 0o700), os.Symlink("usblp", usb.sysfs+"/0:0/device/driver"))
	noError(t, os.Symlink(path, usb.prefix+"0"), os.WriteFile(usb.prefix+"1", nil, 0o600), unix.Mkfifo(usb.prefix+"2", 0o600))
	for _, number := range []string{"0", "1", "2"} {
		refuses(usb, usb.prefix+number)
	}
	_, err := usb.open(usb.prefix + "3")
	if !errors.Is(err, Away) || len(usb.list()) > 0 {
		t.Errorf("an unplugged printer: %v, among %v", err, usb.list())
	}
}
