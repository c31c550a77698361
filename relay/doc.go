// Package relay is the execution half: it claims tickets, carries them out and settles them. It never decides an order.
//
// Read these two functions first:
//
//   - Runner.runLocal in relay.go is the relay's four steps: pick up, mark, carry out, mark done.
//   - lane.send in send.go takes a ticket to a real target, from loading it to recording the reply.
//
// The first works in batches on effects that are simulated or done in code. The second runs in the lane of its target
// (lane.go). It calls down into the files lane_*.go, and its rules are two pure functions: Remote.plan before a send,
// Remote.judge after it. Loop drives both, on a schedule and after each commit of new tickets. A step's success goes on to package
// transition, which commits it together with its run's next steps.
//
// Of store the relay calls the layers outbox, runs, appdb and shop. DESIGN.md has the flow and the reasons,
// and the manual's reference has what users see. This comment adds only the details of the code.
//
// # Invariants, and the tests that hold them
//
//   - A panic or an unreadable payload parks that ticket and nothing else: TestPoisonParksOneTicket.
//   - A ticket that kills the process is found out and parked, the others flow: TestTicketThatKillsTheProcess.
//   - A ticket whose write fails gets growing pauses and holds up no other: TestTicketThatNeverSettles, TestSendThatCantBeWritten.
//   - Being stopped is not failing: tickets that were not begun are released: TestStopReleasesWhatWasNotBegun.
//   - A claim that shares an order's commit never makes that order fail: TestFaultyClaimFailsNoOrder.
//   - A function's call that still runs keeps its lease: TestCallThatIgnoresItsContextIsNotStartedAgain in package queue.
//   - A late worker settles nothing: TestLateRelayChangesNothing.
//   - A loop that panics is started again and says so: TestLoopOutlivesAPanic.
//   - Nothing is sent blindly after the target may have forgotten the key: TestPlan, TestKeyExpires.
//   - At-least-once repeats any doubt under one key: TestAtLeastOnceRepeatsWhatIsInDoubt, TestDeliveryModeChangesWhileATicketIsInDoubt.
//   - No request leaves before its attempt, and a crash puts few in doubt: TestKillFindsEverySendAndFewDoubts.
//   - A ticket of a set holds up no other: TestSlowRequestHoldsUpNoOtherResult, TestBrokenTicketOfASet.
//   - Gate and fence hold for each ticket of a set: TestRefusedTicketOfASet, TestLostTicketOfASet.
//   - On PostgreSQL a batch takes one round trip, and survives its loss: TestBatchTakesOneRoundTrip, TestTemplateClaimOutlivesALostResponse.
//   - A prefetch keeps to pauses, order and rate: TestPauseStopsThePrefetch, TestOrderHoldsWithPrefetch, TestRateHoldsWithPrefetch.
//   - A function that crashes the process is found behind a prefetch: TestCrashingCallIsFoundBehindAPrefetch.
//   - Refunds of a set end as they would one after the other: TestRefundsOfOneOrderInASet, TestRefundsOfOnePaymentInASet,
//     TestRefundsOfASetShareTheLimit, TestRefundByHandOvertakesASet.
//   - A target's rate holds, also across a restart: TestRateHoldsInEveryWindow, TestRateHoldsAcrossARestart.
//   - A success is written down however late it comes: TestLateSuccessAfterALostLease.
//   - Offline is a state and no ticket's failure: TestThreeDaysOffline.
//   - A bad ticket holds up no other: TestArrivalBehindBadTickets, TestBadTicketSpendsItsOwnBudget, TestBadTicketsStandAtTheBack.
//   - Probes that did not get through leave few rows: TestOutageKeepsFewAttempts.
//   - An idle lane does not poll, and is not late for that: TestIdleLaneSleeps.
//   - A commit costs an idle relay one look, however many lanes it has: TestLanesShareOneLook.
//   - A real target is never simulated: TestRealTargetIsNotSimulated.
//   - Beside a source or a real rule, no refund is simulated: TestRefundWithoutGatewayWaits.
//   - A wall clock that is set neither stalls the schedule nor causes a storm of ticks: TestScheduleOutlivesSteps.
//   - A send ends with its time even if the machine sleeps through it: TestSleepInTheMiddleOfASend.
//   - A refund made by hand is seen before ours is sent or repeated: TestListIsReadBeforeEverySend, TestGateRefusesARepeat.
//   - A list that can't be understood lets no refund go without a person's word: TestGarbledListIsNoRead.
//   - A list that refuses the API key lets no refund go: TestDeniedListHoldsRefunds.
//   - Each send of a refund has a read of its own at the order's shop: TestRecordsAreReadBeforeEverySend.
//   - A refund waits for news, and never for ever: TestRefundWaitsForDeliveries, TestRefundWaitsForLists.
//   - A refund that fails later is found, and no send waits for that: TestRefundIsCheckedWhileItCanFail, TestCheckGivesWay.
//   - A run takes few commits and no pause: TestThreeStepsTakeFourCommits, TestPlannerPausesOnlyDuringABacklog.
//   - A run in memory changes no row, and misses no stop: TestCacheChangesNoRow, TestNoStepBeginsAfterAStop.
//   - One target's backlog holds up no other target: TestTargetsAreApart.
//   - One run or aggregate holds up no other: TestRunsTakeTurns, TestOneAggregateHoldsUpNoOther, TestSlowPlanRunsBesideTheOthers,
//     TestPlanThatKillsTheProcess.
//
// # Waking
//
// The listener reads SQLite's data_version from 0.2 ms after a write to the -wal that inotify reports, every 10 ms on a busy
// file, and every 75 ms without inotify. A lane sleeps until the lookout has work for it.
//
// A shop with many targets has many lanes, and most commits concern none of them. So the lookout (relay/lookout.go) reads the
// queue once for all sleeping lanes, and then the targets that have tickets (store/outbox/claim_outlook.go). It wakes
// the lanes with a due one. It looks at once after new tickets and after another process's commit, a second after any other commit, and when the
// next ticket or probe is due.
//
// A lane polls by itself when it was awake at a look, when one of its tickets has ended, and when the look has failed. The look
// reads only the first 32 due refunds for all gateways together, so that a backlog delays no other target. Behind those, each
// gateway's lane searches by itself.
//
// Orders wait while a local pass writes, so the loop rests after each batch that is not full (rest.go). The lanes do not rest.
//
// # Sets, and fewer commits
//
// A step returns an end if the job is over, and nil if it goes on. relay/lane_end.go has the writes by which a job's ticket
// leaves its claim.
//
// A set costs one statement for each table of the outbox (lane_sets.go), and a lone ticket is a set of one. It has at most half
// of the workers, or 16 if that is more, so that the others send while it is written. In a backlog whose responses come sooner
// than a commit ends, a set of results waits only 2 ms to fill up. A result that is no plain success is recorded alone, since it
// changes how the next one is judged. Refunds also look for news as a set (TestCostOfRefundsInASet).
//
// A claim that shares its transaction with steps 1 to 4 (lane_claim.go) reads its tickets with one statement. If all get a new
// letter, one more marks them and freezes those. A ticket with an unknown send, a probe and any ticket that a restore may
// concern take the steps one by one.
//
// On PostgreSQL such a transaction is refused whole if another relay takes one of its tickets. The process then makes its
// claims apart for two seconds (store/outbox/claim_with.go). One claim in ten seconds is apart there too, since it
// checks the floors of the queue. Neither concerns a claim by template, which chooses its tickets under the write lock
// (store/outbox/claim_template.go). It begins those that need no decision, and only claims the others. If it begins fewer
// than half, or the first due ticket is large or may be poison, the target uses the general claim until its tickets fit again.
//
// While an at-least-once lane prefetches, its results claim nothing. Its passes make all claims, each when half of the queue is
// gone (relay/lane_room.go). The wait in that queue comes out of the target's timeout.
//
// # News before a refund
//
// A refund that waits for its sources (lane_wait.go) stays pending and is charged nothing. The read of its order's records
// (lane_records.go) is left out if the target is that very shop and its list can be read. The payment's list (lane_list.go) is
// also read before a lost answer is looked up or left to a person.
//
// A list that is refused is a row of read_troubles, and one that can't be understood a row of garbled_lists.
//
// The relay has no key of a shop. It leaves a wish in record_reads (store/shop/record_reads.go) and keeps its claim
// until a server has ended it, so each read belongs to one send, in a single pass too. The server keeps what is new as a
// delivery, in the transaction that ends the wish. A short lease shortens the wait for it. After a read that was late the relay
// waits only 5 s, since it holds a worker. A failed read is a row of read_troubles. Where one order tells all that its source's
// lists would, as at WooCommerce, the refund waits for those lists only if that read has failed.
//
// Only the messages that were there at a refund's first look count, so a stream of webhooks can't starve it. The lane keeps
// that mark in memory; a new process sets a new one.
//
// The relay and the server that reads a source's list may be two processes. They meet in sources.list_state
// (store/shop/sources_list.go): a missed request marks the lists as behind, the next refund that is ready makes them
// wanted, and the server reads them at once. A source without a working webhook also counts as behind for a new refund, unless
// such a read ended in the last ten seconds. A read that fails lets the refunds go that have waited for it, and those of the
// next ten seconds; a later one wants the list again, unless its relay runs in single passes. Every wait for a server has a
// time limit, since it may be down.
//
// A keyless gateway repeats nothing of ours in its list. There a first send waits while another refund of the payment has an
// unknown send without an id, so a new id has at most one ticket that it can belong to.
//
// # Checks after the send
//
// Whenever an order's book gains a refund that counts, or one is finished, the same transaction begins a round of checks in the
// table rechecks (store/shop/rechecks.go). No ticket is needed, so outside refunds and pruned ones are checked too.
//
// One job of each relay makes the checks (package recheck). It reads the payment's list, or else looks our own refunds up, and
// books the rows as a read before a send does. It takes no worker and no turn of the pace, and begins only while the lane is
// idle and its target is up. A failed check never makes a target offline. One whose token may not read refunds is a standing
// trouble, as before a send.
//
// Taking a check counts it as missed and moves its due time. So no other relay makes it meanwhile, and a crash only delays it.
// A round's age is the sum of its waits. A check that is more than a year late, or further ahead than any wait, was dated by a
// wrong clock and does not advance its round.
//
// # Sends in doubt
//
// A lookup's control query asks for the last effect that was done before the send in doubt: see outbox.Tx.ControlTicket.
//
// TestWhichRejectionEndsADoubt holds the rules of lane_rejection.go. Retrying a dead ticket confirms that nothing was refunded,
// and so allows a new key. If the very first send gets a stored success (Idempotent-Replayed), a person must check whose refund
// that is.
//
// A Go function (relay/node/func.go) is a real target at the address outbox.InCode, so it has a lane, attempts and presumed
// sends. Its error is an unknown send. It is called again whatever the key's age, until RetryBudget calls have failed or
// never ended, and its refusal closes them; that of a step only with RemembersRefusals. A call that asks for a later one,
// or reports an outage, is not counted. A transactional function is looked up first (lane_fence.go).
//
// # Failures and probes
//
// A date in Retry-After counts from the answer's own Date, since our clock may be wrong.
//
// A ticket that fails alone counts once among the five failures that open the breaker, and its 500 never does. While a target
// fails, a ticket pays only for its first failure after another's success. The same holds at any time for a lookup or a read
// that gets no answer, since it may never have left.
//
// Tickets that fail alone (claim_line.go, lane_back.go) leave one worker free, since they may hang. After a hundred other
// tickets one of them goes first, or a long backlog would outlast its key.
//
// Probing.Plan sets the pace and the choice of probes (claim_probe.go). The claim of a probe sets the time of the next, so one
// that hangs delays no other, and one that ends without a request gives its turn back. After two minutes of sends in doubt, the
// oldest's turn goes to tickets that were tried already.
//
// Without a lookup, a send in doubt needs a person once its key may be forgotten. From a 48th of the key's lifetime on, probes
// therefore go one at a time, and each new ticket that they put in doubt waits a quarter longer than the one before. Five more
// are kept for tickets that arrive during the outage.
//
// A person's retry may mark the frozen letter as stale. The next send then makes it by today's settings, and if that retires the
// key, the job begins again.
//
// A pause remembers a hash of the credential that was refused. It ends at a start with another one, and a new address also ends
// the outage and the hold. A running process ends it only when its own credential changes, or when a request returns that began
// before such a change (lane_credential.go). So two processes with different credentials do not end each other's pauses.
//
// # The pace
//
// A ticket needs a turn of its lane's pace (relay/pace.go), and a turn for which the claim finds no ticket is given back. An
// own effect may take a second's turns at once. They are counted in a sliding window, since a token bucket would let twice the
// rate through in its first second.
//
// Before its first turn, a lane fills the window from the target's newest attempts (relay/pace_resume.go), so the rate holds
// across a restart and between single passes. It reads the attempts of all targets back to the window's start, and 10,000 at
// most (store/outbox/recent_requests.go). If it does not get that far, the unread ones count as its own. An attempt
// whose age is not proven counts as made when this boot began, and only a machine without a boot clock goes by its wall clock.
// So a wrong clock delays the first send by one window at most.
//
// Once a lane has had to wait for a turn, relay/pace_watch.go looks every few seconds whether tickets are due. If so, it logs
// the setting and marks the target's row for the console. The mark lapses after two minutes unless it is renewed.
//
// # Clocks
//
// The wall clock never refuses, claims or orders anything, except for a ticket's not_before (store/outbox/scheduled.go).
// A schedule ticks when the clock shows its time or its interval has passed, whichever is first. Leases and sends count the time
// that the machine sleeps, and after a sleep no ticket is taken over for two seconds.
package relay
