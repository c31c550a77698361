//go:build unix

package app_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/db"
	"comanda/store/lab/testrun"
)

// Each step of a restore asks the disk for room or reports its progress, and there a process is killed.
func TestKillAtEachStepOfARestore(t *testing.T) {
	if dir := os.Getenv("RESTORE_IN"); dir != "" {
		synctest.Test(t, func(t *testing.T) { restoreUntilKilled(boxIn(t, dir)) })
		return
	}
	testrun.Long(t, "starts a process for each step")
	var saved backups
	var trial string
	inBoxes(t, func(newBox func() *box) {
		b := newBox()
		b.env.Machine = "the same"
		b.serve()
		b.order(here, "TRIAL")
		b.stop()
		b.exec(`UPDATE home SET inode = 0, born_at = 0`) // so each copy passes for the original
		saved, trial = newBox().trade(), readFile(b.T, b.db)
	})
	ends := map[string]int{}
	for step, killed := 1, true; killed; step++ {
		dir := t.TempDir()
		for name, text := range map[string]string{"shop.db": trial, "shop.toml": "managed = true\n", "upload": saved.whole, "key": saved.key} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=1m")
		child.Env = append(os.Environ(), "RESTORE_IN="+dir, fmt.Sprint("KILL_AT=", step), "TMPDIR="+t.TempDir())
		out, err := child.CombinedOutput()
		if killed = child.ProcessState.Sys().(syscall.WaitStatus).Signaled(); err != nil && !killed {
			t.Fatalf("step %d: %v\n%s", step, err, out)
		}
		synctest.Test(t, func(t *testing.T) { ends[afterKill(boxIn(t, dir))]++ })
	}
	t.Log(ends)
	if ends["old"] == 0 || ends["held"] == 0 || ends["restored"] != 1 {
		t.Errorf("the kills ended in %v", ends)
	}
}

func restoreUntilKilled(b *box) {
	var left atomic.Int64
	step := func() {
		if left.Add(-1) == 0 {
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			select {}
		}
	}
	b.env.Disk.Progress = func(string) { step() }
	b.env.Disk.Space = func(string) (db.Space, error) {
		if stack := string(debug.Stack()); strings.Contains(stack, "/recovery/") { // not the watchdog's measuring
			step()
		}
		return db.Space{}, nil
	}
	b.env.Machine = "the same"
	b.serve()
	at, _ := strconv.ParseInt(os.Getenv("KILL_AT"), 10, 64)
	left.Store(at)
	o := b.atTheBox()
	o.act(o.upload(readFile(b.T, b.dir+"/upload"), readFile(b.T, b.dir+"/key")), "restore").has("The shop is back")
}

// afterKill starts the box again, and tells its state. Database and settings must belong together.
func afterKill(b *box) string {
	b.env.Machine = "the same"
	b.serve()
	time.Sleep(time.Minute)
	b.isTidy()
	orders, hasGateway := b.page("/orders"), strings.Contains(b.settingsFile(), "[refund]")
	switch {
	case strings.Contains(orders.text, "TRIAL") && !hasGateway:
		b.offer("/webhooks/orders", "NEXT").has("200")
		return "old"
	case !strings.Contains(orders.text, "ORD-1") || !hasGateway:
		b.Errorf("with the settings %q: %s", b.settingsFile(), orders.read())
	case strings.Contains(orders.text, "until you confirm") && b.dials.Load() == 0:
		return "held"
	}
	return "restored"
}
