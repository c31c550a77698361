package recovery

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestABackupThatWasInUseExpiresAfterwards(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		d := &Desk{file: filepath.Join(dir, "shop.db")}
		defer d.Close()
		turn, _ := d.Begin()
		if err := turn.Upload("monday.db", 6, strings.NewReader("orders")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * keepFor)
		if d.Chosen() == nil {
			t.Fatal("it was removed during its visitor's turn")
		}
		turn.End()
		time.Sleep(keepFor)
		if left, _ := os.ReadDir(dir); len(left) > 0 {
			t.Errorf("left on the disk: %v", left)
		}
	})
}
