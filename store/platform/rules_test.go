package platform

import (
	"io/fs"
	"slices"
	"strings"
	"testing"
)

// The rules of Windows and macOS, which need no call of theirs.

func TestWindowsPaths(t *testing.T) {
	for _, c := range []struct {
		path, uri string
		isShare   bool
	}{
		{`C:\Mi papelería\50% #1\shop.db`, "file:///C:/Mi%20papeler%C3%ADa/50%25%20%231/shop.db", false},
		{`\\?\D:\shop.db`, "file:///D:/shop.db", false},
		{`\\?\Volume{1}\shop.db`, "file:////%3F/Volume%7B1%7D/shop.db", false},
		{`\\nas\shop\shop.db`, "file:////nas/shop/shop.db", true},
		{`\\?\UNC\nas\shop\shop.db`, "file:////nas/shop/shop.db", true},
	} {
		if windowsURI(c.path) != c.uri || isUNC(c.path) != c.isShare {
			t.Errorf("%s: the URI is %s, and a share: %v", c.path, windowsURI(c.path), isUNC(c.path))
		}
	}
}

func TestNamesThatWindowsCannotStore(t *testing.T) {
	noError(t, checkWindowsName(`\\?\C:\50% [1]\año #2.db`))
	for _, path := range []string{`\\.\NUL`, `C:\copy 14:30.db`, `C:\my shop"`, `C:\` + strings.Repeat("a", 256)} {
		if checkWindowsName(path) == nil {
			t.Errorf("%s is accepted", path)
		}
	}
}

func TestNamesThatMacOSTakesForOne(t *testing.T) {
	if !spelledAlike("PAPELER\u00cdA.db", "papeleri\u0301a.db") || spelledAlike("papeler\u00eda.db", "papeleria.db") {
		t.Error("case and composition must not count, and an accent must")
	}
}

func TestSyncedFolders(t *testing.T) {
	for dir, want := range map[string]string{
		`C:\Users\owner\OneDrive`:                             "OneDrive",
		`C:\Users\owner\OneDrive - Firm\Escritorio`:           "OneDrive",
		`d:\nube\shop`:                                        "OneDrive",
		`/Users/owner/Library/CloudStorage/OneDrive-Personal`: "OneDrive",
		`/Users/owner/Library/Mobile Documents/shop`:          "iCloud Drive",
		`D:\Nubes`:                             "",
		`C:\Users\owner\AppData\Local\comanda`: "",
		`/srv/not-onedrive`:                    "",
	} {
		if got := syncedBy(dir, "", `D:\Nube\`); got != want {
			t.Errorf("%s is synced by %q, want %q", dir, got, want)
		}
	}
}

const (
	sidOwner   = "S-1-5-21-1-2-3-1001"
	sidService = "S-1-5-80-1-2-3-4-5"
	modify     = 0x1301bf
	read       = 0x1200a9
)

// wideFolder is as a new folder at the root of C: is, with some more accounts.
var wideFolder = []grant{
	{sid: sidAdministrators, mask: genericAll, forFiles: true},
	{sid: "S-1-5-32-545", mask: read, forFiles: true},
	{sid: "S-1-5-11", mask: modify, forFiles: true},
	{sid: "S-1-5-21-1-2-3-513", mask: modify, forFiles: true, inheritOnly: true},
	{sid: "S-1-3-0", mask: genericAll, forFiles: true, inheritOnly: true},
	{sid: "S-1-5-21-1-2-3-1002", mask: read, forFiles: true},
	{sid: "S-1-5-21-1-2-3-1003", mask: modify},
	{sid: sidService, mask: modify, forFiles: true},
}

func TestPrivateACLKeepsOnlyTheFoldersNamedWriters(t *testing.T) {
	want := "D:P(A;;FA;;;" + sidOwner + ")(A;;FA;;;S-1-5-18)(A;;FA;;;S-1-5-32-544)(A;;0x1301bf;;;" + sidService + ")"
	if got := privateACL(sidOwner, wideFolder, false); got != want {
		t.Errorf("a file gets %s", got)
	}
	if got := privateACL(sidOwner, wideFolder, true); got != strings.ReplaceAll(want, "(A;", "(A;OICI") {
		t.Errorf("a folder gets %s", got)
	}
}

func TestExposureByACL(t *testing.T) {
	for want, grants := range map[fs.FileMode][]grant{0o644: wideFolder[:2], 0o666: wideFolder, 0o600: wideFolder[3:]} {
		if got, _ := exposureByACL(`C:\shop\secret`, sidOwner, grants, false); got != want {
			t.Errorf("%v give %v, want %v", grants, got, want)
		}
	}
	_, fix := exposureByACL(`C:\my shop`, sidOwner, wideFolder, true)
	for _, part := range []string{`/grant "*` + sidOwner + `:(OI)(CI)F"`, `"C:\my shop" /remove:g *S-1-5-32-545 *S-1-5-11`} {
		if !strings.Contains(fix, part) {
			t.Errorf("the advice lacks %s: %s", part, fix)
		}
	}
}

func TestWindowsDrivesForBackups(t *testing.T) {
	system := volume{root: `C:\`, disk: "0"}
	stick := volume{root: `E:\`, removable: true}
	second := volume{root: `F:\`, disk: "1"}
	share := volume{root: `\\nas\shop\`, remote: true}
	all := []volume{
		system, stick, second, share,
		{root: `D:\`, disk: "0"}, // a partition beside C:
		{root: `G:\`},            // a virtual drive
		{root: `H:\`, disk: "3", removable: true, readOnly: true},
	}
	if got := backupVolumes(all, system, system); !slices.Equal(got, []string{`E:\`, `F:\`}) {
		t.Errorf("for a database on C: %q", got)
	}
	if got := backupVolumes(all, second, system); !slices.Equal(got, []string{`E:\`}) {
		t.Errorf("for a database on F: %q", got)
	}
	if share.mayShareDisk(system) {
		t.Error("a share counts as this machine's disk")
	}
	unknown := func(string) (volume, error) { return volume{}, fs.ErrNotExist }
	if !sameDiskBy(unknown, `C:\`, `X:\`) {
		t.Error("an unknown drive counts as another disk")
	}
}

func TestDrivesThatLeaveTheMachineGetNoAccessList(t *testing.T) {
	for v, want := range map[volume]bool{
		{hasACLs: true}:                  true,
		{hasACLs: true, removable: true}: false,
		{hasACLs: true, remote: true}:    false,
		{filesystem: "FAT"}:              false,
	} {
		if v.keepsOurAccounts() != want {
			t.Errorf("%+v gets one: %v", v, !want)
		}
	}
}

func TestMacVolumes(t *testing.T) {
	system := macVolume("/dev/disk3s1s1", "/", "apfs", macLocal|macReadOnly)
	data := macVolume("/dev/disk3s5", "/System/Volumes/Data", "apfs", macLocal|macDontBrowse)
	stick := macVolume("/dev/disk31s1", "/Volumes/NO NAME", "msdos", macLocal)
	share := macVolume("//owner@nas/shop", "/Volumes/shop", "smbfs", 0)
	ofHost := macVolume("/dev/disk0", "/Volumes/My Shared Files", "AppleVirtIOFS", macLocal)
	all := []volume{
		system, data, stick, share, ofHost,
		macVolume("/dev/disk3s7", "/Volumes/Second", "apfs", macLocal),
		macVolume("/dev/disk2s1", "/Volumes/Recovery", "apfs", macLocal|macDontBrowse),
		macVolume("/dev/disk5s1", "/Volumes/Installer", "hfs", macLocal|macReadOnly),
	}
	if got := backupVolumes(all, data, system); !slices.Equal(got, []string{"/Volumes/NO NAME"}) {
		t.Errorf("found %q", got)
	}
	if data.remote || !share.remote || !ofHost.remote {
		t.Errorf("remote: the disk %v, the share %v, the host's folder %v", data.remote, share.remote, ofHost.remote)
	}
	if stick.filesystem != "FAT" || commonFilesystemName("FAT32") != "FAT" {
		t.Errorf("the stick has %s", stick.filesystem)
	}
}

func TestMacHardwareUUID(t *testing.T) {
	const id = "01234567-89AB-CDEF-0123-456789ABCDEF"
	output := "{\n  \"IOPlatformSerialNumber\" = \"X1\"\n  \"IOPlatformUUID\" = \"" + id + "\"\n}"
	if got := orHostName(hardwareUUID(output)); got != id {
		t.Errorf("the id is %q", got)
	}
	if orHostName(hardwareUUID("")) == "" {
		t.Error("without ioreg the machine has no id, and would take every copy for its own file")
	}
}
