//go:build integration

package browser

import (
	"path/filepath"
	"testing"
	"time"

	downloads "github.com/chromedp/cdproto/browser"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
)

// The two files that a phone saves, the key and the backup, are all that a restore needs.
func TestBackupOnAPhone(t *testing.T) {
	t.Parallel()
	b := newBrowser(t)
	p, saved := shoptest.OnFile(t, e2etest.BuiltProgram(t)), t.TempDir()
	base := must(p.Serve(""))(t).URL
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
		for deadline := time.Now().Add(harness.Patience); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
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
	if _, stderr, code := e2etest.Run(t, nil, p.Exe, "restore", backup, "--key-file", key, "--db", filepath.Join(saved, "new.db")); code != 0 {
		t.Error(stderr)
	}
}
