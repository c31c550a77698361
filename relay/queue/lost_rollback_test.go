package queue_test

import (
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"comanda/handlers/app"
	"comanda/relay/queue"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// loseRollback restores comanda alone to a backup, after the run was refunded. The program is closed afterwards.
func (r *chargedRun) loseRollback(rollBack func()) {
	backup := filepath.Join(r.t.TempDir(), "backup.db")
	command(r.t, r.config.Database, "backup", backup)
	rollBack()
	r.wantBooks(0, 0)
	noError(r.t, r.q.Close())
	command(r.t, r.config.Database, "restore", backup)
}

func (r *chargedRun) startAndCatchUp() {
	r.q.Start()
	testrun.Await(r.t, "the application's table to be read", func() bool { return r.q.CatchUp(r.t.Context(), queue.Act{}) == nil })
}

func (r *chargedRun) reject() {
	r.decide(false)
	r.await("rolled_back", "")
}

func TestRefundedRunStaysCancelledAfterARestore(t *testing.T) {
	pgtest.FileOnly(t, "the command restore")
	for _, continuesFirst := range []bool{false, true} {
		for _, flow := range []*queue.Workflow[string, any]{newWallets().checkout, newWallets().gift} {
			flow.Steps[2].Do = nothing[movement]("parcel.send") // it looks for no row, so Open alone must stop it
			r := newChargedRun(t, flow)
			r.loseRollback(r.reject)
			if continuesFirst {
				r.command("runs continue ID --yes")
			}
			r.open()
			wantText(t, rows(t, r.config.Database, `SELECT state, cancelled_by FROM runs WHERE parent_id IS NULL`), "[[rolling_back restore]]")
			r.startAndCatchUp()
			if !continuesFirst {
				r.await("rolling_back", "restored")
				r.command("runs continue --restored --yes")
			}
			r.await("cancelled", "")
			r.wantBooks(0, 0)
			wantText(t, r.command("runs show ID"), "had begun its rollback")
		}
	}
}

func TestPivotInDoubtIsNotCalledAfterALostRollback(t *testing.T) {
	pgtest.FileOnly(t, "the command restore")
	r := newChargedRun(t, newWallets().checkout)
	r.command("targets pause stock.take")
	r.decide(true)
	awaitState(t, r.q, "comanda.step:1:take:0", "pending")
	r.loseRollback(func() {
		r.command("runs cancel ID")
		r.await("cancelled", "")
	})
	r.command("targets resume stock.take")
	r.command("runs continue ID --yes")
	r.open()
	r.startAndCatchUp()
	r.await("cancelled", "")
	r.wantBooks(0, 0)
}

// A failover of comanda's PostgreSQL loses a rollback without a new Open.
func TestStepAfterAnUnknownRefundCancelsItsRun(t *testing.T) {
	r := newChargedRun(t, newWallets().checkout)
	must(r.config.AppDB.Exec(`INSERT INTO comanda_tx_results VALUES ('comanda.step:1:charge:1:undo', 'digest', 0, 0, '0', NULL)`))
	r.command("targets pause wallet.refund")
	r.decide(true)
	r.await("rolling_back", "")
	r.wantBooks(-300, 0)
}

func TestRerunIsNotTakenForALostRollback(t *testing.T) {
	r := newChargedRun(t, newWallets().checkout)
	r.reject()
	var preview strings.Builder
	env := app.Env{Stdout: io.Discard, Stderr: &preview, Environ: []string{"COMANDA_DB=" + r.config.Database}}
	app.Main(t.Context(), []string{"runs", "rerun", r.id}, env)
	r.command("runs rerun ID " + regexp.MustCompile(`--previewed \S+`).FindString(preview.String()))
	testrun.Await(t, "the rerun's charge", func() bool { return booksOf(r.config.AppDB, "1").cents == -300 })
	r.restart()
	wantText(t, rows(t, r.config.Database, `SELECT state, order_cancelled FROM runs ORDER BY id`), "[running 0]")
}
