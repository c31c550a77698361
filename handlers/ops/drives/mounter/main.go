//go:build linux

// Command mounter is installed as comanda-mounter. It runs as root, and mounts USB drives for the unprivileged service.
// systemd starts it at the first connection to its socket, which only the group comanda may open.
//
// It trusts neither the service nor a drive. The service sends an ID, which is only compared with those of the drives
// that are plugged in. A label is only passed on.
//
// The owner chooses a drive on the service's pages, so the mounter can't tell that choice from the request of a service that
// was broken into. Such a service can have the folder of backups of any offered drive, fill that drive, and end a desktop's
// idle mount of FAT or exFAT. It reaches no other file, and no disk of the system or of fstab.
//
// Invariants, and the tests that hold them:
//
//   - only USB disks are offered, and none that holds a part of the system: TestWhichDrivesAreOffered
//   - a drive's label and UUID choose no path and no option: TestWhichDrivesAreOffered, TestParseTags
//   - on ext4 only the folder of backups and the backups in it change their owner, and no link is followed: TestAdoptFolder
//   - a drive that was pulled out or exchanged is noticed: TestIsPluggedIn
//   - the service sees only the folder of backups: e2e/box's TestBoxDrive
//   - mounts are nosuid, nodev and noexec, and end with their drive or with the package: e2e/box's TestBoxDrive
//
// It is not built on udisks2 and polkit. A box without a desktop may lack both, the service would need the right to end
// other users' mounts, and on ext4 it would still have no folder that it may write to.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/signal"
	"os/user"
	"strconv"
	"syscall"
	"time"

	"comanda/handlers/ops/drives"
)

const (
	serviceUser     = "comanda"
	sweepInterval   = 2 * time.Second // while a drive is mounted
	clientTimeout   = 5 * time.Second
	maxRequestBytes = 1 << 10
)

func main() {
	log.SetFlags(0) // the journal has the time
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	service, err := lookupOwner(serviceUser)
	if err != nil {
		return err
	}
	listener, err := inheritedListener()
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	context.AfterFunc(ctx, func() { _ = listener.Close() }) // that ends serve

	m := &mounter{machine: thisMachine(), service: service, mounted: map[string]volume{}}
	m.detachAll() // a process that was killed has left its mounts
	defer m.detachAll()
	return m.serve(listener)
}

func lookupOwner(name string) (owner, error) {
	account, err := user.Lookup(name)
	if err != nil {
		return owner{}, err
	}
	uid, uidErr := strconv.Atoi(account.Uid)
	gid, gidErr := strconv.Atoi(account.Gid)
	return owner{uid: uid, gid: gid}, errors.Join(uidErr, gidErr)
}

// inheritedListener takes the socket that systemd has passed: see sd_listen_fds(3).
func inheritedListener() (*net.UnixListener, error) {
	if os.Getenv("LISTEN_FDS") != "1" {
		return nil, errors.New("this program is started by comanda-mounter.socket, and not by hand")
	}
	file := os.NewFile(3, "socket")
	defer file.Close()
	listener, err := net.FileListener(file)
	if err != nil {
		return nil, fmt.Errorf("take the socket from systemd: %w", err)
	}
	unixListener, isUnix := listener.(*net.UnixListener)
	if !isUnix {
		return nil, errors.New("systemd has passed no Unix socket")
	}
	return unixListener, nil
}

// serve takes one request at a time, until the listener is closed.
func (m *mounter) serve(listener *net.UnixListener) error {
	for {
		var nextSweep time.Time
		if len(m.mounted) > 0 {
			nextSweep = time.Now().Add(sweepInterval)
		}
		_ = listener.SetDeadline(nextSweep) // Accept reports a closed listener
		conn, err := listener.Accept()
		m.sweep()
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
		case errors.Is(err, net.ErrClosed):
			return nil
		case err != nil:
			return err
		default:
			m.answer(conn)
		}
	}
}

func (m *mounter) answer(conn net.Conn) {
	defer conn.Close()
	_ = conn.SetReadDeadline(time.Now().Add(clientTimeout)) // the read reports a broken connection
	var request drives.Request
	if err := json.NewDecoder(io.LimitReader(conn, maxRequestBytes)).Decode(&request); err != nil {
		log.Printf("read a request: %v", err)
		return
	}
	response := m.handle(request)
	_ = conn.SetWriteDeadline(time.Now().Add(clientTimeout))
	_ = json.NewEncoder(conn).Encode(response) // a service that has left asks again
}

func (m *mounter) handle(request drives.Request) (response drives.Response) {
	var err error
	switch request.Op {
	case drives.OpList:
		response.Drives, err = m.list()
	case drives.OpMount:
		err = m.mount(request.ID)
	case drives.OpUnmount:
		err = m.unmount(request.ID)
	default:
		err = errors.New("there is no such operation")
	}
	if err == nil {
		return response
	}
	refusal, isRefusal := errors.AsType[drives.Refusal](err)
	if !isRefusal {
		refusal = drives.Failed
	}
	if refusal != drives.Absent { // the service asks for a missing drive every minute
		log.Printf("%q %q: %q", request.Op, request.ID, err)
	}
	return drives.Response{Refusal: refusal}
}

func (m *mounter) list() ([]drives.Drive, error) {
	volumes, err := m.machine.volumes()
	var all []drives.Drive
	for _, v := range volumes {
		all = append(all, v.Drive)
	}
	return all, err
}
