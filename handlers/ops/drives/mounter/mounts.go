//go:build linux

package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"comanda/handlers/ops/drives"
)

// stagingDir holds a drive while it is prepared. Only root can enter it.
const stagingDir = "/run/comanda-mounter"

// owner is a user with its group.
type owner struct{ uid, gid int }

// mounter makes and ends the mounts. Every folder on the way to a mount point belongs to root, so the service can put no
// link there.
type mounter struct {
	machine machine
	service owner
	mounted map[string]volume // by ID
}

func isOwnPlace(point string) bool {
	return strings.HasPrefix(point, drives.Root+"/") || strings.HasPrefix(point, stagingDir+"/")
}

// point is where the service finds the volume's folder of backups.
func (v *volume) point() string { return filepath.Join(drives.Root, v.ID, drives.Folder) }

func (m *mounter) mount(id string) error {
	if _, isMounted := m.mounted[id]; isMounted {
		return nil
	}
	v, err := m.machine.find(id)
	if err != nil {
		return err
	}
	if err := m.attach(v); err != nil {
		detach(v.point())
		return err
	}
	m.mounted[v.ID] = v
	log.Printf("mounted %s at %s", v.device, v.point())
	return nil
}

// find returns the volume with an ID, or the reason why it may not be mounted.
func (m machine) find(id string) (volume, error) {
	if id == "" { // as that of an unsupported volume is
		return volume{}, drives.Absent
	}
	volumes, err := m.volumes()
	if err != nil {
		return volume{}, err
	}
	at := slices.IndexFunc(volumes, func(v volume) bool { return v.ID == id })
	if at < 0 && m.isOnUSB(id) { // its disk is not offered, since the system has mounted a part of it
		return volume{}, drives.InUse
	}
	if at < 0 {
		return volume{}, drives.Absent
	}
	if refusal := volumes[at].Refusal; refusal != "" {
		return volume{}, refusal
	}
	return volumes[at], nil
}

// attach mounts a volume where only root can enter, and binds its folder of backups to its point when that is ready.
func (m *mounter) attach(v volume) error {
	if !v.kind.hasOwners {
		// All mounts of such a drive have the owner of the first, so a desktop's must end. That is not forced, since a copy
		// may be under way.
		for _, point := range v.DesktopMounts {
			if err := unix.Unmount(point, unix.UMOUNT_NOFOLLOW); err != nil {
				return fmt.Errorf("%w: unmount %s: %v", drives.InUse, point, err)
			}
		}
	}
	top := filepath.Join(stagingDir, v.ID)
	defer detach(top)
	if err := m.stage(v, top); err != nil {
		return err
	}
	folder, err := m.openFolder(v, top)
	if err != nil {
		return err
	}
	defer folder.Close()
	if err := os.MkdirAll(v.point(), 0o755); err != nil {
		return err
	}
	// The source is the open folder, even if another has taken its name by now. A bind mount keeps nosuid, nodev and noexec.
	if err := unix.Mount(fmt.Sprintf("/proc/self/fd/%d", folder.Fd()), v.point(), "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("bind %s: %w", v.point(), err)
	}
	return nil
}

// stage runs mount(8), which knows of a FUSE driver where the kernel has none.
func (m *mounter) stage(v volume, top string) error {
	if err := os.MkdirAll(top, 0o700); err != nil {
		return err
	}
	_, err := command("mount", "--types", v.kind.driver, "--options", v.options(m.service), "--source", v.device, "--target", top)
	if err != nil {
		return err
	}
	// Such a driver may ignore options.
	flags := uintptr(unix.MS_REMOUNT | unix.MS_BIND | unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC)
	if v.IsReadOnly {
		flags |= unix.MS_RDONLY
	}
	if err := unix.Mount("", top, "", flags, ""); err != nil {
		return fmt.Errorf("restrict %s: %w", top, err)
	}
	return nil
}

// openFolder opens the folder of backups on a staged volume. The service gets nothing else of it.
func (m *mounter) openFolder(v volume, top string) (*os.File, error) {
	var info unix.Stat_t
	if err := unix.Stat(top, &info); err != nil {
		return nil, fmt.Errorf("stat %s: %w", top, err)
	}
	hasDesktopWon := !v.kind.hasOwners && int(info.Uid) != m.service.uid
	if hasDesktopWon { // the next request ends its mount
		return nil, fmt.Errorf("%w: user %d has mounted it first", drives.InUse, info.Uid)
	}
	folder, err := adoptFolder(top, m.service)
	switch {
	case errors.Is(err, unix.EROFS):
		return nil, fmt.Errorf("%w: %v", drives.ReadOnly, err)
	case errors.Is(err, unix.ENOSPC):
		return nil, fmt.Errorf("%w: %v", drives.Full, err)
	}
	return folder, err
}

func (v *volume) options(service owner) string {
	options := []string{"nosuid", "nodev", "noexec", "noatime", v.kind.options}
	if !v.kind.hasOwners {
		options = append(options, fmt.Sprintf("uid=%d,gid=%d", service.uid, service.gid))
	}
	if v.IsReadOnly {
		options = append(options, "ro")
	}
	if v.IsReadOnly && v.kind.hasOwners {
		options = append(options, "noload") // a drive that was pulled out has a journal to replay, which takes a write
	}
	return strings.Join(options, ",")
}

// unmount leaves a drive mounted while a file on it is open.
func (m *mounter) unmount(id string) error {
	v, isMounted := m.mounted[id]
	if !isMounted {
		return nil
	}
	if err := unix.Unmount(v.point(), unix.UMOUNT_NOFOLLOW); err != nil {
		return fmt.Errorf("%w: %v", drives.InUse, err)
	}
	m.forget(v)
	return nil
}

// sweep ends the mounts of drives that were pulled out, and forgets those that another program has unmounted.
func (m *mounter) sweep() {
	if len(m.mounted) == 0 {
		return
	}
	mounts, err := m.machine.mounts()
	if err != nil {
		log.Print(err)
		return
	}
	for _, v := range m.mounted {
		isMounted := slices.ContainsFunc(mounts, func(entry mountEntry) bool { return entry.point == v.point() })
		if !isMounted || !m.machine.isPluggedIn(v) {
			m.forget(v)
		}
	}
}

func (m *mounter) forget(v volume) {
	detach(v.point())
	delete(m.mounted, v.ID)
	log.Printf("unmounted %s", v.point())
}

// detachAll ends every mount in this program's places.
func (m *mounter) detachAll() {
	mounts, err := m.machine.mounts()
	if err != nil {
		log.Print(err)
	}
	for _, entry := range slices.Backward(mounts) {
		if isOwnPlace(entry.point) {
			detach(entry.point)
		}
	}
}

// detach ends a mount, if there is one, even while files on it are open. It removes the mount point too, by whose
// absence the service knows that it must ask again.
func detach(point string) {
	_ = unix.Unmount(point, unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW) // it may not be mounted
	for dir := point; isOwnPlace(dir); dir = filepath.Dir(dir) {
		_ = unix.Rmdir(dir) // it removes nothing that holds a file
	}
}
