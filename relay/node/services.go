package node

import (
	"context"
	"slices"
	"time"

	"comanda/relay/upkeep"
	"comanda/schema/schedule"
	"comanda/store/trend"
	"comanda/store/wake"
)

// Services is the upkeep beside the relay. Each works until its context ends, or until it has no more to do. nightly are the
// caller's own tasks, of which one prunes.
func (n *Node) Services(nightly ...upkeep.Task) []func(context.Context) {
	db, log := n.DB, n.config.Log
	all := []func(context.Context){
		n.Watchdog.Run,
		n.Watchdog.OutboxCheck.Run,
		n.Boot.Run,
		n.Boot.WatchEpoch,
		func(ctx context.Context) { upkeep.ResumeAfterFailovers(ctx, db, log) },
		func(ctx context.Context) { upkeep.WatchDamage(ctx, db, log) },
		func(ctx context.Context) { upkeep.KeepIndex(ctx, db, log) },
		func(ctx context.Context) { upkeep.KeepMark(ctx, db) },
	}
	if db.Held() { // the services below change settings and remove rows
		return all
	}
	atNight := schedule.Daily(3, 30, time.Local) // when shops are closed
	care := upkeep.Care{DB: db, Schedule: atNight, Tasks: slices.Concat(nightly, upkeep.FileTasks(db)), Log: log, Settle: 10 * time.Second}
	return append(all, n.AppDB.Follow, care.Run, n.keepTrends, func(ctx context.Context) { n.Deployment.Watch(ctx, log) })
}

// trendsAfter is how soon after a commit its samples are counted. Each count costs a commit.
const trendsAfter = 3 * time.Second

func (n *Node) keepTrends(ctx context.Context) {
	jobs := n.DB.Jobs()
	after := jobs.Stretch(trendsAfter)
	jobs.Run(ctx, wake.Job{After: after, Own: after, Others: after, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		if err := trend.RollUpAll(ctx, n.DB.DB); err != nil { // the samples stay, and the watchdog reports a database that can't be used
			return wake.Pause(time.Minute)
		}
		return wake.Asleep()
	}})
}

// settleWithin is the time after StopWait in which tickets are settled or released.
const settleWithin = 2 * time.Second

// RunRelay runs the loop in the background until ctx ends. wait returns when its sends have ended, or false if one is overdue.
func (n *Node) RunRelay(ctx context.Context) (wait func() (inTime bool)) {
	return n.Loop.Start(ctx, n.config.Relay.StopWait+settleWithin)
}

// Listen follows the commits of other processes in the background, until ctx ends. A relay does that by itself.
func (n *Node) Listen(ctx context.Context) {
	_, _ = n.DB.Listen(ctx, time.Second) // after an error the jobs poll
}
