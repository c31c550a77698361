package app_test

import (
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/store/lab/testrun"
)

const smallDiskBytes = 48 << 20

// isOnSmallDisk reports whether the test's temporary folders lie on a small disk of their own. Otherwise it runs the test
// again where they do.
func isOnSmallDisk(t *testing.T) bool {
	const within = "COMANDA_TEST_IN_NAMESPACE"
	if os.Getenv(within) != "" {
		return true
	}
	dir := t.TempDir()
	mount := `mount -t tmpfs -o size=48m tmpfs "$0"`
	if err := exec.Command("unshare", "-Urm", "sh", "-c", mount, dir).Run(); err != nil {
		t.Skipf("no filesystem can be mounted here: %v", err)
	}
	cmd := exec.Command("unshare", "-Urm", "sh", "-c", mount+` && exec "$@"`, dir, os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Env = append(os.Environ(), within+"=1", "TMPDIR="+dir, "GOTMPDIR="+dir)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if strings.Contains(string(out), "--- SKIP") {
		t.Skipf("%s", out)
	}
	return false
}

func TestADiskFillsUpDuringARepair(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	if !isOnSmallDisk(t) {
		return
	}
	inBoxes(t, func(newBox func() *box) {
		for _, c := range []struct{ step, says string }{
			{"copying the table", "too little room for a repair"},
			{"comparing the tables", "too little room for a repair"},
			{"checking the repaired file", "disk is full"}, // it is written by then, and is put in place
		} {
			o := newBox().atTheBox()
			o.openShop()
			o.spoil(aCreditIndex)
			remains := readFile(t, o.db)
			filler := o.dir + "/filler"
			fill := sync.OnceFunc(func() { _ = os.WriteFile(filler, make([]byte, smallDiskBytes), 0o600) }) // as much as fits
			o.env.Disk.Progress = func(doing string) {
				if strings.HasPrefix(doing, c.step) {
					fill()
				}
			}
			o.serve()
			page := o.post("/restore/act", "do=repair").has(c.says)
			mayTryAgain := strings.Contains(page.text, `value="repair"`)
			if mayTryAgain && readFile(t, o.db) != remains {
				t.Fatalf("%s: the file has changed", c.step)
			}
			if err := os.Remove(filler); err != nil {
				t.Fatal(err)
			}
			if mayTryAgain {
				o.post("/restore/act", "do=repair").has("nothing was lost")
			}
			time.Sleep(time.Minute)
			o.get("/reports/debts").has("900.00")
			o.keepsRemains(remains)
			o.stop()
		}
	})
}
