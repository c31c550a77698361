package metrics

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"comanda/store"
	"comanda/store/appdb"
	"comanda/store/outbox"
	"comanda/store/views"
)

// readWithin is how long a scrape waits for the file and its disk.
const readWithin = 3 * time.Second

// file reads the file at each scrape. Scrapes that come while it is read share the result.
type file struct {
	db   *store.DB
	opt  Options
	desc map[string]*prometheus.Desc

	mu    sync.Mutex
	under *reading // nil: none
}

// reading is one reading of the file, for all scrapes that come while it lasts.
type reading struct {
	began   time.Time
	done    chan struct{}
	metrics views.Metrics // once it is done
	runs    runCounts
	appDB   appdb.Status
	backup  *Backup
	err     error
}

// metrics are the names of the figures that are read at each scrape, with their labels.
var metrics = []struct {
	name, help string
	labels     []string
}{
	{"file_readable", "1 if the file could be read for this scrape; if 0 the series that come from it are missing.", nil},
	{"outbox_tickets", "Tickets of the file by target and state.", []string{"target", "state"}},
	{"outbox_oldest_pending_seconds", "Age of the pending ticket that was put first, without those pending at the target; 0 when there is none.", []string{"target"}},
	{"outbox_scheduled", "Pending tickets whose time has not come.", []string{"target"}},
	{"outbox_pending_at_target", "Pending and processing tickets that the target has accepted and not finished.", []string{"target"}},
	{"outbox_tickets_created_total", "Tickets put on the rail since the file was made.", nil},
	{"runs", "Runs that are not pruned, by workflow and state.", []string{"workflow", "state"}},
	{"runs_waiting", "Runs that need attention, by workflow and cause.", []string{"workflow", "cause"}},
	{"runs_oldest_unfinished_seconds", "Age of a workflow's oldest unfinished run; 0 when there is none.", []string{"workflow"}},
	{"runs_old_definition", "Unfinished runs whose workflow has changed since their start or their last refresh, by workflow.", []string{"workflow"}},
	{"runs_queued", "Runs that wait for their turn under max-runs or exclusive, by workflow.", []string{"workflow"}},
	{"runs_oldest_queued_seconds", "Age of a workflow's oldest queued run; 0 when there is none.", []string{"workflow"}},
	{"signals_without_run", "Kept signals whose key names neither a run nor a start ticket.", nil},
	{"steps_awaiting_signal", "Steps of runs that wait for a signal, by workflow. They need no person.", []string{"workflow"}},
	{"steps_past_timeout", "Steps that still wait although their timeout has passed, as after a restore, by workflow.", []string{"workflow"}},
	{"steps_rejected", "Dead tickets that need no person, since their runs are about to roll back or go on; missing at 0.", []string{"target"}},
	{"failure_spike", "1 while an effect's rejections or a workflow's rollbacks are clearly above their usual share, or an effect has had three rejections and no success at its address; otherwise missing.", []string{"target"}},
	{"lab_effects_total", "Effects of the lab's own world since the file was made.", nil},
	{"recorded_attempts_total", "Attempts recorded since the file was made.", nil},
	{"relay_paused", "1 while the relays of the file are paused.", nil},
	{"file_unconfirmed", "1 while this process sends nothing, because its database is a copy or comes from another machine; /readyz says what to do.", nil},
	{"relays", "Relays that have noted a pass and were not swept away.", nil},
	{"relay_last_pass_seconds", "How long ago the last pass of a relay was: the newest and the oldest; those of other processes are heard of every 30 s.", []string{"relay"}},
	{"target_real", "1 if the target's effects go out for real.", []string{"target"}},
	{"target_state", "1 for the state in which the target is: up, paused, offline or held.", []string{"target", "state"}},
	{"target_refuses", "1 while the target is paused because it refuses requests (401, 403, 404, 405); 0 if a person has paused it.", []string{"target"}},
	{"target_hold_seconds", "Time until the end of the wait that the target asked for; 0 without one.", []string{"target"}},
	{"catch_up_seconds", "Time for which an own effect's new tickets still go out by themselves; only between a restore or a failover and its catch-up.", []string{"target"}},
	{"app_db_readable", "1 if the table of --app-db can be read and needs no choice; missing without such a file.", nil},
	{"app_db_unread_rows", "Rows of that table that have yet to become tickets; missing while it can't be read.", nil},
	{"backup_age_seconds", "Age of the newest backup in --backup-dir, on the stick or in the bucket, or of a whole one that was saved elsewhere; +Inf without any; missing on PostgreSQL.", nil},
	{"backup_current", "1 if the stick or the bucket has a backup since which the database has not changed.", nil},
	{"database_bytes", "Size of the file without its WAL.", nil},
	{"wal_bytes", "Size of the WAL.", nil},
	{"disk_free_bytes", "Free room on the file's disk.", nil},
	{"disk_size_bytes", "Size of the file's disk.", nil},
	{"postgres_processes", "Servers and relays with a heartbeat.", nil},
	{"postgres_standbys", "Standbys that are connected to the primary.", nil},
	{"postgres_synchronous", "1 if commits wait for a standby.", nil},
	{"postgres_oldest_snapshot_transactions", "Age of the oldest snapshot, behind which dead rows stay.", nil},
	{"postgres_lost_orders", "Acknowledged orders that a failover has lost, until the loss is accepted.", nil},
	{"postgres_drafts_total", "Frequent writes of this process that needed the write lock for one batch (committed) or for several (locked), and batches that were overtaken and repeated (refused).", []string{"outcome"}},
	{"clock_behind_seconds", "How far the clock stands before the file's newest row.", nil},
	{"clock_synchronised", "1 if the kernel says that something keeps the clock right; missing where that can't be told.", nil},
	{"writer_busy_seconds", "How long this process's writer has been about one thing.", nil},
	{"last_commit_failed", "1 if the last commit of this process failed.", nil},
}

