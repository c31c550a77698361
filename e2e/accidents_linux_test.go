package e2e

import (
	"errors"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"comanda/store/testrun"
)

// A box starts although its disk takes no write. Its owner logs in, saves a backup and is offered no replacement, and the
// shop sells again as soon as the disk is mended.
func TestWholeFileOnADiskThatTakesNoWrite(t *testing.T) {
	testrun.Slow(t, "starts a server eight times")
	dir := smallDisk(t, 64)
	if dir == "" {
		return
	}
	remount := func(flags uintptr) func() error {
		return func() error { return syscall.Mount("", dir, "", syscall.MS_REMOUNT|flags, "") }
	}
	for _, disk := range []struct {
		says        string
		spoil, mend func() error
	}{
		{"disk is full", func() error { return fillToTheBrim(dir) }, func() error { return os.Remove(fillerIn(dir)) }},
		{"disk can't be written", remount(syscall.MS_RDONLY), remount(0)},
	} {
		for _, killed := range []bool{false, true} {
			t.Run(disk.says+" "+offBy(killed), func(t *testing.T) {
				b := newScreenless(t, must(os.MkdirTemp(dir, ""))(t))
				b.sells()
				b.switchOff(killed)
				if err := disk.spoil(); err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { _ = disk.mend() }) // after a failure
				b.start()
				b.answersAnUnsignedOrder(http.StatusServiceUnavailable)
				b.reads(b.get("/"), disk.says, `action="/login"`)
				login := "name=ana&password=" + url.QueryEscape(newcomersPassword)
				b.reads(b.post("/login", login), disk.says, `href="/backups"`)
				for _, page := range []string{b.get("/restore"), b.upload("/restore", "file", b.backup), b.post("/restore/act", "do=anew&sure=yes")} {
					if strings.Contains(b.reads(page, "is not replaced"), `action="/restore`) {
						t.Error("a replacement is offered")
					}
				}
				b.reads(b.get("/backups"), `action="/backups/download"`)
				saved, to := fileWith(t, b.post("/backups/download", "")), filepath.Join(t.TempDir(), "new.db")
				if stdout, stderr, code := run(t, nil, b.shop.exe, "restore", saved, "--key-file", fileWith(t, b.key), "--db", to, "--json"); code != 0 || !twoOrders.MatchString(stdout) {
					t.Errorf("the backup is restored with %d: %s%s", code, stdout, stderr)
				}

				if err := disk.mend(); err != nil {
					t.Fatal(err)
				}
				b.awaits("/readyz", `"ready":true`)
				b.post("/login", login)
				b.sells()
				b.switchOff(false)
				if kept, _ := filepath.Glob(b.shop.file + ".before-*"); kept != nil {
					t.Errorf("set aside: %q", kept)
				}
			})
		}
	}
}

// Another program takes the room of the ballast too, so a login can't be written.
func TestADiskFillsUpWhileTheShopRuns(t *testing.T) {
	testrun.Slow(t, "waits in real time")
	dir := smallDisk(t, 64)
	if dir == "" {
		return
	}
	b := newScreenless(t, must(os.MkdirTemp(dir, ""))(t))
	b.switchOff(false) // a long -wal has room inside
	b.start()
	b.sells()
	if err := fillToTheBrim(dir); err != nil {
		t.Fatal(err)
	}
	login := "name=ana&password=" + url.QueryEscape(newcomersPassword)
	b.post("/login", login)
	b.awaits("/login", "disk is full")
	b.reads(b.post("/login", login), "is not replaced", `href="/backups"`)
	b.reads(b.post("/backups/download", ""), "age-encryption.org")
	if err := os.Remove(fillerIn(dir)); err != nil {
		t.Fatal(err)
	}
	b.awaits("/readyz", `"ready":true`)
	b.post("/login", login)
	b.sells()
	b.switchOff(false)
}

func TestASpoiltFileOnAFullDisk(t *testing.T) {
	testrun.Slow(t, "starts a server three times")
	dir := smallDisk(t, 64)
	if dir == "" {
		return
	}
	b := newScreenless(t, must(os.MkdirTemp(dir, ""))(t))
	b.switchOff(false)
	if err := errors.Join(zeroPages(b.shop.file, 0, 1), fillToTheBrim(dir)); err != nil {
		t.Fatal(err)
	}
	b.start()
	b.reads(b.get("/"), "file is damaged")
	b.upload("/code", "keyfile", []byte(b.key))
	b.reads(b.post("/restore/act", "do=anew&sure=yes&"+ownersLogin), "full or read-only")
	if err := os.Remove(fillerIn(dir)); err != nil {
		t.Fatal(err)
	}
	b.reads(b.post("/restore/act", "do=anew&sure=yes&"+ownersLogin), "begins anew")
	b.sells()
	b.switchOff(false)
}

func fillerIn(disk string) string { return filepath.Join(disk, "filler") }

func fillToTheBrim(disk string) error {
	ballasts, _ := filepath.Glob(filepath.Join(disk, "*", "*.ballast"))
	for _, ballast := range ballasts { // the shop has given it up before
		if err := os.Truncate(ballast, 0); err != nil {
			return err
		}
	}
	_ = os.WriteFile(fillerIn(disk), make([]byte, 64<<20), 0o600) // as much as fits
	return nil
}

func (b *screenless) awaits(path, text string) {
	b.t.Helper()
	for began := time.Now(); time.Since(began) < patience; time.Sleep(100 * time.Millisecond) {
		if strings.Contains(b.get(path), text) {
			return
		}
	}
	b.reads(b.get(path), text)
}

var twoOrders = regexp.MustCompile(`"orders": ?2\b`)
