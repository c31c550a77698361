package recovery

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"comanda/store/backup"
)

func TestACopyOfAnOldBackupIsNotTheNewest(t *testing.T) {
	dir := t.TempDir()
	const newer, older = "comanda-centro_20260302T100000Z.tar.age", "comanda-centro_20260301T100000Z.tar.age"
	for i, name := range []string{newer, older} {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, time.Time{}, time.Date(2026, 4, 1+i, 0, 0, 0, 0, time.UTC)); err != nil {
			t.Fatal(err)
		}
	}
	if first := backupsIn(filepath.Join(dir, "shop.db"), dir)[0]; first.Name() != newer {
		t.Errorf("the list begins with %s", first.Name())
	}
}

func TestAFileIsComparedWithItsOwnBackup(t *testing.T) {
	all := []Found{
		{Path: "of the interim shop", Shop: "centro", Interim: true},
		{Path: "of another shop", Shop: "norte"},
		{Path: "cut", Shop: "centro", Flaw: CutShort},
		{Path: "own", Shop: "centro"},
	}
	if got := NewestOf(backup.ShopFile{Shop: "centro"}, all); got == nil || got.Path != "own" {
		t.Errorf("it is compared with %+v", got)
	}
}
