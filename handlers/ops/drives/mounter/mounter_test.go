//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"comanda/handlers/ops/drives"
)

// fakeMachine is a tree with the files of sysfs, procfs and /etc that the mounter reads. Its system is on an SD card.
type fakeMachine struct {
	machine
	t       *testing.T
	tags    map[string]string // blkid's output, by device
	claimed []string
	minors  int
}

const (
	usbPort  = "platform/scb/fd500000.pcie/pci0000:00/0000:01:00.0/usb2/2-1/2-1:1.0/host0/target0:0:0/0:0:0:0"
	sataPort = "pci0000:00/0000:00:17.0/ata1/host0/target0:0:0/0:0:0:0"

	fat  = "ID_FS_TYPE=vfat\nID_FS_UUID_ENC=1A2B-3C4D\nID_FS_LABEL_ENC=MY\\x20STICK\nID_PART_ENTRY_UUID=5e3da3da-01\n"
	ext4 = "ID_FS_TYPE=ext4\nID_FS_UUID_ENC=2ab3f8e1-7dc6\n"
	ntfs = "ID_FS_TYPE=ntfs\nID_FS_UUID_ENC=01D5A2B3C4D5E6F7\n"
	efi  = "ID_FS_TYPE=vfat\nID_FS_UUID_ENC=67E3-17ED\nID_PART_ENTRY_TYPE=c12a7328-f81f-11d2-ba4b-00a0c93ec93b\n"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newFakeMachine(t *testing.T) *fakeMachine {
	f := &fakeMachine{t: t, tags: map[string]string{}}
	f.machine = machine{
		root:      t.TempDir(),
		probe:     func(device string) map[string]string { return parseTags(f.tags[device]) },
		isClaimed: func(device string) bool { return slices.Contains(f.claimed, device) },
	}
	check(t, os.MkdirAll(f.path("/sys/block"), 0o755))
	f.write("/proc/self/mountinfo", "20 1 179:2 / / rw shared:1 - ext4 /dev/mmcblk0p2 rw\n")
	return f
}

func (f *fakeMachine) write(name, text string) {
	check(f.t, os.MkdirAll(filepath.Dir(f.path(name)), 0o755))
	check(f.t, os.WriteFile(f.path(name), []byte(text), 0o644))
}

// plug adds a disk with partitions, each larger than the one before.
func (f *fakeMachine) plug(port, disk string, partitions ...string) {
	place := "/devices/" + port + "/block/" + disk
	check(f.t, os.Symlink(".."+place, f.path("/sys/block/"+disk)))
	add := func(dir string) {
		f.minors++
		f.write(dir+"/dev", fmt.Sprintf("8:%d\n", f.minors))
		f.write(dir+"/size", fmt.Sprintln(f.minors*1000))
	}
	add("/sys" + place)
	f.write("/sys"+place+"/diskseq", "7\n")
	for i, tags := range partitions {
		name := fmt.Sprint(disk, i+1)
		add("/sys" + place + "/" + name)
		f.write("/sys"+place+"/"+name+"/partition", fmt.Sprintln(i+1))
		f.tags["/dev/"+name] = tags
	}
}

// mount adds a line for a partition of sda to the mount table, without the device's name.
func (f *fakeMachine) mount(partition, point string) {
	f.addMount(f.attribute("/sys/block/sda/"+partition, "dev"), point, "/dev/root")
	f.claimed = append(f.claimed, "/dev/"+partition)
}

func (f *fakeMachine) addMount(number, point, source string) {
	table := f.attribute("/proc/self", "mountinfo")
	f.write("/proc/self/mountinfo", fmt.Sprintf("%s\n30 20 %s / %s rw - any %s rw\n", table, number, point, source))
}

func (f *fakeMachine) offers() string {
	volumes, err := f.volumes()
	check(f.t, err)
	var lines []string
	for _, v := range volumes {
		fields := append([]string{filepath.Base(v.device), v.FileSystem, v.ID, string(v.Refusal)}, v.DesktopMounts...)
		lines = append(lines, strings.Join(slices.DeleteFunc(fields, func(field string) bool { return field == "" }), " "))
	}
	return strings.Join(lines, "; ")
}

func TestWhichDrivesAreOffered(t *testing.T) {
	const stick = "sda1 FAT 1A2B-3C4D"
	const both = stick + "; sda2 ext4 2ab3f8e1-7dc6"
	fstab := func(line string) func(*fakeMachine) {
		return func(f *fakeMachine) { f.write("/etc/fstab", "# a comment\n\n"+line+"\n") }
	}
	mounted := func(partition, point string) func(*fakeMachine) {
		return func(f *fakeMachine) { f.mount(partition, point) }
	}
	for _, c := range []struct {
		name       string
		partitions []string // of the USB disk sda
		prepare    func(*fakeMachine)
		want       string
	}{
		{"two partitions", []string{fat, ext4}, nil, both},
		{"no partitions", nil, func(f *fakeMachine) { f.tags["/dev/sda"] = fat }, "sda FAT 1A2B-3C4D"},
		{"formatted on a Mac", []string{efi, fat}, nil, "sda2 FAT 1A2B-3C4D"},
		{"only for booting", []string{efi}, nil, ""},
		{"formatted on Windows", []string{"", ntfs}, nil, "sda2 NTFS unsupported"},
		{"blank", nil, nil, "sda unformatted"},
		{"a UUID of zeros", []string{"ID_FS_TYPE=vfat\n"}, nil, "sda1 FAT 0000-0000"},
		{"a UUID that is a path", []string{"ID_FS_TYPE=vfat\nID_FS_UUID_ENC=../../../etc\n"}, nil, "sda1 FAT unsupported"},
		{"an empty card reader", nil, func(f *fakeMachine) { f.write("/sys/block/sda/size", "0\n") }, ""},
		{"beside a built-in disk", []string{fat}, func(f *fakeMachine) { f.plug(sataPort, "sdb", ext4) }, stick},

		{"mounted by a desktop", []string{fat}, mounted("sda1", `/media/ana/MY\040STICK`), stick + " /media/ana/MY STICK"},
		{"mounted here", []string{fat}, mounted("sda1", drives.Root+"/1A2B-3C4D"), stick},
		{"the root on another partition", []string{fat, ext4}, mounted("sda2", "/"), ""},
		{"the firmware on another partition", []string{fat, ext4}, mounted("sda1", "/boot/firmware"), ""},
		{"below an overlay", []string{fat, ext4}, mounted("sda2", "/media/root-ro"), ""},
		{"mounted by hand", []string{fat}, mounted("sda1", "/mnt/usb"), ""},
		{"btrfs", []string{fat, "ID_FS_TYPE=btrfs\n"}, func(f *fakeMachine) { f.addMount("0:31", "/var", "/dev/sda2") }, ""},
		{"swap or LVM", []string{fat, "ID_FS_TYPE=swap\n"}, func(f *fakeMachine) { f.claimed = []string{"/dev/sda2"} }, stick + " in_use"},

		{"in fstab by label", []string{fat}, fstab(`LABEL=MY\040STICK /media/usb vfat nofail,uid=comanda 0 0`), stick + " in_fstab"},
		{"in fstab by partition", []string{fat}, fstab(`PARTUUID="5e3da3da-01" /boot/firmware vfat defaults`), stick + " in_fstab"},
		{"in fstab by another partition", []string{fat, ntfs}, fstab("UUID=01D5A2B3C4D5E6F7 /srv ntfs nofail"), stick + " in_fstab"},
		{"in fstab by a link", []string{fat}, func(f *fakeMachine) {
			f.write("/dev/sda1", "")
			check(f.t, os.Symlink("sda1", f.path("/dev/stick")))
			f.write("/etc/fstab", "/dev/stick /mnt/usb vfat nofail\n")
		}, stick + " in_fstab"},
		{"mounted by fstab where a desktop would", []string{fat}, func(f *fakeMachine) {
			f.write("/etc/fstab", "UUID=1A2B-3C4D /media/usb/one vfat nofail,uid=comanda\n")
			f.mount("sda1", "/media/usb/one")
		}, ""},
		{"another drive in fstab", []string{fat}, fstab("LABEL=OTHER /media/usb vfat nofail"), stick},
		{"the installer's line", []string{fat}, fstab("/dev/sda1 /media/usb0 auto rw,user,noauto 0 0"), stick},

		{"a clone", []string{fat}, func(f *fakeMachine) { f.plug(usbPort, "sdb", fat) }, stick + " duplicate; sdb1 FAT 1A2B-3C4D duplicate"},
		{"a clone that comes later", []string{fat}, func(f *fakeMachine) {
			f.mount("sda1", drives.Root+"/1A2B-3C4D")
			f.plug(usbPort, "sdb", fat)
		}, stick + "; sdb1 FAT 1A2B-3C4D duplicate"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFakeMachine(t)
			f.plug(usbPort, "sda", c.partitions...)
			if c.prepare != nil {
				c.prepare(f)
			}
			if got := f.offers(); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestRequestsThatMountNothing(t *testing.T) {
	f := newFakeMachine(t)
	f.plug(usbPort, "sda", "ID_FS_TYPE=exfat\nID_FS_UUID_ENC=5555-6666\n")
	f.mount("sda1", "/mnt/usb")
	f.plug(usbPort, "sdb", fat)
	f.plug(usbPort, "sde", fat)
	f.plug(usbPort, "sdc", ntfs)
	f.plug(sataPort, "sdd", ext4)
	for id, want := range map[string]drives.Refusal{
		"5555-6666":     drives.InUse,
		"1A2B-3C4D":     drives.Duplicate,
		"2ab3f8e1-7dc6": drives.Absent,
		"/dev/sda1":     drives.Absent,
		"":              drives.Absent,
	} {
		_, err := f.find(id)
		if !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", id, err, want)
		}
	}
	m := &mounter{machine: f.machine}
	if got := m.handle(drives.Request{Op: "format"}); got.Refusal != drives.Failed {
		t.Errorf("an unknown operation got %+v", got)
	}
}

func TestParseTags(t *testing.T) {
	tags := parseTags("ID_FS_TYPE=ext4\n" + `ID_FS_LABEL_ENC=Año\x0aID_FS_TYPE=x\x5cx41\xff` + "\n")
	var v volume
	v.describe(tags)
	if v.FileSystem != "ext4" || v.Label != "Año\nID_FS_TYPE=x\\x41\uFFFD" {
		t.Errorf("got %+v", v.Drive)
	}
}

func TestMountOptions(t *testing.T) {
	const always = "nosuid,nodev,noexec,noatime,"
	for _, c := range []struct {
		tags       string
		isReadOnly bool
		want       string
	}{
		{fat, false, always + "dmask=0077,fmask=0177,utf8,uid=995,gid=990"},
		{fat, true, always + "dmask=0077,fmask=0177,utf8,uid=995,gid=990,ro"},
		{ext4, false, always + "errors=remount-ro"},
		{ext4, true, always + "errors=remount-ro,ro,noload"},
	} {
		v := volume{Drive: drives.Drive{IsReadOnly: c.isReadOnly}}
		v.describe(parseTags(c.tags))
		if got := v.options(owner{uid: 995, gid: 990}); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestIsPluggedIn(t *testing.T) {
	for name, change := range map[string]func(*fakeMachine){
		"pulled out":         func(f *fakeMachine) { check(t, os.Remove(f.path("/sys/block/sda"))) },
		"its card taken out": func(f *fakeMachine) { f.write("/sys/block/sda/size", "0\n") },
		"another card":       func(f *fakeMachine) { f.write("/sys/block/sda/diskseq", "8\n") },
		"no such partition":  func(f *fakeMachine) { check(t, os.RemoveAll(f.path("/sys/block/sda/sda1"))) },
	} {
		f := newFakeMachine(t)
		f.plug(usbPort, "sda", fat)
		v, err := f.find("1A2B-3C4D")
		check(t, err)
		if !f.isPluggedIn(v) {
			t.Fatal("a drive that was just listed is not plugged in")
		}
		change(f)
		if f.isPluggedIn(v) {
			t.Errorf("%s: it is still plugged in", name)
		}
	}
}

func TestAdoptFolderFollowsNoLink(t *testing.T) {
	top := t.TempDir()
	check(t, os.Symlink(t.TempDir(), filepath.Join(top, drives.Folder)))
	folder, err := adoptFolder(top, owner{uid: os.Getuid(), gid: os.Getgid()})
	if err == nil {
		folder.Close()
		t.Error("a link was taken for the folder")
	}
}

func TestAdoptFolder(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can give a file away")
	}
	top := t.TempDir()
	at := func(name string) string { return filepath.Join(top, strings.Replace(name, "F", drives.Folder, 1)) }
	check(t, os.MkdirAll(at("F/dir.tar.age"), 0o700))
	for _, name := range []string{"photo", "letter", "top.tar.age", "F/one.tar.age", "F/notes.txt", "F/dir.tar.age/deep.tar.age"} {
		check(t, os.WriteFile(at(name), nil, 0o600))
	}
	check(t, os.Symlink(at("photo"), at("F/soft.tar.age")))
	check(t, os.Link(at("letter"), at("F/hard.tar.age")))

	const uid = 4242
	folder, err := adoptFolder(top, owner{uid: uid, gid: uid})
	check(t, err)
	folder.Close()
	var given []string
	check(t, filepath.Walk(top, func(path string, info os.FileInfo, err error) error {
		if err == nil && info.Sys().(*syscall.Stat_t).Uid == uid {
			given = append(given, path)
		}
		return err
	}))
	if want := []string{at("F"), at("F/one.tar.age")}; !slices.Equal(given, want) {
		t.Errorf("the service got %q, want %q", given, want)
	}
}
