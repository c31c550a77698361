package e2e

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/e2e/internal/shoptest"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/repair"
)

// Wherever a repair runs out of room, it says so, and leaves the damaged file and nothing else.
func TestRepairOnAFullDisk(t *testing.T) {
	testrun.Slow(t, "repairs a file seven times")
	t.Parallel()
	disk := smallDisk(t, 16)
	if disk == "" {
		return
	}
	path := filepath.Join(must(os.MkdirTemp(disk, ""))(t), "comanda.db")
	database := must(store.Open(t.Context(), path, db.Options{Readers: 1}))(t)
	if err := errors.Join(database.Close(), shoptest.ZeroIndex(path, "ledger")); err != nil { // so that the repair begins an epoch
		t.Fatal(err)
	}
	damaged := must(os.ReadFile(path))(t)

	leaveFree := func(room int64) {
		if err := fillToTheBrim(disk); err != nil {
			t.Fatal(err)
		}
		filled := must(os.Stat(fillerIn(disk)))(t).Size()
		if err := os.Truncate(fillerIn(disk), filled-room); err != nil {
			t.Fatal(err)
		}
	}
	wantUntouched := func(failure error) {
		t.Helper()
		t.Log(failure)
		if failure == nil || !strings.Contains(failure.Error(), "free some space") {
			t.Fatalf("it ends with %v", failure)
		}
		left := must(os.ReadDir(filepath.Dir(path)))(t)
		if len(left) != 1 || !bytes.Equal(must(os.ReadFile(path))(t), damaged) {
			t.Fatalf("the damaged file has changed, or is not alone: %v", left)
		}
	}
	// As if another program took the room after the repair had asked for it.
	unaware := db.Options{Space: func(string) (db.Space, error) { return db.Space{}, nil }}
	repair := func() (*store.Repaired, error) {
		return store.Repair(t.Context(), repair.Request{File: path}, unaware)
	}

	size := int64(len(damaged))
	enough := 4 * size
	for _, room := range []int64{0, size / 2, size + 16<<10, size + 64<<10} {
		leaveFree(room)
		_, err := repair()
		wantUntouched(err)
	}
	for _, hold := range []bool{true, false} { // a hold writes to the repaired file, and every swap writes its journal
		leaveFree(enough)
		repaired := must(repair())(t)
		leaveFree(0)
		err := repaired.Install(t.Context(), hold, nil)
		repaired.Remove()
		wantUntouched(err)
	}

	leaveFree(enough)
	repaired := must(repair())(t)
	defer repaired.Remove()
	if err := repaired.Install(t.Context(), false, nil); err != nil {
		t.Fatal(err)
	}
}
