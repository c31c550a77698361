package platform

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestNetworkFilesystems(t *testing.T) {
	for magic, want := range map[int64]string{
		unix.NFS_SUPER_MAGIC: "NFS", unix.SMB_SUPER_MAGIC: "SMB", unix.CIFS_SUPER_MAGIC: "SMB", unix.SMB2_SUPER_MAGIC: "SMB",
		unix.AFS_SUPER_MAGIC: "AFS", unix.CODA_SUPER_MAGIC: "Coda", unix.CEPH_SUPER_MAGIC: "Ceph", unix.V9FS_MAGIC: "9P", unix.NCP_SUPER_MAGIC: "NCP",
		lustreMagic: "Lustre", gpfsMagic: "GPFS", beegfsMagic: "BeeGFS", vboxsfMagic: "VirtualBox's shared folders", vmhgfsMagic: "VMware's shared folders",
		unix.EXT4_SUPER_MAGIC: "", unix.XFS_SUPER_MAGIC: "", unix.BTRFS_SUPER_MAGIC: "", unix.TMPFS_MAGIC: "", unix.OVERLAYFS_SUPER_MAGIC: "",
		unix.MSDOS_SUPER_MAGIC: "", unix.F2FS_SUPER_MAGIC: "", 0: "",
		math.MinInt64 | unix.CIFS_SUPER_MAGIC: "SMB", int64(int32(-11317950)): "SMB", // 0xFF534D42 as a signed f_type of 32 bits
	} {
		if got := networkName(magic); got != want {
			t.Errorf("networkName(%#x) is %q, want %q", magic, got, want)
		}
	}
	dir := t.TempDir()
	if got := networkFilesystem(dir); got != "" {
		t.Skipf("the temporary directory lies on %s", got)
	}
	if s, err := UsageOf(dir); err != nil || s.Free == 0 {
		t.Errorf("UsageOf: %+v, %v", s, err)
	}
	if _, err := UsageOf(filepath.Join(dir, "no")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("UsageOf nothing: %v", err)
	}
}

func TestMountTable(t *testing.T) {
	table := parseMounts([]byte(strings.Join([]string{
		`22 1 254:0 / / rw,relatime - ext4 /dev/vda rw`,
		`30 22 0:44 / /home/shop/far rw,nosuid shared:5 - fuse.sshfs shop@nas:/orders rw,user_id=0`,
		`31 22 0:45 / /srv/with\040space rw - fuse.rclone remote: rw`,
		`32 22 0:46 / /srv/dav rw - fuse https://dav.example/files rw`,
		`33 22 8:17 / /media/stick rw - fuseblk /dev/sdb1 rw`,
		`34 22 0:47 / /srv/both rw shared:1 master:2 - fuse.mergerfs /a:/b rw`,
		`35 22 0:48 / /Users rw - virtiofs host rw`,
		`36 22 254:0 /home/comanda.db /data/comanda.db rw - ext4 /dev/vda rw`,
		`half a line`, ``,
	}, "\n")))
	for minor, want := range map[uint32]string{44: "sshfs", 45: "rclone", 46: "fuse", 47: "", 48: "virtiofs", 99: ""} {
		if got := networkMount(table, 0, minor); got != want {
			t.Errorf("0:%d is the network's %q, want %q", minor, got, want)
		}
	}
	if len(table) != 8 || table[2].point != "/srv/with space" || networkMount(table, 8, 17) != "" {
		t.Errorf("the table reads %+v", table)
	}
}

func TestRemovableDisks(t *testing.T) {
	table := parseMounts([]byte(`1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 8:2 / /boot/firmware rw - vfat /dev/sda2 rw
3 1 8:1 /media /media rw - ext4 /dev/sda1 rw
4 1 8:17 / /mnt/shop rw - ext4 /dev/sdb1 rw
5 1 0:40 / /media/ana/MY\040STICK rw - autofs systemd-1 rw
6 5 8:33 / /media/ana/MY\040STICK rw - vfat /dev/sdc1 rw
7 1 0:41 / /run/media rw - tmpfs tmpfs rw
`))
	if got := removable(table, "8:17"); len(got) != 1 || got[0] != "/media/ana/MY STICK" {
		t.Errorf("found %q", got)
	}
}
