package store

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// withLostSales returns an open file with n open differences, and a request to restore its backup from before them.
func withLostSales(t *testing.T, n int) (*DB, backup.RestoreRequest) {
	t.Helper()
	pgtest.FileOnly(t, "backups")
	db := openNew(t)
	request := backup.RestoreRequest{From: backupOf(t, db).File, To: db.Path()}
	sales := make([]outbox.Difference, n)
	for i := range sales {
		sales[i] = outbox.Difference{Kind: outbox.OfSale, Subject: fmt.Sprint("A-", i), Known: []byte(`{}`)}
	}
	noError(t, db.Update(t.Context(), func(tx *outbox.Tx) error { return outbox.AddDifferences(tx, sales) }))
	return db, request
}

func wantLostSales(t *testing.T, c backup.Compared, n int) {
	t.Helper()
	isWhole := c.NoFile == "" && len(c.NotCompared) == 0
	if !isWhole || !maps.Equal(c.Differences, outbox.DifferenceCounts{outbox.OfSale: int64(n)}) {
		t.Errorf("want %d lost sales: %+v", n, c)
	}
}

func TestComparisonCountsAlikeBeforeAndAtEachRestore(t *testing.T) {
	testrun.Slow(t, "restores three times")
	n := testrun.Size(3, 100_000)
	database, request := withLostSales(t, n)
	before, err := CompareBackup(t.Context(), request, db.Options{})
	noError(t, err)
	wantLostSales(t, before, n)
	if left := database.Backups.Scratches(); len(left) > 0 {
		t.Errorf("the comparison has left %v", left)
	}
	noError(t, database.Close())
	for range 2 {
		r, err := Restore(t.Context(), request, db.Options{})
		noError(t, err)
		wantLostSales(t, r.Compared, n)
	}
}

func TestOlderFileIsComparedThroughAnUpgradedCopy(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Slow(t, "upgrades two files")
	older := olderFile(t, len(filetest.Steps(t))-1)
	to := bareCopy(t, older, `SELECT 1`)
	was, err := os.ReadFile(to)
	noError(t, err)
	r, err := Restore(t.Context(), backup.RestoreRequest{From: older, To: to}, db.Options{})
	noError(t, err)
	if r.NoFile != "" || len(r.NotCompared)+len(r.Differences) > 0 {
		t.Errorf("want all compared and alike: %+v", r.Compared)
	}
	kept, err := os.ReadFile(r.Replaced)
	noError(t, err)
	if string(kept) != string(was) {
		t.Error("the replaced file has changed")
	}
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(to), ".comanda-partial-*")); len(left) > 0 {
		t.Errorf("the restore has left %v", left)
	}
}

func TestRestoreSaysWhyNothingWasCompared(t *testing.T) {
	testrun.Slow(t, "restores several times")
	database, request := withLostSales(t, 1)
	noError(t, database.Close())
	whole, err := os.ReadFile(request.To)
	noError(t, err)
	spoilt := filetest.NewPath(t)
	noError(t, os.WriteFile(spoilt, append(whole[:100:100], make([]byte, len(whole)-100)...), 0o600))
	for want, to := range map[backup.NoFile]string{
		backup.FileGone:       filetest.NewPath(t),
		backup.FileOfOther:    bareCopy(t, request.To, `UPDATE schema_steps SET applied_at = 1`),
		backup.FileUnreadable: spoilt,
	} {
		request.To = to
		before, err := CompareBackup(t.Context(), request, db.Options{})
		noError(t, err)
		r, err := Restore(t.Context(), request, db.Options{})
		noError(t, err)
		if before.NoFile != want || r.NoFile != want || len(r.Differences) > 0 {
			t.Errorf("want %s: %+v before, and then %+v", want, before, r.Compared)
		}
	}
}

