package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	downloads "github.com/chromedp/cdproto/browser"

	"comanda/store/testrun"
)

// A file of 1 GiB is backed up and restored in less than 128 MB. The usual file has 256 MiB, which is still twice the cap.
func TestWholeBackupUnderACap(t *testing.T) {
	testrun.Long(t, "writes gigabytes")
	mib := testrun.FullSize[int64](256, 1024)
	p := onFile(t, builtProgram(t))
	if err := p.makeFile(t.Context()); err != nil {
		t.Fatal(err)
	}
	o := must(openOutside(p.file))(t)
	for range mib / 64 {
		must(o.exec(t.Context(), `INSERT INTO operator_log (at, who, action, detail)
			WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 256) SELECT 1, 'test', 'fill', CAST(zeroblob(262144) AS TEXT) FROM n`))(t)
	}
	if err := o.close(); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	backup, key, restored := filepath.Join(dir, "shop.tar.age"), filepath.Join(dir, "key"), filepath.Join(dir, "new.db")
	for _, args := range [][]string{{"backup", "--whole", backup, "--new-key", key, "--db", p.file}, {"restore", backup, "--key-file", key, "--db", restored}} {
		var said strings.Builder
		cmd := exec.CommandContext(t.Context(), p.exe, args...)
		cmd.Stderr = &said
		kB, err := runForPeak(cmd)
		t.Logf("%s: %d MiB", args[0], kB>>10)
		if err != nil || kB<<10 > 128e6 {
			t.Fatalf("%v: %s", err, &said)
		}
	}
	if size := must(os.Stat(restored))(t).Size(); size < mib<<20 {
		t.Errorf("the restored file has %d bytes", size)
	}
}

// The two files that a phone saves, the key and the backup, are all that a restore needs.
func TestBackupOnAPhone(t *testing.T) {
	b := newBrowser(t)
	p, saved := onFile(t, builtProgram(t)), t.TempDir()
	base := must(p.serve(""))(t).url
	b.lookLike(t, screen{"phone", 390, 844, "light", "es"})
	b.must(t, downloads.SetDownloadBehavior(downloads.SetDownloadBehaviorBehaviorAllow).WithDownloadPath(saved))
	press := func(selector, then string) {
		t.Helper()
		b.click(t, selector)
		b.until(t, then, `document.readyState == "complete" && !!document.querySelector('`+then+`')`)
		b.until(t, "a page that fits", `document.documentElement.scrollWidth <= innerWidth`)
		if faults := b.violations(t); len(faults) > 0 {
			t.Errorf("after %s: %q", selector, faults)
		}
	}
	save := func(selector, pattern string) string {
		t.Helper()
		b.click(t, selector)
		for deadline := time.Now().Add(patience); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
			if found, _ := filepath.Glob(filepath.Join(saved, pattern)); found != nil {
				return found[0]
			}
		}
		t.Fatalf("the browser has saved no %s", pattern)
		return ""
	}
	b.open(t, base+"/backups")
	press(`[action="/backups/key"] button`, `#print-key:not([hidden])`)
	key := save(`a[download]`, "comanda-key-*.txt")
	press(`button[name="public"]`, `[action="/backups/download"]`)
	backup := save(`[action="/backups/download"] button`, "*.tar.age")
	b.stayedHome(t, base)
	if _, stderr, code := run(t, nil, p.exe, "restore", backup, "--key-file", key, "--db", filepath.Join(saved, "new.db")); code != 0 {
		t.Error(stderr)
	}
}
