//go:build unix

package queue_test

import (
	"bufio"
	"context"
	"database/sql"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"comanda/relay/queue"
	"comanda/store/lab/pgtest"
)

func TestProcessThatIsFrozenInsideItsTransaction(t *testing.T) {
	pgtest.Long(t)
	const databaseVar, ownVar = "QUEUE_TEST_DATABASE", "QUEUE_TEST_OWN"
	database, own := os.Getenv(databaseVar), os.Getenv(ownVar)
	isChild := database != ""
	if !isChild {
		database, own = pgtest.URL(t), pgtest.URL(t)
	}
	w := newWriterOn(openOwn(t, own), func(context.Context, *sql.Tx, int) error {
		fmt.Println("inside")
		return errOf(fmt.Scanln())
	})
	flow := oneStep(w.Effect)
	config := queue.Config{Database: database, AppDB: w.db, Tasks: []queue.Task{flow}, Lease: 4 * time.Second}
	if isChild {
		config.OnAttempt = func(a queue.Attempt) { fmt.Println(a.Outcome) }
		open(t, config).Start()
		time.Sleep(time.Minute) // until it is killed
		return
	}

	must(w.db.Exec(sqlOwnTable))
	q := open(t, config)
	run := flow.Run(q, "1")
	must(run.Start(t.Context(), nil, 0, nil))
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), databaseVar+"="+database, ownVar+"="+own, pgtest.Var+"="+own)
	in, out := must(child.StdinPipe()), bufio.NewReader(must(child.StdoutPipe()))
	noError(t, child.Start())
	t.Cleanup(func() { _ = child.Wait() }) // it reports the kill
	wantText(t, must(out.ReadString('\n')), "inside")
	noError(t, child.Process.Signal(syscall.SIGSTOP))

	must(run.Cancel(t.Context(), nil))
	q.Start()
	awaitRun(t, run, "cancelled")
	noError(t, child.Process.Signal(syscall.SIGCONT))
	must(fmt.Fprintln(in))
	wantText(t, must(out.ReadString('\n')), "failed")
	w.want(t, 0, 0)
}