func TestDamagedFileIsComparedAsFarAsItReads(t *testing.T) {
	testrun.Slow(t, "restores")
	const n = 2000
	database, request := withLostSales(t, n)
	noError(t, database.Close())
	var page, size int64
	c := filetest.Client(t, request.To)
	noError(t, c.QueryRow(`SELECT pageno, pgsize FROM dbstat WHERE name = 'comanda_differences' ORDER BY path DESC LIMIT 1`).Scan(&page, &size))
	noError(t, c.Close())
	file, err := os.ReadFile(request.To)
	noError(t, err)
	clear(file[(page-1)*size : page*size])
	noError(t, os.WriteFile(request.To, file, 0o600))

	r, err := Restore(t.Context(), request, db.Options{})
	noError(t, err)
	if found := r.Differences[outbox.OfSale]; found == 0 || found >= n {
		t.Errorf("%d of %d differences are found, want those before the damaged page", found, n)
	}
	if !strings.Contains(strings.Join(r.NotCompared, ";"), "earlier differences") {
		t.Errorf("the damage is not told: %+v", r.Compared)
	}
	again, err := Restore(t.Context(), request, db.Options{})
	noError(t, err)
	if again.Differences[outbox.OfUnread] != 1 {
		t.Errorf("a second restore has forgotten the damage: %+v", again.Compared)
	}
}

// The files are read at the end of the comparison, which is what a kill at that moment would leave.
func TestComparisonChangesNothingInPlace(t *testing.T) {
	testrun.Slow(t, "restores twice")
	database, request := withLostSales(t, 3)
	noError(t, database.Close())
	was, err := os.ReadFile(request.To)
	noError(t, err)
	left := filetest.Dir(t)
	above := aboveBackup()
	compare := above.KeepDifferences
	above.KeepDifferences = func(ctx context.Context, tx *outbox.Tx, replaced string) (backup.Compared, error) {
		c, err := compare(ctx, tx, replaced)
		noError(t, os.CopyFS(left, os.DirFS(filepath.Dir(request.To))))
		return c, err
	}
	_, err = backup.Restore(t.Context(), request, db.Options{}, above)
	noError(t, err)

	request.To = filepath.Join(left, filepath.Base(request.To))
	is, err := os.ReadFile(request.To)
	noError(t, err)
	if string(is) != string(was) {
		t.Error("the file has changed")
	}
	r, err := Restore(t.Context(), request, db.Options{})
	noError(t, err)
	wantLostSales(t, r.Compared, 3)
	if abandoned, _ := filepath.Glob(filepath.Join(left, ".comanda-partial-*")); len(abandoned) > 0 {
		t.Errorf("the next restore has left %v", abandoned)
	}
}

func TestLostTicketIsListedUntilItIsAddedAgain(t *testing.T) {
	testrun.Slow(t, "restores twice")
	database, request := withLostSales(t, 0)
	add := func(db *DB) {
		noError(t, db.Update(t.Context(), func(tx *outbox.Tx) error {
			_, _, err := shop.Operator(tx).AddTicket(outbox.NewTicket{EffectType: "mail", AggregateID: "7", Key: "mail:7", Payload: `{}`}, "ana")
			return err
		}))
	}
	open := func(db *DB) (all []outbox.Difference) {
		noError(t, db.View(t.Context(), func(tx *outbox.Tx) (err error) { all, err = tx.Differences(0, 10); return err }))
		return all
	}
	add(database)
	var numbers []int64
	for range 2 {
		noError(t, database.Close())
		_, err := Restore(t.Context(), request, db.Options{})
		noError(t, err)
		database, err = Open(t.Context(), request.To, db.Options{})
		noError(t, err)
		found := open(database)
		if len(found) != 1 || found[0].Kind != outbox.OfUnfinished || found[0].Subject != "mail:7" {
			t.Fatalf("the differences are %+v, want the lost ticket", found)
		}
		numbers = append(numbers, found[0].ID)
	}
	defer database.Close()
	if numbers[1] <= numbers[0] {
		t.Errorf("the numbers are %v, want a higher one after the second restore", numbers)
	}
	add(database)
	if found := open(database); len(found) > 0 {
		t.Errorf("the ticket is here again, and is still listed: %+v", found)
	}
}
