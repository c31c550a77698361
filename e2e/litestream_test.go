//go:build comanda_release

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

	"comanda/relay/upkeep"
	"comanda/store"
	"comanda/store/testrun"
)

// replicated is a shop with the real Litestream beside it, set up as the manual says.
type replicated struct {
	*storm
	t          *testing.T
	config     string
	litestream *exec.Cmd
}

// Under load, with both programs killed, the file loses nothing. The replica restores to a sound shop that has every
// order up to a moment before the last kill.
func TestLitestream(t *testing.T) {
	ctx, p := t.Context(), onFile(t, builtProgram(t))
	r := &replicated{storm: newStorm(p, ""), t: t, config: filepath.Join(p.dir, "litestream.yml")}
	paths := strings.NewReplacer("/var/lib/comanda/comanda.db", p.file, "/mnt/replica", p.dir)
	writeText(t, r.config, paths.Replace(lastBlock(readText(t, "../handlers/manual/backup.md"), "yaml")))
	r.ok(r.start(""))
	r.ok(r.open(ctx))
	r.replicate()
	stop := r.load()
	r.more(300)
	r.ok(r.restart(ctx, "")) // rewrites the -wal under Litestream's read
	r.more(300)
	r.killLitestream()
	r.more(300)
	r.replicate()
	r.awaitReplica(r.more(300))
	r.fallBehind()
	r.comanda("prune", "--db", p.file)
	safe := r.more(300)
	r.awaitReplica(safe)
	r.note(func() {
		if len(r.wrong) > 0 {
			t.Errorf("wrong answers: %q", r.wrong)
		}
	})
	r.server.Load().kill()
	r.killLitestream()
	stop()

	fresh := onFile(t, p.exe)
	file := must(r.fetch())(t)
	t.Log(r.comanda("restore", file, "--db", fresh.file))
	r.judge("the restored file", fresh, safe)
	r.replicate()
	r.judge("the file", p, r.more(0))
}

// fallBehind stops Litestream within its read until the -wal is long. Once it goes on, the -wal must count as short
// again, and the nightly care must find nothing wrong.
func (r *replicated) fallBehind() {
	const long = 20 << 20
	ctx := r.t.Context()
	db := must(store.Open(ctx, r.p.file, store.Options{MustExist: true}))(r.t)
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

func (r *replicated) judge(name string, p *proof, acknowledged map[string][]string) {
	ctx := r.t.Context()
	server := must(p.serve(""))(r.t)
	r.ok(p.untilDrained(ctx))
	db := must(p.openFile(ctx))(r.t)
	report := must(audit(ctx, db, "", acknowledged))(r.t)
	r.t.Logf("%s holds %s orders; %s", name, must(p.query(ctx, "SELECT count(*) FROM orders"))(r.t), report)
	if !report.ok() {
		r.t.Fail()
	}
	r.comanda("doctor", "--db", p.file)
	r.comanda("backup", filepath.Join(p.dir, "backup.db"), "--db", p.file)
	r.ok(server.endGently(ctx))
}

// load sends at most 400 orders a second, for ten minutes at most.
func (r *replicated) load() (stop func()) {
	ctx, cancel := context.WithTimeout(r.t.Context(), 10*time.Minute)
	r.pause = 20 * time.Millisecond
	var senders sync.WaitGroup
	for i := range 8 {
		senders.Go(func() { r.send(ctx, i, rand.New(rand.NewPCG(1, uint64(i)))) })
	}
	stop = func() { cancel(); r.abandoned.Store(true); senders.Wait() }
	r.t.Cleanup(stop)
	return stop
}

func (r *replicated) count() (n int) {
	r.note(func() { n = len(r.acknowledged) })
	return n
}

// more waits for n further orders, and returns all acknowledged ones.
func (r *replicated) more(n int) (acknowledged map[string][]string) {
	n += r.count()
	r.until("more orders", func() bool { return r.count() >= n })
	r.note(func() { acknowledged = maps.Clone(r.acknowledged) })
	return acknowledged
}

func (r *replicated) replicate() {
	r.litestream = exec.Command(os.Getenv("LITESTREAM"), "replicate", "-config", r.config)
	r.litestream.Env, r.litestream.SysProcAttr = scrubbed(), procAttr()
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
	cmd := exec.Command(os.Getenv("LITESTREAM"), "restore", "-config", r.config, "-o", file, r.p.file)
	cmd.Env, cmd.Stderr = scrubbed(), r.t.Output()
	return file, cmd.Run()
}

func (r *replicated) awaitReplica(orders map[string][]string) {
	r.until("the orders in the replica", func() bool {
		file, err := r.fetch()
		if err != nil {
			return false
		}
		replica, missing := must(openOutside(file))(r.t), maps.Clone(orders)
		defer replica.close()
		for _, row := range must(replica.query(r.t.Context(), "SELECT order_id FROM orders"))(r.t) {
			delete(missing, row[0].(string))
		}
		return len(missing) == 0
	})
}

func (r *replicated) comanda(args ...string) string {
	r.t.Helper()
	cmd := exec.Command(r.p.exe, args...)
	cmd.Env = scrubbed()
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
