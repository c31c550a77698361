package queue_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"comanda/relay/node"
	"comanda/relay/queue"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

var soon = &queue.EffectOptions{RetryBase: time.Millisecond}

func TestCloseDuringACall(t *testing.T) {
	calls := make(chan queue.Ticket[int], 2)
	var hangs atomic.Bool
	hangs.Store(true)
	pay := queue.NewEffect("pay", func(ctx context.Context, t queue.Ticket[int]) error {
		calls <- t
		if hangs.Swap(false) {
			<-ctx.Done()
		}
		return ctx.Err()
	}, soon)
	config := queue.Config{Database: storetest.Path(t), Tasks: []queue.Task{pay}, StopWait: 10 * time.Millisecond}
	q := open(t, config)
	q.Start()
	must(pay.Add(t.Context(), q, nil, queue.Ticket[int]{Key: "1", Payload: 5}))
	first := <-calls
	wantError(t, q.Close(), queue.ErrInterrupted, "StopWait")

	awaitState(t, start(t, config.Database, pay), "1", "done")
	second := <-calls
	if second.Key != first.Key || second.Payload != 5 {
		t.Errorf("the calls differ: %+v, %+v", first, second)
	}
}

func TestKillDuringAStep(t *testing.T) {
	testrun.Slow(t, "a process")
	const childVar = "QUEUE_TEST_DATABASE"
	isChild := os.Getenv(childVar) != ""
	pay := queue.NewEffectWithResult("pay", func(ctx context.Context, t queue.Ticket[int]) (string, error) {
		if isChild {
			fmt.Println(t.Key)
			<-ctx.Done()
		}
		return t.Key + "\n", nil
	}, soon)
	w := &queue.Workflow[int, string]{Name: "w", Steps: []queue.Step{{Name: "pay", Do: pay}}, Output: ".steps.pay"}
	if isChild {
		run := w.Run(start(t, os.Getenv(childVar), w), "1")
		must(run.Start(t.Context(), nil, 5, nil))
		must(run.Await(t.Context()))
		return
	}

	database := storetest.Path(t)
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), childVar+"="+database)
	out := bufio.NewReader(must(child.StdoutPipe()))
	noError(t, child.Start())
	firstKey := must(out.ReadString('\n'))
	noError(t, child.Process.Kill())
	_ = child.Wait() // it reports the kill

	secondKey := must(w.Run(start(t, database, w), "1").Await(t.Context()))
	if secondKey != firstKey {
		t.Errorf("the keys differ: %q, %q", firstKey, secondKey)
	}
}

func TestRestoreRepeatsNoPayment(t *testing.T) {
	testrun.Slow(t, "several starts")
	ctx := t.Context()
	for name, restore := range map[string]func(backup, database string){
		"by the command": func(backup, database string) { command(t, database, "restore", backup) },
		"by a copy":      func(backup, database string) { noError(t, os.WriteFile(database, must(os.ReadFile(backup)), 0o600)) },
	} {
		t.Log(name)
		database, backup := storetest.File(t, "app.db"), filepath.Join(t.TempDir(), "backup.db")
		bank := newBank(t)
		pay := queue.NewHTTPEffect[int]("pay", queue.Endpoint{URL: bank.url, IgnoresKeys: true}, nil)
		w := &queue.Workflow[int, struct{}]{Name: "w", Steps: []queue.Step{{Name: "pay", Do: pay}}}
		call := nothing[int]("call")
		q := open(t, queue.Config{Database: database, Tasks: []queue.Task{w, call}})
		must(call.Add(ctx, q, nil, queue.Ticket[int]{Key: "call"}))
		must(pay.Add(ctx, q, nil, queue.Ticket[int]{Key: "ticket"}))
		must(w.Run(q, "run").Start(ctx, nil, 0, nil))
		command(t, database, "backup", backup)
		q.Start()
		awaitState(t, q, "ticket", "done")
		must(w.Run(q, "run").Await(ctx))
		noError(t, q.Close())

		restore(backup, database)
		q = start(t, database, w, call)
		awaitState(t, q, "call", "review")
		inDoubt := awaitState(t, q, "ticket", "review")
		wantError(t, errOf(w.Run(q, "run").Await(ctx)), queue.ErrNeedsOperator, "comanda runs show")
		command(t, database, "tickets", "resolve", fmt.Sprint(inDoubt.ID), "--happened", "--reason", "asked")
		command(t, database, "restore", "--caught-up")
		must(pay.Add(ctx, q, nil, queue.Ticket[int]{Key: "new"}))
		awaitState(t, q, "new", "done")
		bank.want(t, 3, 3)
	}
}

