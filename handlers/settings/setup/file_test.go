package setup

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"comanda/store/lab/testrun"
)

// A first file that was made in place could stay empty after a kill, and would then never be written again.
func TestFirstFileComesWholeOrNotAtAll(t *testing.T) {
	dir := t.TempDir()
	path, left := filepath.Join(dir, "comanda.toml"), filepath.Join(dir, ".comanda.toml.next")
	e, d := New(Options{Path: path, Creates: true}), &draft{before: newFile, after: newFile + "zone = 'UTC'\n"}

	ended, end := context.WithCancel(t.Context())
	end()
	if err := e.write(ended, d); err == nil {
		t.Fatal("an ended write went on")
	}
	if _, err := os.Lstat(path); err == nil {
		t.Fatal("the file is there before its text")
	}

	if err := os.WriteFile(left, []byte("mana"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := e.write(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(path); string(text) != d.after {
		t.Errorf("%q, %v", text, err)
	}
	if _, err := os.Lstat(left); err == nil {
		t.Error("the draft of a killed process stays")
	}
}

func TestEditorLeavesAFileThatOthersMayWrite(t *testing.T) {
	testrun.OnlyOn(t, "unix", "chmod")
	e := &Editor{opt: Options{Path: filepath.Join(t.TempDir(), "comanda.toml")}}
	if err := errors.Join(os.WriteFile(e.opt.Path, []byte(newFile), 0o600), os.Chmod(e.opt.Path, 0o666)); err != nil {
		t.Fatal(err)
	}
	if f, _, _ := e.read(); f.State != Unreadable {
		t.Errorf("the file is %s", f.State)
	}
}
