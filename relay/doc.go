// Package relay is the execution half: it claims tickets, carries them out and settles them. It never decides an order.
//
// This package only wires the parts. A Runner has them, and a Loop drives them, on a schedule and after each commit of new tickets.
// A real ticket passes them in this order:
//
//   - internal/lane claims it, when its target has a free worker and its rate allows.
//   - internal/send takes it through seven steps, from loading it to recording the reply. Read Sender.send first.
//   - internal/rules decides for those steps, by two pure functions: Plan before the send, and Judge after it.
//   - internal/lookup asks the target if an earlier send is in doubt.
//   - internal/job has the writes by which it leaves its claim.
//   - internal/transition commits the success of a run's step together with that run's next steps.
//
// An effect without a real target takes the lesson's four steps in internal/local instead. DESIGN.md has all packages, the
// guarantees and the reasons, and the manual's reference has what users see.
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
//   - On PostgreSQL a batch takes one round trip, and survives its loss: TestBatchTakesOneRoundTrip, TestPlainClaimOutlivesALostResponse.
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
//   - A list that can't be understood lets no refund go unless a person confirms it: TestGarbledListIsNoRead.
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
// # Clocks
//
// The wall clock never refuses, claims or orders anything, except for a ticket's not_before. A schedule ticks when the clock shows
// its time or its interval has passed, whichever is first.
package relay
