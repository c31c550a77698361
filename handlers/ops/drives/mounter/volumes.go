//go:build linux

package main

import (
	"cmp"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/ops/drives"
)

// volume is a partition, or a disk without partitions.
type volume struct {
	drives.Drive
	device  string            // such as /dev/sdb1
	number  string            // such as 8:17
	sysDir  string            // such as /sys/block/sdb/sdb1
	diskDir string            // such as /sys/block/sdb
	diskSeq string            // changes with the medium, since Linux 5.15
	tags    map[string]string // of blkid
	kind    fileSystem        // zero if it is not supported

	isMountedHere bool // by this program
}

// fileSystem is a supported kind. The kernel gets to parse no other.
type fileSystem struct {
	driver    string
	name      string
	options   string
	hasOwners bool // on the drive; otherwise the mount gives all files one owner
}

// extOptions overrides the superblock, which could ask for a kernel panic.
const extOptions = "errors=remount-ro"

// fileSystems are keyed by blkid's type.
var fileSystems = map[string]fileSystem{
	"vfat":  {driver: "vfat", name: "FAT", options: "dmask=0077,fmask=0177,utf8"},
	"exfat": {driver: "exfat", name: "exFAT", options: "dmask=0077,fmask=0177"},
	"ext2":  {driver: "ext4", name: "ext2", options: extOptions, hasOwners: true},
	"ext3":  {driver: "ext4", name: "ext3", options: extOptions, hasOwners: true},
	"ext4":  {driver: "ext4", name: "ext4", options: extOptions, hasOwners: true},
}

var (
	// onUSB matches the place of a disk in sysfs. The attribute "removable" would leave out SSDs and many sticks, and
	// udev's ID_BUS is "ata" for many enclosures.
	onUSB = regexp.MustCompile(`/usb\d+/`)
	// validUUID is safe as the name of a folder.
	validUUID = regexp.MustCompile(`^[0-9A-Fa-f][0-9A-Fa-f-]{7,35}$`)
	// desktopPlace is where udisks2 mounts a drive for one user.
	desktopPlace = regexp.MustCompile(`^(/run)?/media/[^/]+/[^/]+$`)
)

// zeroUUID is the ID of a file system whose UUID is all zeros, as on some cheap sticks. blkid reports none for it.
const zeroUUID = "0000-0000"

// efiPartitionTypes are those of GPT and MBR. macOS puts such a partition on every drive that it formats.
var efiPartitionTypes = []string{"c12a7328-f81f-11d2-ba4b-00a0c93ec93b", "0xef"}

// volumes lists the volumes of the USB disks. It leaves out each disk that holds a part of the system.
func (m machine) volumes() ([]volume, error) {
	mounts, err := m.mounts()
	if err != nil {
		return nil, err
	}
	fstab, err := m.fstabSources()
	if err != nil {
		return nil, err
	}
	diskDirs, err := m.usbDisks()
	if err != nil {
		return nil, err
	}
	var all []volume
	for _, diskDir := range diskDirs {
		all = append(all, m.offeredBy(diskDir, mounts, fstab)...)
	}
	refuseDuplicates(all)
	return all, nil
}

// isOnUSB reports whether a USB disk has a file system with an ID, whether or not it offers that.
func (m machine) isOnUSB(id string) bool {
	diskDirs, _ := m.usbDisks() // volumes has reported an error
	for _, diskDir := range diskDirs {
		for _, v := range m.volumesOn(diskDir) {
			v.describe(m.probe(v.device))
			if v.ID == id {
				return true
			}
		}
	}
	return false
}

func (m machine) usbDisks() (diskDirs []string, err error) {
	disks, err := os.ReadDir(m.path("/sys/block"))
	if err != nil {
		return nil, err
	}
	for _, disk := range disks {
		diskDir := "/sys/block/" + disk.Name()
		if m.isUSBDisk(diskDir) {
			diskDirs = append(diskDirs, diskDir)
		}
	}
	return diskDirs, nil
}

func (m machine) isUSBDisk(diskDir string) bool {
	place, err := os.Readlink(m.path(diskDir))
	if err != nil {
		return false
	}
	isOptical := strings.HasPrefix(path.Base(diskDir), "sr")
	hasMedium := m.bytesOf(diskDir) > 0
	return onUSB.MatchString(place) && hasMedium && !isOptical
}

// offeredBy judges a disk as a whole: a reason to refuse one partition bars the others too.
func (m machine) offeredBy(diskDir string, mounts []mountEntry, fstab []string) []volume {
	volumes := m.volumesOn(diskDir)
	for i := range volumes {
		isOfSystem := volumes[i].noteMounts(mounts)
		if isOfSystem {
			return nil
		}
	}
	var refusal drives.Refusal
	for i := range volumes {
		v := &volumes[i]
		v.describe(m.probe(v.device))
		// The kernel knows of users that no mount table shows: swap, LVM, LUKS, RAID, and mounts of other namespaces.
		hasKnownUser := v.isMountedHere || len(v.DesktopMounts) > 0
		isInFstab := slices.ContainsFunc(fstab, v.isNamedBy)
		switch {
		case isInFstab && len(v.DesktopMounts) > 0: // that mount only looks like a desktop's
			return nil
		case isInFstab:
			refusal = drives.InFstab
		case !hasKnownUser && m.isClaimed(v.device):
			refusal = cmp.Or(refusal, drives.InUse)
		}
	}
	volumes = worthShowing(volumes)
	for i := range volumes {
		volumes[i].Refusal = cmp.Or(refusal, volumes[i].Refusal)
	}
	return volumes
}

