//go:build comanda_release && unix

package e2e

import (
	"context"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/relay/upkeep"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/testrun"
)

// replicated is a shop with the real Litestream beside it, set up as the manual says.
type replicated struct {
	*prove.Storm
	t          *testing.T
	config     string
	litestream *exec.Cmd
}

// Under load, with both programs killed, the file loses nothing. The replica restores to a sound shop that has every
// order up to a moment before the last kill.
func TestLitestream(t *testing.T) {
	ctx, p := t.Context(), shoptest.OnFile(t, e2etest.BuiltProgram(t))
	r := &replicated{Storm: prove.NewStorm(p, ""), t: t, config: filepath.Join(p.Dir, "litestream.yml")}
	paths := strings.NewReplacer("/var/lib/comanda/comanda.db", p.File, "/mnt/replica", p.Dir)
	e2etest.WriteText(t, r.config, paths.Replace(e2etest.LastBlock(e2etest.ReadText(t, "../handlers/manual/backup.md"), "yaml")))
	r.ok(r.Start(""))
	r.ok(r.Open(ctx))
	r.replicate()
	stop := r.load()
	r.more(300)
	r.ok(r.Restart(ctx, "")) // rewrites the -wal under Litestream's read
	r.more(300)
	r.killLitestream()
	r.more(300)
	r.replicate()
	r.awaitReplica(r.more(300))
	r.fallBehind()
	r.comanda("prune", "--db", p.File)
	safe := r.more(300)
	r.awaitReplica(safe)
	r.Note(func() {
		if len(r.Wrong) > 0 {
			t.Errorf("wrong answers: %q", r.Wrong)
		}
	})
	r.Server.Load().Kill()
	r.killLitestream()
	stop()

	fresh := shoptest.OnFile(t, p.Exe)
	file := must(r.fetch())(t)
	t.Log(r.comanda("restore", file, "--db", fresh.File))
	r.judge("the restored file", fresh, safe)
	r.replicate()
	r.judge("the file", p, r.more(0))
}

// fallBehind stops Litestream within its read until the -wal is long. Once it goes on, the -wal must count as short
// again, and the nightly care must find nothing wrong.
func (r *replicated) fallBehind() {
	const long = 20 << 20
	ctx := r.t.Context()
	db := must(store.Open(ctx, r.Proof.File, db.Options{MustExist: true}))(r.t)
	defer db.Close()
	r.until("a long -wal", func() bool {
		r.ok(r.litestream.Process.Signal(syscall.SIGSTOP))
		defer func() { r.ok(r.litestream.Process.Signal(syscall.SIGCONT)) }()
		for before := -1; !db.WALReaches(long) && before < r.count(); { // no new order: it was stopped with the write lock
			before = r.count()
			time.Sleep(time.Second)
		}
		return db.WALReaches(long)
	})
	r.until("a restart of the -wal", func() bool { return !db.WALReaches(16 << 20) })
	r.t.Log("nightly checkpoint:", must(upkeep.FileTasks(db)[0].Do(ctx))(r.t))
}

func (r *replicated) judge(name string, p *prove.Proof, acknowledged map[string][]string) {
	ctx := r.t.Context()
	server := must(p.Serve(""))(r.t)
	r.ok(p.UntilDrained(ctx))
	db := must(p.OpenFile(ctx))(r.t)
	report := must(prove.Audit(ctx, db, "", acknowledged))(r.t)
	r.t.Logf("%s holds %s orders; %s", name, must(p.Query(ctx, "SELECT count(*) FROM orders"))(r.t), report)
	if !report.OK() {
		r.t.Fail()
	}
	r.comanda("doctor", "--db", p.File)
	r.comanda("backup", filepath.Join(p.Dir, "backup.db"), "--db", p.File)
	r.ok(server.EndGently(ctx))
}

// load sends at most 400 orders a second, for ten minutes at most.
func (r *replicated) load() (stop func()) {
	ctx, cancel := context.WithTimeout(r.t.Context(), 10*time.Minute)
	r.Pause = 20 * time.Millisecond
	var senders sync.WaitGroup
	for i := range 8 {
		senders.Go(func() { r.Send(ctx, i, rand.New(rand.NewPCG(1, uint64(i)))) })
	}
	stop = func() { cancel(); r.Abandoned.Store(true); senders.Wait() }
	r.t.Cleanup(stop)
	return stop
}

func (r *replicated) count() (n int) {
	r.Note(func() { n = len(r.Acknowledged) })
	return n
}

// more waits for n further orders, and returns all acknowledged ones.
func (r *replicated) more(n int) (acknowledged map[string][]string) {
	n += r.count()
	r.until("more orders", func() bool { return r.count() >= n })
	r.Note(func() { acknowledged = maps.Clone(r.Acknowledged) })
	return acknowledged
}

func (r *replicated) replicate() {
	r.litestream = exec.Command(os.Getenv("LITESTREAM"), "replicate", "-config", r.config)
	r.litestream.Env, r.litestream.SysProcAttr = harness.Scrubbed(), harness.ProcAttr()
	r.litestream.Stdout, r.litestream.Stderr = r.t.Output(), r.t.Output()
	r.ok(r.litestream.Start())
	r.t.Cleanup(r.killLitestream)
}

func (r *replicated) killLitestream() {
	_ = r.litestream.Process.Kill()
	_ = r.litestream.Wait()
}

// fetch has Litestream restore the replica into a new file.
func (r *replicated) fetch() (string, error) {
	file := filepath.Join(r.t.TempDir(), "replica.db")
	cmd := exec.Command(os.Getenv("LITESTREAM"), "restore", "-config", r.config, "-o", file, r.Proof.File)
	cmd.Env, cmd.Stderr = harness.Scrubbed(), r.t.Output()
	return file, cmd.Run()
}

func (r *replicated) awaitReplica(orders map[string][]string) {
	r.until("the orders in the replica", func() bool {
		file, err := r.fetch()
		if err != nil {
			return false
		}
		replica, missing := must(harness.OpenOutside(file))(r.t), maps.Clone(orders)
		defer replica.Close()
		for _, row := range must(replica.Query(r.t.Context(), "SELECT order_id FROM orders"))(r.t) {
			delete(missing, row[0].(string))
		}
		return len(missing) == 0
	})
}

func (r *replicated) comanda(args ...string) string {
	r.t.Helper()
	cmd := exec.Command(r.Proof.Exe, args...)
	cmd.Env = harness.Scrubbed()
	out, err := cmd.CombinedOutput()
	if err != nil {
		r.t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

func (r *replicated) until(what string, done func() bool) {
	r.t.Helper()
	testrun.Wait{Within: 2 * time.Minute, Every: 200 * time.Millisecond}.Await(r.t, what, done)
}

func (r *replicated) ok(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}