// states are those of a ticket and of a target; each has a series, also at 0.
var (
	ticketStates = []string{outbox.StatusPending, outbox.StatusProcessing, outbox.StatusDone, outbox.StatusDead, outbox.StatusReview, outbox.StatusDiscarded}
	targetStates = []string{"up", "paused", "offline", "held"}
)

func newFile(db *store.DB, opt Options) *file {
	f := &file{db: db, opt: opt, desc: map[string]*prometheus.Desc{}}
	for _, d := range metrics {
		f.desc[d.name] = prometheus.NewDesc("comanda_"+d.name, d.help, d.labels, nil)
	}
	return f
}

// Describe is part of prometheus.Collector.
func (f *file) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range f.desc {
		ch <- d
	}
}

// Collect is part of prometheus.Collector.
func (f *file) Collect(ch chan<- prometheus.Metric) {
	send := func(kind prometheus.ValueType, name string, value float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(f.desc[name], kind, value, labels...)
	}
	gauge := func(name string, value float64, labels ...string) {
		send(prometheus.GaugeValue, name, value, labels...)
	}
	gauge("writer_busy_seconds", f.db.Writer().For.Seconds())
	gauge("last_commit_failed", truth(f.db.LastCommit() != nil))
	gauge("file_unconfirmed", truth(f.db.Unadopted() != ""))
	if ok, err := f.db.ClockSynchronised(); err == nil {
		gauge("clock_synchronised", truth(ok))
	}
	read, ok := f.current()
	gauge("file_readable", truth(ok))
	if !ok {
		return
	}
	read.runs.collect(gauge)
	collectAppDB(read.appDB, gauge)
	read.backup.collect(gauge)
	d := read.metrics
	total := func(name string, n int64) { send(prometheus.CounterValue, name, float64(n)) }
	total("outbox_tickets_created_total", d.TicketsEver)
	total("lab_effects_total", d.EffectsEver)
	total("recorded_attempts_total", d.AttemptsEver)
	gauge("relay_paused", truth(d.Paused))
	gauge("relays", float64(len(d.PassAges)))
	if len(d.PassAges) > 0 {
		gauge("relay_last_pass_seconds", float64(slices.Min(d.PassAges))/1000, "newest")
		gauge("relay_last_pass_seconds", float64(slices.Max(d.PassAges))/1000, "oldest")
	}
	gauge("database_bytes", float64(d.DatabaseBytes))
	if s := d.Server; s != nil {
		gauge("postgres_processes", float64(s.Processes))
		gauge("postgres_standbys", float64(s.Standbys))
		gauge("postgres_synchronous", truth(s.Synchronous))
		gauge("postgres_oldest_snapshot_transactions", float64(s.OldestSnapshot))
		gauge("postgres_lost_orders", float64(s.LostOrders))
		drafts := f.db.OptimisticCounts()
		for outcome, n := range map[string]int64{"committed": drafts.Committed, "locked": drafts.Locked, "refused": drafts.Refused} {
			send(prometheus.CounterValue, "postgres_drafts_total", float64(n), outcome)
		}
	} else {
		gauge("wal_bytes", float64(d.WALBytes))
		gauge("disk_free_bytes", float64(d.Space.Free))
		gauge("disk_size_bytes", float64(d.Space.Total))
	}
	gauge("clock_behind_seconds", float64(d.ClockBehindMS)/1000)
	f.depths(d, gauge)
	for target, left := range d.CatchUpLeft {
		gauge("catch_up_seconds", left.Seconds(), target)
	}
	for _, t := range d.Targets {
		gauge("target_real", truth(t.Real()), t.Name)
		gauge("target_refuses", truth(t.Paused != nil && *t.Paused == "answer"), t.Name)
		gauge("target_hold_seconds", float64(max(0, t.HoldEnds(d.At)-d.At))/1000, t.Name)
		for _, state := range targetStates {
			gauge("target_state", truth(t.State(d.At) == state), t.Name, state)
		}
	}
}