func (m machine) volumesOn(diskDir string) (volumes []volume) {
	var sysDirs []string
	entries, _ := os.ReadDir(m.path(diskDir)) // a disk may be pulled out at any time
	for _, entry := range entries {
		dir := diskDir + "/" + entry.Name()
		if m.attribute(dir, "partition") != "" {
			sysDirs = append(sysDirs, dir)
		}
	}
	if len(sysDirs) == 0 {
		sysDirs = []string{diskDir}
	}
	for _, dir := range sysDirs {
		volumes = append(volumes, volume{
			Drive:   drives.Drive{Bytes: m.bytesOf(dir), IsReadOnly: m.attribute(dir, "ro") == "1"},
			device:  "/dev/" + path.Base(dir),
			number:  m.attribute(dir, "dev"),
			sysDir:  dir,
			diskDir: diskDir,
			diskSeq: m.attribute(diskDir, "diskseq"),
		})
	}
	return volumes
}

func (m machine) bytesOf(sysDir string) int64 {
	sectors, _ := strconv.ParseInt(m.attribute(sysDir, "size"), 10, 64) // a device that is gone has none
	return sectors * 512                                                // in sysfs, whatever the device's own sectors are
}

// isPluggedIn reports whether a volume is still the one that was listed.
func (m machine) isPluggedIn(v volume) bool {
	isSameMedium := m.attribute(v.diskDir, "diskseq") == v.diskSeq
	return isSameMedium && m.bytesOf(v.diskDir) > 0 && m.attribute(v.sysDir, "dev") == v.number
}

// noteMounts reports whether the volume has a mount that is neither a desktop's nor this program's.
func (v *volume) noteMounts(mounts []mountEntry) (isOfSystem bool) {
	for _, entry := range mounts {
		// The root's source may be /dev/root, and btrfs has numbers of its own.
		if entry.number != v.number && entry.source != v.device {
			continue
		}
		switch {
		case isOwnPlace(entry.point):
			v.isMountedHere = true
		case desktopPlace.MatchString(entry.point):
			v.DesktopMounts = append(v.DesktopMounts, entry.point)
		default:
			return true
		}
	}
	return false
}

func (v *volume) describe(tags map[string]string) {
	v.tags = tags
	v.Label = strings.ToValidUTF8(tags["ID_FS_LABEL_ENC"], "\uFFFD")
	v.kind = fileSystems[tags["ID_FS_TYPE"]]
	v.FileSystem = cmp.Or(v.kind.name, strings.ToUpper(tags["ID_FS_TYPE"]))
	id := cmp.Or(tags["ID_FS_UUID_ENC"], zeroUUID)
	switch {
	case v.FileSystem == "":
		v.Refusal = drives.Unformatted
	case v.kind.driver == "", !validUUID.MatchString(id):
		v.Refusal = drives.Unsupported
	default:
		v.ID = id
	}
}

// isNamedBy takes the first field of a line of fstab.
func (v *volume) isNamedBy(source string) bool {
	tagOf := map[string]string{
		"UUID":      "ID_FS_UUID_ENC",
		"LABEL":     "ID_FS_LABEL_ENC",
		"PARTUUID":  "ID_PART_ENTRY_UUID",
		"PARTLABEL": "ID_PART_ENTRY_NAME",
	}
	name, value, isTag := strings.Cut(source, "=")
	if !isTag {
		return source == v.device
	}
	value = strings.Trim(value, `"'`)
	return value != "" && strings.EqualFold(value, v.tags[tagOf[name]])
}

// worthShowing returns the volumes of a disk that can hold backups. Without any, it returns the largest, which says why.
func worthShowing(volumes []volume) []volume {
	volumes = slices.DeleteFunc(volumes, func(v volume) bool {
		return slices.Contains(efiPartitionTypes, v.tags["ID_PART_ENTRY_TYPE"])
	})
	usable := slices.DeleteFunc(slices.Clone(volumes), func(v volume) bool { return v.Refusal != "" })
	if len(usable) > 0 || len(volumes) == 0 {
		return usable
	}
	return []volume{slices.MaxFunc(volumes, func(a, b volume) int { return cmp.Compare(a.Bytes, b.Bytes) })}
}

// refuseDuplicates leaves no choice to chance. Of two drives with one ID, one that is mounted already stays usable.
func refuseDuplicates(volumes []volume) {
	count := map[string]int{}
	for _, v := range volumes {
		count[v.ID]++
	}
	for i, v := range volumes {
		if v.Refusal == "" && count[v.ID] > 1 && !v.isMountedHere {
			volumes[i].Refusal = drives.Duplicate
		}
	}
}
