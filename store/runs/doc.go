// Package runs stores the runs of workflows, and the schedules of periodic tickets. The planner is package workflow, and
// the relay calls both.
//
// A workflow is a real target at the address outbox.InWorkflow, so its tickets are never simulated. A relay claims such a
// ticket and starts its run in the transaction that makes it done (start.go). The run's id is that ticket's.
//
// A step is an ordinary ticket with a derived key. A trigger marks its run as due whenever it ends or gets news. A relay
// reads the due runs (due.go), or has them in memory (cached.go), and plans them with no transaction open. It stores each plan as a
// transition, unless the run's version has changed meanwhile (transition.go). So any number of relays may plan one run, and a crash
// only repeats the planning.
//
// On PostgreSQL a start, and a plan that only goes forward, are drafts: they hold the write lock across no round trip, unless
// their batch has over 128 KiB, or a run that is in doubt or discards steps. A batch of starts, plans or results mostly costs no
// statement for each run (TestBatchOfStepsCostsNoStatementForEachRun in package relay). A delayed step does, and so does a start
// by a rule's ticket or in a database that has had an epoch.
//
// A relay may claim a step between a cancellation and the next plan, so the transaction that begins a send asks the run
// again (gate.go). Likewise, the transaction that begins a rollback reads the pivots again (pivot.go).
// The gate also looks for a cancellation that is not yet dispatched (gate_cancel.go).
//
// A step that waits for a signal has a row without a ticket, so no relay and no restore concerns it. A signal is filed under its
// run's key (signal_dispatch.go), and a plan makes it the step's ticket (signal_plan.go). timers.go decides between a signal and a
// timeout. Both go by the batch (batch.go): TestBatchOfEventsCostsNoStatementForEachRun and TestOneBatchEndsLikeTwo in package store.
//
// A step's ticket for a workflow starts a child (child_start.go), whose plans write their outcome into that step's row
// (child_report.go). So a parent that goes forward reads no other run, and descendants.go has the exceptions. A cancellation and a hold reach a whole tree in one transaction
// (tree.go). chain.go starts the run that again asks for, and queue.go gives runs their turns under exclusive and
// max-runs (exclusive.go, limit.go).
// rerun_keys.go leads a run's key on to its rerun, and rerun_keep.go has a rerun keep what is done, also in its
// unfinished children (rerun_children.go).
//
// After a restore, lost_path.go holds a run before it leaves the path in the replaced file, and without that file open_choices.go
// holds each run that could: TestRestoreTakesNoSecondPath in e2e/workflows.
//
// lost_rows.go holds a tree in which a done step lacks its row in the application's table comanda_tx_results.
//
// This layer imports only the outbox. The shop's layer calls it where it hears of an epoch, checks a person's act, or
// follows an order for which a rule has started a run.
package runs
