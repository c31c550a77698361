package whole

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"comanda/handlers/settings/config"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/platform"
)

func put(ctx context.Context, path string, text []byte, opt db.Options) error {
	return backup.WriteFile(ctx, path, 0, opt, func(w io.Writer) error { _, err := w.Write(text); return err })
}

// putDated is put for a text from an earlier time.
func putDated(ctx context.Context, path string, text []byte, at time.Time, opt db.Options) error {
	if err := put(ctx, path, text, opt); err != nil {
		return err
	}
	_ = os.Chtimes(path, time.Time{}, at) // without its date it counts as changed since, and is kept
	return nil
}

// copyText keeps the file's date.
func copyText(ctx context.Context, from, to string, opt db.Options) error {
	text, _, err := config.ReadText(from)
	if err != nil {
		return err
	}
	st, err := os.Stat(from)
	if err != nil {
		return err
	}
	return putDated(ctx, to, text, st.ModTime(), opt)
}

func sameText(a, b string) bool {
	x, _, errA := config.ReadText(a)
	y, _, errB := config.ReadText(b)
	return errA == nil && errB == nil && string(x) == string(y)
}

func writable(dir string, opt db.Options) bool {
	s, err := backup.NewScratch(dir, 0, opt)
	if err == nil {
		s.Remove()
	}
	return err == nil
}

func freeName(prefix string) string {
	for n := 1; ; n++ {
		if name := fmt.Sprint(prefix, n); !exists(name) {
			return name
		}
	}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// realPath is absolute and without links. Its last name need not exist.
func realPath(path string) string {
	path, _ = filepath.Abs(path) // without a working directory nothing else works either
	if real, err := platform.StoredPath(path); err == nil {
		return real
	}
	if dir, err := platform.StoredPath(filepath.Dir(path)); err == nil {
		return filepath.Join(dir, filepath.Base(path))
	}
	return path
}
