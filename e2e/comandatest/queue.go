package comandatest

import (
	"context"
	"log/slog"

	"comanda/relay/node"
	"comanda/relay/queue"
)

// Queue returns the queue of [Options.Queue]. It and its handles go on working after a crash or a restart. Its Start does
// nothing, and the box closes it. [queue.Run.Await] and [queue.AwaitResult] drain the whole box, and return an error instead of
// blocking, so call them from the test's goroutine.
func (b *Box) Queue() *queue.Queue {
	b.t.Helper()
	b.mustRun("Queue")
	q, isQueue := b.program.(*queue.Queue)
	if !isQueue {
		b.t.Fatal("comandatest: the box has no queue: give it Options.Queue with its Tasks")
	}
	return q
}

func (b *Box) openQueue() {
	b.t.Helper()
	opt := b.opt
	describesApp := opt.Settings != "" || len(opt.Funcs)+len(opt.Workflows)+len(opt.Periodic) > 0
	if describesApp {
		b.t.Fatal("comandatest: Options.Queue excludes Settings, Funcs, Workflows and Periodic")
	}
	env := b.env()
	disk := env.Disk
	disk.Now = env.Now
	disk.Boot = env.Boot
	disk.Synchronised = env.Synchronised
	b.harness = node.Harness{Disk: disk, Dial: env.Dial, Crash: b.passPoint, SQLite: b.driver.Client, Drain: b.Drain}

	config := opt.Queue
	config.Database = b.driver.Path
	config.Machine = env.Machine
	if config.Logger == nil {
		config.Logger = slog.New(slog.NewTextHandler(b.log, nil))
	}
	q, err := queue.Open(node.WithHarness(context.Background(), &b.harness), config)
	b.check("open the queue", err)
	b.program = q
	b.driver.DB = b.harness.Node.DB
	b.driver.Runner = b.harness.Node.Runner
}
