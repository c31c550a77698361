package platform

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/windows"
)

// rootOf is the folder at which the volume of an existing path is mounted, with a final backslash.
func rootOf(path string) (string, error) {
	path, err := finalPath(path)
	if err != nil {
		return "", err
	}
	root := make([]uint16, len(path)+2)
	if err := windows.GetVolumePathName(windows.StringToUTF16Ptr(path), &root[0], uint32(len(root))); err != nil {
		return filepath.VolumeName(path) + `\`, nil // it opens the folders on the way, which a service may not
	}
	return windows.UTF16ToString(root), nil
}

func driveType(root string) uint32 {
	name, err := windows.UTF16PtrFromString(root)
	if err != nil {
		return windows.DRIVE_UNKNOWN
	}
	return windows.GetDriveType(name)
}

// filesystemAt fails for a card reader without a card.
func filesystemAt(root string) (name string, flags uint32, err error) {
	text := make([]uint16, windows.MAX_PATH+1)
	err = windows.GetVolumeInformation(windows.StringToUTF16Ptr(root), nil, 0, nil, nil, &flags, &text[0], uint32(len(text)))
	return commonFilesystemName(windows.UTF16ToString(text)), flags, err
}

func volumeOf(path string) (volume, error) {
	root, err := rootOf(path)
	if err != nil {
		return volume{}, err
	}
	return volumeAt(root)
}

func volumeAt(root string) (volume, error) {
	kind := driveType(root)
	if isUNC(root) || kind == windows.DRIVE_REMOTE {
		return volume{root: root, remote: true}, nil
	}
	filesystem, flags, err := filesystemAt(root)
	if err != nil {
		return volume{}, err
	}
	disk, onUSB := diskOf(root)
	return volume{
		root:       root,
		disk:       disk,
		filesystem: filesystem,
		removable:  kind == windows.DRIVE_REMOVABLE || onUSB, // a hard disk on USB calls itself fixed
		readOnly:   flags&windows.FILE_READ_ONLY_VOLUME != 0,
		hasACLs:    flags&windows.FILE_PERSISTENT_ACLS != 0,
	}, nil
}

// From winioctl.h. Both requests work on a handle without access rights, so they need no administrator.
const (
	ioctlStorageGetDeviceNumber = 0x2D1080
	deviceNumberOffset          = 4 // in STORAGE_DEVICE_NUMBER
	ioctlStorageQueryProperty   = 0x2D1400
	busTypeOffset               = 28 // in STORAGE_DEVICE_DESCRIPTOR
	busTypeUSB                  = 7
)

// diskOf returns the number of a volume's physical disk, or "" for a virtual volume or one that spans several disks.
func diskOf(root string) (disk string, onUSB bool) {
	name := make([]uint16, windows.MAX_PATH)
	if err := windows.GetVolumeNameForVolumeMountPoint(windows.StringToUTF16Ptr(root), &name[0], uint32(len(name))); err != nil {
		return "", false
	}
	// With its backslash the name would open the root folder, and not the device.
	device, err := opening{share: shareAll, disposition: windows.OPEN_EXISTING}.open(strings.TrimSuffix(windows.UTF16ToString(name), `\`))
	if err != nil {
		return "", false
	}
	defer device.Close()
	number, known := deviceField(device, ioctlStorageGetDeviceNumber, deviceNumberOffset)
	if known {
		disk = fmt.Sprint(number)
	}
	bus, _ := deviceField(device, ioctlStorageQueryProperty, busTypeOffset)
	return disk, bus == busTypeUSB
}

// deviceField sends a request to a device, and returns the 32 bits at an offset of the response.
func deviceField(device *os.File, request, offset uint32) (value uint32, known bool) {
	query := make([]byte, 12) // a STORAGE_PROPERTY_QUERY of zeros asks for the device's descriptor
	response := make([]byte, 1024)
	var length uint32
	err := windows.DeviceIoControl(windows.Handle(device.Fd()), request, &query[0], uint32(len(query)), &response[0], uint32(len(response)), &length, nil)
	if err != nil {
		return 0, false
	}
	return binary.LittleEndian.Uint32(response[offset:]), length >= offset+4
}

func usageOf(dir string) (Usage, error) {
	root, err := rootOf(dir)
	if err != nil {
		return Usage{}, err
	}
	var usage Usage
	folder := strings.TrimSuffix(dir, `\`) + `\` // a share needs the backslash
	if err := windows.GetDiskFreeSpaceEx(windows.StringToUTF16Ptr(folder), &usage.Free, &usage.Total, nil); err != nil {
		return Usage{}, err
	}
	usage.Used = usage.Total - min(usage.Free, usage.Total)
	usage.Filesystem, _, _ = filesystemAt(root) // the space is of use without the name
	if driveType(root) == windows.DRIVE_RAMDISK {
		usage.Filesystem = "tmpfs"
	}
	return usage, nil
}

// networkFilesystem does not contact the server, so it also refuses a share that is away.
func networkFilesystem(dir string) string {
	if isUNC(dir) || driveType(filepath.VolumeName(dir)+`\`) == windows.DRIVE_REMOTE {
		return "a Windows share"
	}
	return ""
}

func mountedAlone(string) bool { return false }

func sameDisk(a, b string) bool { return sameDiskBy(volumeOf, a, b) }

func removableDisks(beside string) []string {
	var all []volume
	for letter := 'C'; letter <= 'Z'; letter++ { // A: and B: are floppy drives
		root := string(letter) + `:\`
		kind := driveType(root)
		if kind != windows.DRIVE_REMOVABLE && kind != windows.DRIVE_FIXED {
			continue
		}
		v, err := volumeAt(root)
		if err != nil {
			continue
		}
		all = append(all, v)
	}
	// Beside an unknown volume only removable drives count as other disks.
	systemDir, _ := windows.GetSystemDirectory()
	system, _ := volumeOf(systemDir)
	own, _ := volumeOf(beside)
	return backupVolumes(all, own, system)
}
