// Package planner starts the runs of workflows, gives them their signals and timeouts, and plans those that are due. It sends
// nothing: the relay's lanes send the steps. The plan itself is the pure function of package workflow.
//
// A pass (planner.go) dispatches signals and fires timers (signals.go), starts runs (start.go), reads the due ones (read.go), and
// plans them with no transaction open (plan.go). slow.go takes over the plans that exceed a batch's budget, and crashes.go finds
// those that kill the process. pause.go has the pause between passes. Package transition stores the plans, and cached.go plans for it.
// app_db.go reads the application's file before a child starts or a run completes.
// Most of its tests are in package relay, since they need a lane.
package planner
