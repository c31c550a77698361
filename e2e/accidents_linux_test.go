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

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// A box starts although its disk takes no write. Its owner logs in, saves a backup and is offered no replacement, and the
// shop sells again as soon as the disk is mended.
func TestWholeFileOnADiskThatTakesNoWrite(t *testing.T) {
	testrun.Slow(t, "starts a server eight times")
	t.Parallel()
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
			t.Run(disk.says+" "+shoptest.OffBy(killed), func(t *testing.T) {
				b := shoptest.NewScreenless(t, must(os.MkdirTemp(dir, ""))(t))
				b.Sells()
				b.SwitchOff(killed)
				if err := disk.spoil(); err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { _ = disk.mend() }) // after a failure
				b.Start()
				b.AnswersAnUnsignedOrder(http.StatusServiceUnavailable)
				b.Reads(b.Get("/"), disk.says, `action="/login"`)
				login := "name=ana&password=" + url.QueryEscape(e2etest.NewcomersPassword)
				b.Reads(b.Post("/login", login), disk.says, `href="/backups"`)
				for _, page := range []string{b.Get("/restore"), b.Upload("/restore", "file", b.Backup), b.Post("/restore/act", "do=anew&sure=yes")} {
					if strings.Contains(b.Reads(page, "is not replaced"), `action="/restore`) {
						t.Error("a replacement is offered")
					}
				}
				for _, path := range []string{"/reports/debts", "/reports/debts?format=csv", "/customers", "/till"} {
					b.Reads(b.Get(path), disk.says, "can't be looked up", "Nothing can be sold")
				}
				b.Reads(b.Get("/api/orders/ORD-1"), `"status":503`, `"reason":"disk`)
				b.Reads(b.Get("/backups"), `action="/backups/download"`)
				saved, to := e2etest.FileWith(t, b.Post("/backups/download", "")), filepath.Join(t.TempDir(), "new.db")
				if stdout, stderr, code := e2etest.Run(t, nil, b.Shop.Exe, "restore", saved, "--key-file", e2etest.FileWith(t, b.Key), "--db", to, "--json"); code != 0 || !twoOrders.MatchString(stdout) {
					t.Errorf("the backup is restored with %d: %s%s", code, stdout, stderr)
				}

				if err := disk.mend(); err != nil {
					t.Fatal(err)
				}
				b.Awaits("/readyz", `"ready":true`)
				b.Post("/login", login)
				b.Sells()
				b.SwitchOff(false)
				if kept, _ := filepath.Glob(b.Shop.File + ".before-*"); kept != nil {
					t.Errorf("set aside: %q", kept)
				}
			})
		}
	}
}

// Another program takes the room of the ballast too, so a login can't be written.
func TestADiskFillsUpWhileTheShopRuns(t *testing.T) {
	testrun.Slow(t, "waits in real time")
	t.Parallel()
	dir := smallDisk(t, 64)
	if dir == "" {
		return
	}
	b := shoptest.NewScreenless(t, must(os.MkdirTemp(dir, ""))(t))
	b.SwitchOff(false) // a long -wal has room inside
	b.Start()
	b.Sells()
	if err := fillToTheBrim(dir); err != nil {
		t.Fatal(err)
	}
	login := "name=ana&password=" + url.QueryEscape(e2etest.NewcomersPassword)
	b.Post("/login", login)
	b.Awaits("/login", "disk is full")
	b.Reads(b.Post("/login", login), "is not replaced", `href="/backups"`)
	b.Reads(b.Post("/backups/download", ""), "age-encryption.org")
	if err := os.Remove(fillerIn(dir)); err != nil {
		t.Fatal(err)
	}
	b.Awaits("/readyz", `"ready":true`)
	b.Post("/login", login)
	b.Sells()
	b.SwitchOff(false)
}

func TestASpoiltFileOnAFullDisk(t *testing.T) {
	testrun.Slow(t, "starts a server three times")
	t.Parallel()
	dir := smallDisk(t, 64)
	if dir == "" {
		return
	}
	b := shoptest.NewScreenless(t, must(os.MkdirTemp(dir, ""))(t))
	b.SwitchOff(false)
	if err := errors.Join(shoptest.ZeroPages(b.Shop.File, 0, 1), fillToTheBrim(dir)); err != nil {
		t.Fatal(err)
	}
	b.Start()
	b.Reads(b.Get("/"), "file is damaged")
	b.Upload("/code", "keyfile", []byte(b.Key))
	b.Reads(b.Post("/restore/act", "do=anew&sure=yes&"+shoptest.OwnersLogin), "full or read-only")
	if err := os.Remove(fillerIn(dir)); err != nil {
		t.Fatal(err)
	}
	b.Reads(b.Post("/restore/act", "do=anew&sure=yes&"+shoptest.OwnersLogin), "begins anew")
	b.Sells()
	b.SwitchOff(false)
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

var twoOrders = regexp.MustCompile(`"orders": ?2\b`)
