package platform

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// The f_type values of statfs(2) that x/sys does not name (its own come from linux/magic.h): the first three
// from the projects' headers, as GNU coreutils lists them in src/stat.c, the others from the kernel's
// fs/vboxsf/super.c and open-vm-tools' vmhgfs.
const (
	lustreMagic = 0x0BD00BD0
	gpfsMagic   = 0x47504653
	beegfsMagic = 0x19830326
	vboxsfMagic = 0x786F4256
	vmhgfsMagic = 0xBACBACBC
)

// networkNames are the filesystems that lie on another machine, or on the other side of a virtual one. SQLite's
// locks and its shared -shm hold between processes of one kernel only (https://sqlite.org/wal.html, 2).
var networkNames = map[uint32]string{
	unix.NFS_SUPER_MAGIC: "NFS", unix.SMB_SUPER_MAGIC: "SMB", unix.CIFS_SUPER_MAGIC: "SMB", unix.SMB2_SUPER_MAGIC: "SMB",
	unix.AFS_SUPER_MAGIC: "AFS", unix.AFS_FS_MAGIC: "AFS", unix.CODA_SUPER_MAGIC: "Coda", unix.CEPH_SUPER_MAGIC: "Ceph",
	unix.V9FS_MAGIC: "9P", unix.NCP_SUPER_MAGIC: "NCP", lustreMagic: "Lustre", gpfsMagic: "GPFS", beegfsMagic: "BeeGFS",
	vboxsfMagic: "VirtualBox's shared folders", vmhgfsMagic: "VMware's shared folders",
}

func networkName(fsType int64) string { return networkNames[uint32(fsType)] }

// networkMounts are the network filesystems and shared folders that only the mount table names, most of them after
// "fuse.". All others are taken for local; doctor says that there is FUSE.
var networkMounts = map[string]bool{
	"sshfs": true, "rclone": true, "s3fs": true, "goofys": true, "gcsfuse": true, "mount-s3": true, "blobfuse": true, "blobfuse2": true,
	"davfs": true, "davfs2": true, "curlftpfs": true, "smbnetfs": true, "gvfsd-fuse": true, "kio-fuse": true,
	"glusterfs": true, "ceph-fuse": true, "ceph": true, "mfs": true, "juicefs": true, "seaweedfs": true, "nfs": true,
	"vmhgfs-fuse": true, "grpcfuse": true, "osxfs": true, "virtiofs": true, "fakeowner": true, "prl_fs": true, "prl_fsd": true,
}

// networkFilesystem names the network filesystem that dir lies on; "" if it is local or unknown.
func networkFilesystem(dir string) string {
	var fs unix.Statfs_t
	if err := unix.Statfs(dir, &fs); err != nil {
		return ""
	}
	if name := networkName(int64(fs.Type)); name != "" {
		return name
	}
	var st unix.Stat_t
	if err := unix.Stat(dir, &st); err != nil {
		return ""
	}
	return networkMount(mounts(), unix.Major(uint64(st.Dev)), unix.Minor(uint64(st.Dev)))
}

// networkMount names the filesystem of a device if it is among networkMounts.
func networkMount(table []mount, major, minor uint32) string {
	device := fmt.Sprintf("%d:%d", major, minor)
	for _, m := range table {
		if m.device != device {
			continue
		}
		program, _ := strings.CutPrefix(m.kind, "fuse.")
		if networkMounts[program] || (m.kind == "fuse" && strings.Contains(m.source, "://")) {
			return program
		}
	}
	return ""
}

// mountedAlone reports whether the file itself is a mount point, as a container's single file is. Its -wal then lies in
// the directory around the mount point, which the other side does not see and which may go with the container.
func mountedAlone(path string) bool {
	var st unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, 0, 0, &st)
	if err == nil {
		knowsMountRoots := st.Attributes_mask&unix.STATX_ATTR_MOUNT_ROOT != 0 // since Linux 5.8, and much cheaper than the table
		if knowsMountRoots {
			return st.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
		}
	}
	for _, m := range mounts() {
		if m.point == path {
			return true
		}
	}
	return false
}

