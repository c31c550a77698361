// Package node wires the engine of one process: its database, its relay and their upkeep. Package queue and the appliance both
// run on it.
//
// A start calls Open, then Record inside a transaction of the caller, and then Arrive. After that the caller runs Services, and
// RunRelay or Listen. A stop waits for those, calls Depart, and closes the database.
package node

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"comanda/effects"
	"comanda/relay"
	"comanda/relay/upkeep"
	"comanda/schema/effect"
	"comanda/store"
	"comanda/store/appdb"
	"comanda/store/db"
	"comanda/store/deploy"
	"comanda/store/outbox"
	"comanda/store/outbox/guest"
	"comanda/store/runs"
)

// How long a stop waits for the sends that are under way, unless StopWait is set.
const (
	DefaultStopWait = 8 * time.Second
	// DefaultLongStopWait is for a request that can't be repeated. It outlasts the default timeout, and fits into Kubernetes' 30 s.
	DefaultLongStopWait = 25 * time.Second
)

// Config has the checked settings of a Node.
type Config struct {
	Database string
	Disk     db.Options
	Log      *slog.Logger // required

	// Tasks go into Relay and Shared. Open adds to their Effects.
	Tasks *Tasks

	// Relay also gets its DB, AppDB, Holder, Log and Listen from Open.
	Relay    relay.Options
	Schedule cron.Schedule // nil in a process without a relay loop
	Shared   deploy.Settings
	AppDB    appdb.Options

	Machine string
	Adopt   bool
}

// Node is one process on an open database.
type Node struct {
	DB         *store.DB
	AppDB      *appdb.Reader
	Holder     *outbox.Holder
	Runner     *relay.Runner
	Loop       *relay.Loop // nil without Config.Schedule
	Watchdog   *upkeep.Watchdog
	Deployment *deploy.Deployment // nil before Record
	Boot       *upkeep.BootReport // nil before Arrive

	config Config
	host   guest.Host
}

// Open opens, creates or migrates the database, and builds the relay. It records no setting.
func Open(ctx context.Context, c Config) (*Node, error) {
	c.Disk.Log = c.Log
	c.Relay.LongStopWait = cmp.Or(c.Relay.StopWait, DefaultLongStopWait)
	c.Relay.StopWait = cmp.Or(c.Relay.StopWait, DefaultStopWait)
	c.Relay.Effects = c.Tasks.Effects
	c.Relay.Remotes = c.Tasks.Remotes
	c.Shared.Workflows = c.Tasks.Workflows
	c.Shared.Periodic = c.Tasks.Periodic
	c.Shared.Keep = c.Tasks.Keep
	for _, remote := range c.Relay.Remotes {
		c.Shared.Effects = append(c.Shared.Effects, remote.Name)
	}
	db, err := store.Open(ctx, c.Database, c.Disk)
	if err != nil {
		return nil, err
	}
	n := &Node{DB: db, config: c}
	if err := n.join(ctx); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	n.buildRelay()
	return n, nil
}

func (n *Node) join(ctx context.Context) (err error) {
	if err := upkeep.WarnOfClock(ctx, n.DB, n.config.Log); err != nil {
		return err
	}
	n.host, err = outbox.HostOf(ctx, n.DB.DB)
	if err != nil {
		return err
	}
	n.AppDB, err = appdb.New(ctx, n.DB.DB, n.config.AppDB)
	if err != nil {
		return err
	}
	if err := n.DB.View(ctx, n.addFormerEffects); err != nil {
		return err
	}
	n.Holder, err = n.DB.NewHolder(ctx, n.config.Relay.Workers)
	return err
}

// addFormerEffects adds the effects of earlier settings, which an operator has made local: their tickets are simulated.
func (n *Node) addFormerEffects(tx *outbox.Tx) error {
	opt := n.config.Relay
	if opt.RealOnly {
		return nil
	}
	targets := opt.Effects.Targets()
	for _, remote := range opt.Remotes {
		targets = append(targets, remote.Name)
	}
	names, err := tx.MadeLocal()
	for _, name := range names {
		if opt.Effects[name] == nil && !slices.Contains(targets, name) {
			opt.Effects[name] = effects.Configured{Name: name, Verbatim: true} // it may have been
		}
	}
	return err
}

