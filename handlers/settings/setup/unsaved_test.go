package setup

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// checking is a NextStart whose Check runs a function, and refuses.
type checking struct {
	NextStart
	do func()
}

func (c checking) Check(context.Context, []byte) ([]string, error) {
	c.do()
	return nil, errors.New("refused")
}

func TestAKillLeavesNoUnusedSecret(t *testing.T) {
	dir, killed := t.TempDir(), t.TempDir()
	for _, name := range []string{"comanda.toml", "mine.token"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(newFile+"token-file = 'named.token'\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	start := func(dir string) (names []string) {
		New(Options{Path: filepath.Join(dir, "comanda.toml")}).RemoveUnsaved()
		entries, _ := os.ReadDir(dir)
		for _, e := range entries {
			names = append(names, e.Name())
		}
		return names
	}
	e := New(Options{Path: filepath.Join(dir, "comanda.toml"), Next: checking{do: func() {
		if names := start(dir); !slices.Contains(names, "new.token") {
			t.Errorf("another server's start leaves %q", names)
		}
		if err := os.CopyFS(killed, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
	}}})
	_, _ = e.save(t.Context(), &draft{files: []SecretFile{{Path: filepath.Join(dir, "new.token")}, {Path: filepath.Join(dir, "named.token")}}})
	if names := start(killed); !slices.Equal(names, []string{"comanda.toml", "mine.token", "named.token"}) {
		t.Errorf("after a kill and a start there are %q", names)
	}
}
