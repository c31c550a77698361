//go:build integration

package released

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/lab/testrun"
)

// bookOf is a digest of the rows of the book, with their numbers.
func bookOf(t *testing.T, file string) string {
	t.Helper()
	o := must(harness.OpenOutside(file))(t)
	defer o.Close()
	var digest strings.Builder
	for _, query := range []string{`* FROM returns ORDER BY 1, 2`, `* FROM movements ORDER BY 1`, `* FROM remarks ORDER BY 1`, `* FROM names ORDER BY 1`,
		`order_id, ids FROM questions ORDER BY 1`, `* FROM book_cursor`} {
		rows := must(o.Query(t.Context(), `SELECT `+query))(t)
		fmt.Fprintf(&digest, "%s: %d rows, %.8x\n", query, len(rows), sha256.Sum256([]byte(harness.RowsText(rows))))
	}
	return digest.String()
}

// Two processes upgrade one file, and both are killed again and again, once its cursor has moved. The book ends up as without a kill,
// and until then no command reads it.
func TestReleasedUpgradeSurvivesKills(t *testing.T) {
	testrun.Long(t, "kills many upgrades of a large file")
	calm := e2etest.LargeOldShop(t, testrun.FullSize(40_000, 1_000_000))
	file := filepath.Join(t.TempDir(), "killed.db")
	if err := os.WriteFile(file, must(os.ReadFile(calm))(t), 0o600); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	must(e2etest.UpgradeOf(t, calm).Output())(t)
	life := time.Since(began) / 30 // of each process, so that a larger file gets no more kills

	kills := 0
	for at := ""; ; kills++ {
		both := []*exec.Cmd{e2etest.UpgradeOf(t, file), e2etest.UpgradeOf(t, file)}
		for _, cmd := range both {
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
		}
		nextCursor(t, file, at)
		time.Sleep(life + time.Duration(kills%4)*50*time.Millisecond) // to strike at different places of a batch
		for _, cmd := range both {
			_ = cmd.Process.Kill() // it may have finished
			if err := cmd.Wait(); cmd.ProcessState.ExitCode() > 0 {
				t.Fatalf("an upgrade ended with %v: %s", err, cmd.Stderr)
			}
		}
		if at = nextCursor(t, file, ""); at == harness.NoRow {
			break
		}
		_, errs, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "receipt", "refused", "--db", file)
		stepsLeft := kills == 0 && strings.Contains(errs, "made by an older comanda") // the cursor comes with the book's step, and others follow it
		if code == 0 || (!stepsLeft && !strings.Contains(errs, "is not finished")) {
			t.Fatalf("a command on the half-filled book exits with %d: %s", code, errs)
		}
	}
	t.Logf("%d kills", kills)
	if kills < 2 {
		t.Errorf("only %d kills came in time", kills)
	}
	if want, got := bookOf(t, calm), bookOf(t, file); got != want {
		t.Errorf("after the kills the book is\n%swithout them\n%s", got, want)
	}
}

// nextCursor waits until the cursor of a file's upgrade is another than before.
func nextCursor(t *testing.T, file, before string) string {
	t.Helper()
	o := must(harness.OpenOutside(file))(t)
	defer o.Close()
	var at string
	testrun.Wait{Within: harness.Patience, Every: 10 * time.Millisecond}.Await(t, "the upgrade to go on from "+before, func() bool {
		var err error
		at, err = o.Answer(t.Context(), `SELECT pass, last FROM book_cursor`)
		return err == nil && at != before
	})
	return at
}
