//go:build unix

package e2e

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// underUmask returns a program that runs the built one under an umask.
func underUmask(t *testing.T, umask string) string {
	t.Helper()
	return programAfter(t, "umask "+umask)
}

// programAfter returns a script that runs a shell command and then the built program.
func programAfter(t *testing.T, command string) string {
	t.Helper()
	script := filepath.Join(t.TempDir(), "comanda")
	text := fmt.Sprintf("#!/bin/sh\n%s\nexec %s \"$@\"\n", command, e2etest.BuiltProgram(t))
	// A child that a parallel test forks now would inherit the open file, and running it would fail with ETXTBSY.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	if err := os.WriteFile(script, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
	return script
}

// sightings are the files and directories that were seen below a directory, each with every mode that it was seen with.
type sightings map[string][]fs.FileMode

// look notes all that lies below dir now. What goes away meanwhile is none of them.
func (s sightings) look(t *testing.T, dir string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if path == dir || errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		info, err := os.Lstat(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		name, _ := filepath.Rel(dir, path)
		if mode := info.Mode(); !slices.Contains(s[name], mode) {
			s[name] = append(s[name], mode)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// judge wants each file to have been for its owner alone, always, and some of each kind to have been seen.
func (s sightings) judge(t *testing.T, kinds ...string) {
	t.Helper()
	for name, modes := range s {
		for _, mode := range modes {
			if want := map[bool]fs.FileMode{false: 0o600, true: 0o700}[mode.IsDir()]; mode.Perm() != want {
				t.Errorf("%s was %v, want %v", name, mode, want)
			}
		}
	}
	for _, kind := range kinds {
		found := false
		for name := range s {
			match, err := filepath.Match(kind, name)
			found = found || (match && err == nil)
		}
		if !found {
			t.Errorf("no %s was seen among %d names", kind, len(s))
		}
	}
}

// during looks again and again while a command runs. A command that does not end by itself is ended once it has said
// enough.
func (s sightings) during(t *testing.T, dir string, cmd *exec.Cmd, enough string) {
	t.Helper()
	said := filepath.Join(t.TempDir(), "said")
	out := must(os.Create(said))(t)
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for tick := time.NewTicker(3 * time.Millisecond); ; {
		s.look(t, dir)
		select {
		case err := <-ended:
			if err != nil {
				t.Errorf("%q: %v\n%s", cmd.Args[1:], err, must(os.ReadFile(said))(t))
			}
			return
		case <-tick.C:
		}
		if enough != "" && strings.Contains(string(must(os.ReadFile(said))(t)), enough) {
			enough = ""
			_ = cmd.Process.Signal(syscall.SIGTERM)
		}
	}
}

// Whatever the umask is, every file that the program makes is for its owner alone from its first moment on, and so is
// every directory: the shop's own, the lab's, copies, and what proofs keep.
func TestEverythingWrittenIsPrivate(t *testing.T) {
	testrun.Slow(t, "a drill")
	t.Parallel()
	for _, umask := range []string{"000", "022", "077"} {
		t.Run(umask, func(t *testing.T) {
			t.Parallel()
			exe := underUmask(t, umask)
			command := func(args ...string) *exec.Cmd { return exec.CommandContext(t.Context(), exe, args...) }

			shop, p := sightings{}, shoptest.OnFile(t, exe)
			server := must(p.Serve(""))(t)
			w := must(p.World("24h"))(t)
			if a := must(p.Client.Order(t.Context(), server.URL, harness.OrderBody("EVT-1", "ORD-1", "CUS-7", "5", harness.Line{SKU: "A", Quantity: 1})))(t); a.Code != 200 {
				t.Fatal(a)
			}
			if a := must(p.Client.Do(t.Context(), "PUT", w.URL+"/faults", `{"faults":["refund:perform-then-500:1"]}`))(t); a.Code != 200 {
				t.Fatal(a)
			}
			if err := p.UntilDrained(t.Context()); err != nil {
				t.Fatal(err)
			}
			shop.look(t, p.Dir)
			if err := p.EndAll(t.Context(), server, w); err != nil {
				t.Error(err)
			}
			shop.during(t, p.Dir, command("drill", "--db", p.File, "--time", "2s"), "")
			shop.judge(t, "test.db", "test.db-wal", "test.db-shm", "test.db.relay-*.lock", "test.db.ballast", "test.db.watermark-*",
				"test-world.db", "test-world.db-wal", ".comanda-drill-*", ".comanda-drill-*/*.db", ".comanda-drill-*/*.db-wal")

			lab, dir := sightings{}, t.TempDir()
			lab.during(t, dir, command("prove", "A", "--dir", dir, "--keep", filepath.Join(dir, "deep", "kept")), "")
			lab.look(t, dir) // what is kept stays, however late it came
			lab.judge(t, "comanda-prove-*", "comanda-prove-*/*", "comanda-prove-*/*/*.db", "deep", "deep/kept", "deep/kept/A.db")

			demo, tmp := sightings{}, t.TempDir()
			cmd := command("demo")
			cmd.Env = append(os.Environ(), "TMPDIR="+tmp)
			demo.during(t, tmp, cmd, "This is a sample shop")
			demo.judge(t, "comanda-demo-*", "comanda-demo-*/*.db", "comanda-demo-*/*.lock")
		})
	}
}
