//go:build integration

package released

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/lab/testrun"
)

// A released file has recorded its inode, and no birth time.
func TestUpgradeAsksNothing(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	s, _ := unpackOldShop(t)
	e2etest.UnpackInPlace(t, "testdata/dbf2de4e/shop.db.gz", s.File)
	inode := must(os.Stat(s.File))(t).Sys().(*syscall.Stat_t).Ino
	o := must(harness.OpenOutside(s.File))(t)
	must(o.Exec(t.Context(), fmt.Sprint(`UPDATE home SET inode = `, inode)))(t)
	must(0, o.Close())(t)

	s.run("upgrade")
	if said := s.run("restore", "--moved", "--machine", oldMachine); !strings.Contains(said, "no move to confirm") {
		t.Errorf("the upgraded file passes for a copy: %s", said)
	}
	s.wantRows(`SELECT inode FROM home`, fmt.Sprint(inode))
}
