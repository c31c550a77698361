//go:build integration

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOverlayIsWholeOrRefused(t *testing.T) {
	src := t.TempDir()
	lay := func(without int) {
		texts := map[string]string{}
		for i, e := range edits {
			texts[e.file] += "\n"
			if i != without {
				texts[e.file] += e.old
			}
		}
		for name, text := range texts {
			path := filepath.Join(src, name)
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	lay(-1)
	files, err := edited(src)
	for _, e := range edits {
		if !strings.Contains(files[e.file], e.new) {
			t.Errorf("%s lacks %q: %v", e.file, e.new, err)
		}
	}
	for i, e := range edits {
		lay(i)
		dir := t.TempDir()
		err := write(src, dir)
		if left, _ := os.ReadDir(dir); err == nil || !strings.Contains(err.Error(), e.file) || len(left) > 0 {
			t.Errorf("a Go without %q: %d files and %v", e.old, len(left), err)
		}
	}
}
