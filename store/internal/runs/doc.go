// Package runs stores the runs of workflows, and the schedules of periodic tickets. The planner is package workflow, and
// the relay calls both.
//
// A workflow is a real target at the address outbox.InWorkflow, so its tickets are never simulated. A relay claims such a
// ticket and starts its run in the transaction that makes it done (start.go). The run's id is that ticket's.
//
// A step is an ordinary ticket with a derived key. A trigger marks its run as due whenever it ends or gets news. A relay
// reads the due runs (due.go), plans them with no transaction open, and stores each plan unless the run's version has
// changed meanwhile (apply.go). So any number of relays may plan one run, and a crash only repeats the planning.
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
// timeout.
//
// A step's ticket for a workflow starts a child (child_start.go), whose plans write their outcome into that step's row
// (child_report.go). So a parent's plan reads no other run. A cancellation and a hold reach a whole tree in one transaction
// (tree.go). chain.go starts the run that again asks for, and exclusive.go passes an aggregate from run to run.
// rerun_keys.go leads a run's key on to its rerun.
//
// This layer imports only the outbox. The shop's layer calls it where it hears of an epoch, checks a person's act, or
// follows an order for which a rule has started a run.
//
// # Edge cases
//
//   - A result is missing, and never counts as null, if its step is done by "comanda tickets resolve" or by a lookup without
//     lookup-result. It is also missing if the response has invalid JSON, contains the effect's own credential, or has no JSON and
//     follows a send in doubt.
//   - A result is missing too if it exceeds 64 KiB, or if the step's result expression fails. The response is not kept, so a
//     corrected expression helps only later ones. In the default delivery mode, a response
//     that is too large to be read goes to review first.
//   - With remembers-refusals, or the header Idempotent-Replayed, a rejection ends the doubt about an earlier send. This holds
//     in the default mode for half of key-ttl, and not after a restore.
//   - A rollback awaits the steps in flight or in doubt. It may retry a send in doubt to learn its outcome: see StepGate. An
//     optional at-least-once step without undo is neither awaited nor sent again.
//   - A refresh changes only the payloads of the started steps (refresh_payloads.go). A step in its delay has started. A run that waits for an expression or a result
//     is refreshed in all its steps.
//   - During a deploy, the workflows, periodic tickets and rules of the latest start apply, and /readyz names those that
//     differ. When that process has gone, those of the remaining ones apply.
//   - A run's tickets and results are pruned together after it has ended, whatever an effect's keep says. Its idempotency key
//     stays.
//   - The input of an order's run has the buyer's current address. Pages hide the payloads that may contain it. Those payloads
//     and their results are erased with the address.
//   - A ticket of the type comanda.cancel cancels a run. It awaits a pivot that is in flight or in doubt. If the run has
//     completed, failed or passed its pivot, the ticket becomes a dead letter.
//   - A signal that is committed before a timeout fires wins. If it beats an overdue deadline, that deadline begins again.
//   - Timeouts and deadlines keep their lengths when the clock is set. Neither fires while the relays are paused, or between a
//     restore and --caught-up.
//   - The expression output gives the result of a completed run, of up to 512 KiB. It does not see the buyer's data in the
//     input of an order's run. The default is .steps, which is null in runs_v, and also if a result is missing or on-end can't
//     take its size.
//   - A parent's rollback cancels its running children. One whose steps all turn out done is completed instead. A child without
//     any undo that is cancelled halfway counts as failed if its step has an undo or is a pivot, since nothing would compensate
//     that half. A step that is a pivot is in flight for as long as its child runs.
//   - In a chain of runs, cancelling an earlier run cancels the newest too. A comanda.cancel ticket that finds a run past its
//     pivot cancels the next one. In runs_v, the later runs have the first key as first_key. A child's chain keeps its
//     definition if the current one does not fit its parent's step. A chain that sends nothing advances once a second.
//   - Under exclusive, a run in the queue is running with queued set, and its deadline begins with its turn. A dropped run ends
//     as cancelled, with cancelled_by set to exclusive and the error cause dropped. After a restore, a run that the lost
//     database may have begun waits for you instead of being dropped.
//   - The runs that would start a removed workflow wait with no_effect.
//
// # Rare causes of a wait
//
//   - memory: A step's expressions need too much memory. Restart comanda with more, fix them and refresh the run, or cancel it.
//   - crashes: Planning the run keeps crashing the process. Find the cause in the log, and run "comanda runs continue 12" to
//     try again. Or fix its expressions and refresh it, or cancel it.
//   - no_effect: Configure the step's effect again, and restart comanda. A step is never simulated.
//   - key_taken: Another program has inserted a ticket with the key of a step. Cancel the run.
//   - late_pivot: The pivot has turned out done, which stopped a rollback. Check which undos have happened. Then go forward
//     with "comanda runs continue 12", or end the run.
//   - catch_up: A lost database may have had the signal of a run that is rolling back. Send the lost signals again, and run "comanda
//     restore --caught-up".
package runs