func TestFailoverRepeatsNoPayment(t *testing.T) {
	pgtest.Long(t)
	ctx := t.Context()
	primary := pgtest.Server(t)
	standby := pgtest.Standby(t, primary, pglab.Async)
	bank := newBank(t)
	pay := queue.NewHTTPEffect[int]("pay", queue.Endpoint{URL: bank.url, IgnoresKeys: true}, nil)
	mail := queue.NewEffect("mail", func(context.Context, queue.Ticket[int]) error { return nil }, &queue.EffectOptions{AtLeastOnce: true})
	q := open(t, queue.Config{Database: primary.URL(standby), Tasks: []queue.Task{pay, mail}})
	must(pay.Add(ctx, q, nil, queue.Ticket[int]{Key: "pay"}))
	testrun.Await(t, "the standby", func() bool {
		n, _ := pglab.Ask(ctx, standby.URL(), `SELECT count(*) FROM outbox`) // it may still lack the table
		return n == "1"
	})
	standby.Link.Close()
	q.Start()
	awaitState(t, q, "pay", "done")
	primary.Kill()
	noError(t, standby.Promote(ctx))

	awaitState(t, q, "pay", "review")
	testrun.Await(t, "a new ticket", func() bool { return errOf(mail.Add(ctx, q, nil, queue.Ticket[int]{Key: "mail"})) == nil })
	awaitState(t, q, "mail", "done")
	bank.want(t, 1, 1)
}

func TestUnusableFileIsRefused(t *testing.T) {
	testrun.Slow(t, "several starts")
	for name, harm := range map[string]func(whole []byte) []byte{
		"gone":           func([]byte) []byte { return nil },
		"emptied":        func([]byte) []byte { return []byte{} },
		"cut":            func(whole []byte) []byte { return whole[:len(whole)/2] },
		"without header": func(whole []byte) []byte { clear(whole[:100]); return whole },
		"blank pages":    func(whole []byte) []byte { clear(whole[8192:]); return whole },
	} {
		t.Run(name, func(t *testing.T) {
			config := queue.Config{Database: storetest.File(t, "app.db"), Tasks: []queue.Task{nothing[int]("pay")}}
			noError(t, open(t, config).Close())
			harmed := harm(must(os.ReadFile(config.Database)))
			noError(t, os.WriteFile(config.Database, harmed, 0o600))
			if harmed == nil {
				noError(t, os.Remove(config.Database))
			}
			wantError(t, errOf(queue.Open(t.Context(), config)), queue.ErrDamaged, "restore")
			left, _ := os.ReadFile(config.Database) // one that was gone must still be
			if string(left) != string(harmed) {
				t.Error("the file was changed")
			}
		})
	}
}

func TestFileOfAnotherMachineMustBeAdopted(t *testing.T) {
	config := queue.Config{Database: storetest.File(t, "app.db"), Tasks: []queue.Task{nothing[int]("pay")}, Machine: "old"}
	noError(t, open(t, config).Close())
	config.Machine = "new"
	for range 2 {
		wantError(t, errOf(queue.Open(t.Context(), config)), queue.ErrOtherMachine, "Config.Adopt")
	}
	config.Adopt = true
	noError(t, open(t, config).Health())
}

func TestCopyInPlaceMustBeConfirmed(t *testing.T) {
	for state, answer := range map[string]queue.Config{"done": {Moved: true}, "review": {Adopt: true, Moved: true}} {
		pay := nothing[int]("pay")
		config := queue.Config{Database: storetest.File(t, "app.db"), Tasks: []queue.Task{pay}}
		q := open(t, config)
		must(pay.Add(t.Context(), q, nil, queue.Ticket[int]{Key: "1"}))
		noError(t, q.Close())
		noError(t, os.WriteFile(config.Database+".copy", must(os.ReadFile(config.Database)), 0o600))
		noError(t, os.Rename(config.Database+".copy", config.Database))
		for range 2 {
			wantError(t, errOf(queue.Open(t.Context(), config)), queue.ErrCopied, "Config.Moved")
		}
		config.Moved, config.Adopt = answer.Moved, answer.Adopt
		noError(t, open(t, config).Close())
		awaitState(t, start(t, config.Database, pay), "1", state)
	}
}

func TestRemovedFileTakesNoTicket(t *testing.T) {
	testrun.OnlyOn(t, "linux", "the removal of an open file")
	pay := nothing[int]("pay")
	database := storetest.File(t, "app.db")
	q := must(queue.Open(t.Context(), queue.Config{Database: database, Tasks: []queue.Task{pay}}))
	defer q.Close()
	tx := must(q.SQLite().Begin())
	defer tx.Rollback()
	noError(t, os.Remove(database))
	wantError(t, errOf(pay.Add(t.Context(), q, tx, queue.Ticket[int]{Key: "1"})), queue.ErrDamaged, "put the files back")
	wantError(t, q.Health(), queue.ErrDamaged, "removed")
}

func TestCloseAwaitsARequestThatCantBeRepeated(t *testing.T) {
	testrun.Slow(t, "outlasts the default StopWait")
	arrived := make(chan struct{})
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		close(arrived)
		time.Sleep(node.DefaultStopWait + time.Second)
		_, _ = io.WriteString(w, `{"id":"1"}`)
	}))
	defer service.Close()
	pay := queue.NewHTTPEffect[int]("pay", queue.Endpoint{URL: service.URL}, nil)
	database := storetest.Path(t)
	q := start(t, database, pay)
	must(pay.Add(t.Context(), q, nil, queue.Ticket[int]{Key: "1", Payload: 5}))
	<-arrived
	if err := q.Close(); err != nil {
		t.Fatal(err)
	}
	awaitState(t, start(t, database, pay), "1", "done")
}