// removableDisks lists the folders under /media, /run/media and /mnt at which another disk than that of beside is mounted.
// It touches none of them, so one that hangs holds nothing up.
func removableDisks(beside string) []string {
	var st unix.Stat_t
	_ = unix.Stat(beside, &st) // then no disk is its own
	return removable(mounts(), fmt.Sprintf("%d:%d", unix.Major(uint64(st.Dev)), unix.Minor(uint64(st.Dev))))
}

var forSticks = regexp.MustCompile(`^(/run)?/(media|mnt)(/|$)`)

func removable(table []mount, own string) (points []string) {
	root := slices.IndexFunc(table, func(m mount) bool { return m.point == "/" })
	for _, m := range table {
		if forSticks.MatchString(m.point) && m.device != own && (root < 0 || m.device != table[root].device) &&
			!slices.Contains([]string{"tmpfs", "autofs", "iso9660", "squashfs"}, m.kind) && !slices.Contains(points, m.point) {
			points = append(points, m.point)
		}
	}
	return points
}

// mount is a line of the mount table.
type mount struct{ device, point, kind, source string }

// mounts is the mount table; nil where it can't be read.
func mounts() []mount {
	text, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return nil
	}
	return parseMounts(text)
}

// parseMounts reads proc_pid_mountinfo(5): "ID PARENT MAJOR:MINOR ROOT POINT OPTIONS [TAG…] - TYPE SOURCE OPTIONS".
func parseMounts(text []byte) (table []mount) {
	lines := bufio.NewScanner(bytes.NewReader(text))
	for lines.Scan() {
		before, after, ok := strings.Cut(lines.Text(), " - ")
		fields, kind := strings.Fields(before), strings.Fields(after)
		if !ok || len(fields) < 5 || len(kind) < 2 {
			continue
		}
		table = append(table, mount{fields[2], unescapeMount(fields[4]), kind[0], unescapeMount(kind[1])})
	}
	return table
}

// unescapeMount undoes the table's \040 for a space, and the like.
func unescapeMount(s string) string {
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] == '\\' && i+4 <= len(s) {
			if n, err := strconv.ParseUint(s[i+1:i+4], 8, 8); err == nil {
				b.WriteByte(byte(n))
				i += 3
				continue
			}
		}
		b.WriteByte(s[i])
	}
	return b.String()
}

func sameDisk(a, b string) bool {
	var first, second unix.Stat_t
	if err := errors.Join(unix.Stat(a, &first), unix.Stat(b, &second)); err != nil {
		return true
	}
	return first.Dev == second.Dev
}

func usageOf(dir string) (Usage, error) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return Usage{}, err
	}
	block := uint64(st.Bsize)
	return Usage{
		Free: st.Bavail * block, Used: (st.Blocks - st.Bfree) * block, Total: st.Blocks * block,
		FreeFiles: st.Ffree, UsedFiles: st.Files - st.Ffree,
		Filesystem: filesystemName(int64(st.Type)),
	}, nil
}

// filesystemName names the local filesystems that shops have; others by their number.
func filesystemName(fsType int64) string {
	switch uint32(fsType) {
	case unix.EXT4_SUPER_MAGIC:
		return "ext4"
	case unix.XFS_SUPER_MAGIC:
		return "xfs"
	case unix.BTRFS_SUPER_MAGIC:
		return "btrfs"
	case unix.F2FS_SUPER_MAGIC:
		return "f2fs"
	case unix.OVERLAYFS_SUPER_MAGIC:
		return "overlayfs"
	case unix.TMPFS_MAGIC, unix.RAMFS_MAGIC:
		return "tmpfs"
	case unix.MSDOS_SUPER_MAGIC:
		return "FAT"
	case unix.EXFAT_SUPER_MAGIC:
		return "exFAT"
	case 0x5346544e, 0x7366746e: // the kernel's drivers ntfs and ntfs3
		return "NTFS"
	case unix.FUSE_SUPER_MAGIC:
		return "FUSE"
	}
	return fmt.Sprintf("type 0x%x", uint32(fsType))
}