func (n *Node) buildRelay() {
	c := n.config
	opt := c.Relay
	opt.DB = n.DB
	opt.AppDB = n.AppDB
	opt.Holder = n.Holder
	opt.Log = c.Log
	opt.Listen = relay.ListenEvery
	for _, p := range c.Shared.Periodic {
		opt.Periodic = append(opt.Periodic, p.Name)
	}
	n.Runner = relay.NewRunner(opt)
	n.Watchdog = &upkeep.Watchdog{DB: n.DB, OutboxCheck: upkeep.NewOutboxCheck(n.DB, c.Log), Log: c.Log}
	if c.Schedule != nil {
		n.Loop = relay.NewLoop(n.Runner, c.Schedule)
		n.Watchdog.Loop = n.Loop
	}
}

// Record makes this process's workflows and schedules the current ones. The same transaction has recorded its targets.
func (n *Node) Record(tx *outbox.Tx) (err error) {
	n.Deployment, err = deploy.Record(n.DB.DB, tx, n.Holder.ID, n.config.Shared)
	if err != nil {
		return err
	}
	return appdb.Attach(n.AppDB, tx)
}

// Arrive registers the process, and examines the database after an unclean stop or a restore. What it finds is a warning, or
// keeps the relay off.
func (n *Node) Arrive(ctx context.Context) {
	c := n.config
	n.Boot = upkeep.Arrive(ctx, n.DB, n.Holder, c.Machine, c.Adopt, c.Log)
	n.Boot.Before(ctx, c.Disk.Report)
	n.AppDB.ReportAs(n.Holder.ID)
	n.AppDB.FirstLook(ctx) // after the epoch of a restore has begun
	n.warnOfMissingKeyTTLs()
	n.warnOfOldDefinitions(ctx)
}

// warnOfOldDefinitions drops an error of its read, since the relay reports a database that can't be read.
func (n *Node) warnOfOldDefinitions(ctx context.Context) {
	var counts map[string]int64
	_ = n.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		counts, err = runs.In(tx).CountOldDefinitions()
		return err
	})
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		n.config.Log.Warn("unfinished runs have an old definition of their workflow", "workflow", name, "runs", counts[name],
			"do", "comanda runs refresh --workflow "+name)
	}
}

// warnOfMissingKeyTTLs names, in one line, the targets whose settings leave every send in doubt to an operator without saying so.
func (n *Node) warnOfMissingKeyTTLs() {
	var names []string
	for _, remote := range n.config.Relay.Remotes {
		if remote.LacksKeyTTL() {
			names = append(names, remote.Name)
		}
	}
	if len(names) > 0 {
		slices.Sort(names)
		n.config.Log.Warn(effect.NoKeyTTLWarning, "effects", strings.Join(names, ", "))
	}
}

// Depart releases the holder's lock once no effect is running, since that frees its tickets. It does not wait for an
// effect that is overdue.
func (n *Node) Depart() error {
	n.AppDB.Close()
	if n.Boot == nil {
		return n.Holder.Close()
	}
	n.config.Log.Info("stopped", "commits", n.DB.Commits())
	if !n.Runner.Stop(time.Second) {
		go func() {
			<-n.Runner.Stopped()
			// The database is usually closed by now. The failed departure then leaves the lock file, without which the next
			// start would take a file that is marked as in use for a copy.
			_ = n.DB.Depart(context.Background(), n.Holder)
			_ = n.Holder.Close()
		}()
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	upkeep.MarkShop(ctx, n.DB)
	if err := n.DB.Depart(ctx, n.Holder); err != nil {
		n.config.Log.Warn("the clean stop could not be recorded; the next start verifies the file", "error", err)
	}
	return n.Holder.Close()
}
