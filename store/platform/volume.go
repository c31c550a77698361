package platform

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Usage is how full a filesystem is.
type Usage struct {
	Free, Used, Total    uint64 // bytes; Free counts those that are available without privileges
	FreeFiles, UsedFiles uint64 // both are 0 where the number of files has no limit
	Filesystem           string // "FAT", "exFAT", "FUSE" and "tmpfs" are spelled so on every system
}

// UsageOf measures the filesystem of dir.
func UsageOf(dir string) (Usage, error) { return usageOf(dir) }

// KeepsInodes reports whether a file in dir has the same FileID.Inode after its disk is mounted again.
func KeepsInodes(dir string) bool {
	usage, err := UsageOf(dir)
	if err != nil {
		return false
	}
	return !slices.Contains([]string{"FAT", "exFAT", "FUSE"}, usage.Filesystem)
}

// NetworkFilesystem names the network filesystem or shared folder of the absolute path dir; "" if it is local or unknown.
func NetworkFilesystem(dir string) string { return networkFilesystem(dir) }

// IsKnownLocal reports whether a file is on a filesystem of which every user is known to see SQLite's locks. A filesystem that is
// unknown, as any FUSE is, may be a shared folder that keeps its locks to itself.
func IsKnownLocal(path string) bool {
	if HasReliableTimes(path) {
		return true
	}
	usage, err := UsageOf(filepath.Dir(path))
	if err != nil {
		return false
	}
	return slices.Contains([]string{"NTFS", "ReFS", "APFS", "HFS+", "FAT", "exFAT"}, usage.Filesystem)
}

// MountedAlone reports whether a file is itself a mount point, as a container's single file is.
func MountedAlone(path string) bool { return mountedAlone(path) }

// SameDisk reports whether two paths may be on one disk. It is true if that is unknown, so that no backup counts as safe
// on a guess.
func SameDisk(a, b string) bool { return sameDisk(a, b) }

// RemovableDisks lists the roots of the disks that could take a backup of the path beside.
func RemovableDisks(beside string) []string { return removableDisks(beside) }

// volume is a mounted filesystem of Windows or macOS.
type volume struct {
	root       string
	disk       string // the physical disk, which several volumes may share; "" if unknown
	filesystem string
	remote     bool
	removable  bool
	readOnly   bool
	hidden     bool // the system keeps it from the user
	hasACLs    bool
}

// mayShareDisk is SameDisk. Many laptops have C: and D: on one disk, and a backup there is lost with the database.
func (v volume) mayShareDisk(other volume) bool {
	switch {
	case strings.EqualFold(v.root, other.root):
		return true
	case v.remote != other.remote, v.removable != other.removable:
		return false
	case v.disk == "" || other.disk == "":
		return true
	}
	return v.disk == other.disk
}

// keepsOurAccounts reports whether an access list with this machine's accounts makes sense on a volume. On a USB drive or a
// share it would lock the owner out of her backups on the next machine.
func (v volume) keepsOurAccounts() bool { return v.hasACLs && !v.remote && !v.removable }

// backupVolumes is RemovableDisks, for a database on own.
func backupVolumes(all []volume, own, system volume) (roots []string) {
	for _, v := range all {
		usable := !v.readOnly && !v.hidden && !v.remote
		if usable && !v.mayShareDisk(own) && !v.mayShareDisk(system) {
			roots = append(roots, v.root)
		}
	}
	return roots
}

var commonFilesystemNames = map[string]string{
	"fat32": "FAT", "msdos": "FAT", "exfat": "exFAT", "ntfs": "NTFS", "macfuse": "FUSE", "osxfuse": "FUSE",
	"apfs": "APFS", "hfs": "HFS+", "smbfs": "SMB", "nfs": "NFS", "afpfs": "AFP", "webdav": "WebDAV",
}

// commonFilesystemName spells a name of Windows or macOS as Usage.Filesystem does.
func commonFilesystemName(name string) string {
	return cmp.Or(commonFilesystemNames[strings.ToLower(name)], name)
}

// The flags of a mount on macOS, from sys/mount.h.
const (
	macReadOnly   = 0x1
	macLocal      = 0x1000
	macDontBrowse = 0x100000
)

// macDisk finds the disk or the APFS container in the name of a device, such as /dev/disk3s1s1.
var macDisk = regexp.MustCompile(`\bdisk\d+`)

// macVolume reads the result of statfs(2) on macOS.
func macVolume(device, point, kind string, flags uint32) volume {
	sharedWithHost := strings.Contains(strings.ToLower(kind), "virtiofs")
	return volume{
		root:       point,
		disk:       macDisk.FindString(device),
		filesystem: commonFilesystemName(kind),
		remote:     flags&macLocal == 0 || sharedWithHost,
		readOnly:   flags&macReadOnly != 0,
		hidden:     flags&macDontBrowse != 0 || !strings.HasPrefix(point, "/Volumes/"),
	}
}

// sameDiskBy is SameDisk on a system that finds a path's volume with volumeOf.
func sameDiskBy(volumeOf func(string) (volume, error), a, b string) bool {
	first, err := volumeOf(a)
	if err != nil {
		return true
	}
	second, err := volumeOf(b)
	if err != nil {
		return true
	}
	return first.mayShareDisk(second)
}