func collectAppDB(status appdb.Status, gauge func(name string, value float64, labels ...string)) {
	if status.Path == "" {
		return
	}
	gauge("app_db_readable", truth(status.Error == "" && !status.AwaitsChoice))
	if status.Error == "" && !status.FromServer {
		gauge("app_db_unread_rows", float64(status.Unread))
	}
}

// depths sums up the effect types of each target.
func (f *file) depths(d views.Metrics, gauge func(name string, value float64, labels ...string)) {
	counts, oldest := map[string]map[string]int64{}, map[string]int64{}
	for _, t := range d.Targets {
		counts[outbox.Family(t.Name)] = map[string]int64{} // gateways share their family's tickets
	}
	for _, depth := range d.Depths {
		target := f.target(d, depth.EffectType)
		if counts[target] == nil {
			counts[target] = map[string]int64{}
		}
		counts[target][depth.Status] += depth.N
	}
	for kind, age := range d.OldestPending {
		oldest[f.target(d, kind)] = max(oldest[f.target(d, kind)], age)
	}
	for target, states := range counts {
		for _, state := range ticketStates {
			gauge("outbox_tickets", float64(states[state]), target, state)
		}
		gauge("outbox_scheduled", float64(states[views.Scheduled]), target)
		gauge("outbox_pending_at_target", float64(states[outbox.PendingAtTarget]), target)
		gauge("outbox_oldest_pending_seconds", float64(oldest[target])/1000, target)
	}
}

func (f *file) target(d views.Metrics, effectType string) string {
	if target := f.opt.Targets[effectType]; target != "" {
		return target
	}
	if slices.ContainsFunc(d.Targets, func(t outbox.Target) bool { return t.Name == effectType }) && !slices.Contains(f.opt.Names, effectType) {
		return effectType // an effect of other settings than this process's
	}
	return "other"
}

// current reads the file, or waits for a reading under way. False means that it did not end in time.
func (f *file) current() (*reading, bool) {
	f.mu.Lock()
	under := f.under
	if under == nil {
		under = &reading{began: time.Now(), done: make(chan struct{})}
		f.under = under
		go f.read(under)
	}
	f.mu.Unlock()
	select {
	case <-under.done:
		return under, under.err == nil
	case <-time.After(time.Until(under.began.Add(readWithin))):
		return nil, false
	}
}

func (f *file) read(l *reading) {
	ctx, cancel := context.WithTimeout(context.Background(), readWithin)
	defer cancel()
	l.metrics, l.err = f.db.Views.Metrics(ctx, f.opt.Names...)
	if l.err == nil {
		l.err = f.db.View(ctx, l.runs.read)
	}
	if l.err == nil {
		l.backup, l.err = f.readBackup(ctx)
	}
	if l.err == nil {
		l.appDB, l.err = appdb.StatusOf(ctx, f.db.DB)
	}
	f.mu.Lock()
	f.under = nil
	f.mu.Unlock()
	close(l.done)
}

func (f *file) readBackup(ctx context.Context) (backup *Backup, err error) {
	if f.opt.Backup == nil || f.db.Folder() == "" {
		return nil, nil
	}
	err = f.db.View(ctx, func(tx *outbox.Tx) (err error) {
		backup, err = f.opt.Backup(tx)
		return err
	})
	return backup, err
}

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
