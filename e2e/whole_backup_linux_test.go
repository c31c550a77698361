package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// A file of 1 GiB is backed up and restored in less than 128 MB. The usual file has 256 MiB, which is still twice the cap.
func TestWholeBackupUnderACap(t *testing.T) {
	testrun.Long(t, "writes gigabytes")
	t.Parallel()
	mib := testrun.FullSize[int64](256, 1024)
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	if err := p.MakeFile(t.Context()); err != nil {
		t.Fatal(err)
	}
	o := must(harness.OpenOutside(p.File))(t)
	for range mib / 64 {
		must(o.Exec(t.Context(), `INSERT INTO operator_log (at, who, action, detail)
			WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 256) SELECT 1, 'test', 'fill', CAST(zeroblob(262144) AS TEXT) FROM n`))(t)
	}
	if err := o.Close(); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	backup, key, restored := filepath.Join(dir, "shop.tar.age"), filepath.Join(dir, "key"), filepath.Join(dir, "new.db")
	for _, args := range [][]string{{"backup", "--whole", backup, "--new-key", key, "--db", p.File}, {"restore", backup, "--key-file", key, "--db", restored}} {
		var said strings.Builder
		cmd := exec.CommandContext(t.Context(), p.Exe, args...)
		cmd.Stderr = &said
		kB, err := e2etest.RunForPeak(cmd)
		t.Logf("%s: %d MiB", args[0], kB>>10)
		if err != nil || kB<<10 > 128e6 {
			t.Fatalf("%v: %s", err, &said)
		}
	}
	if size := must(os.Stat(restored))(t).Size(); size < mib<<20 {
		t.Errorf("the restored file has %d bytes", size)
	}
}
