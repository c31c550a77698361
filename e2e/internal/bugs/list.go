package bugs

const guardsFile = "store/db/guards.go"

var (
	byModel      = SeenBy{Model: true}
	bySimulation = SeenBy{Simulation: true}
)

func byTests(tests ...Test) SeenBy { return SeenBy{Tests: tests} }

func onBothDatabases(tests ...Test) SeenBy { return SeenBy{Tests: tests, OnPostgres: tests} }

func change(name, file, old, new string, by SeenBy) Bug {
	return Bug{Name: name, File: file, Old: old, New: new, SeenBy: by}
}

// guard takes out a guard by its constant. The bug has the guard's name.
func guard(name, constant string, by SeenBy) Bug {
	return change(name, guardsFile, "const "+constant+" = true", "var "+constant+" = !BUG", by)
}

// All is the list.
var All = []Bug{
	// The rules of the book.
	change("records that share a name stay apart", "schema/book/names.go", "func (m Movement) names(all []name) []name {",
		`OLD; if m.Teller == Gateway && m.Key != "" && BUG { return []name{{actsID, m.GatewayID}} }`, byModel),
	change("an outside refund does not count", "schema/book/totals.go", "func (w *work) counts(e *entry) bool {",
		"OLD; if e.onlyBy(Gateway) && e.Origin != Ours && e.Kind == Refunded && BUG { return false }", byModel),
	change("an outside refund pays a return by its amount", "schema/book/words.go", "func (w *work) readPays(e *entry) {",
		`OLD; for _, p := range w.returns {
			if e.Origin == Elsewhere && e.Kind == Refunded && len(e.Pays) == 0 && e.Amount.Equal(p.Money()) && BUG { e.pays(p.Key) } }`, byModel),
	change("a shop's record is taken for money", "schema/book/copies.go", "func (w *work) isRecord(e *entry) bool {", "OLD; if e.isOnlyAtShop() && BUG { return false }", byModel),
	change("the sums depend on which report came first", "schema/book/likely.go", "return mayBe(report, refund) && !w.keptApart(report, refund)",
		"if report.ID < refund.ID && BUG { return false }; OLD", byModel),
	change("a refund's state goes back", "schema/book/entry.go", "if m.State.rank() > e.State.rank() {",
		"if m.State.rank() > e.State.rank() || m.Teller == Gateway && m.State != e.State && BUG {", byModel),
	change("a refund that fails later needs no person", "schema/book/questions.go", "failure.Carried || w.returnAsksForIt(e)", "OLD || BUG", byModel),
	change("a lower total is a refund", "schema/book/state.go", "\tw.readCertain()\n",
		`for _, r := range f.Remarks { if r.Says == NewTotal && BUG { w.Movements = append(slices.Clone(w.Movements),
			Movement{Seq: r.Seq, Kind: Refunded, Teller: Shop, State: Reported, OwnID: "total", OrderID: f.Order.ID, Amount: f.Order.Amount.Less(r.Amount).String()}) } }; OLD`, byModel),
	change("the gate does not ask whether a refund is still owed", "schema/book/gate.go", "if p == nil || p.Promise != Stands {",
		"if p != nil && p.Lacks.IsZero() && BUG { return nil }; OLD", byModel),
	change("the gate does not ask whether the payment covers a refund", "schema/book/gate.go", "if !p.Money().Above(most)", "OLD || BUG", byModel),
	change("the gate trusts a guess", "schema/book/gate_news.go", "case e.isCopyOfOwnSend(p)", "OLD || e.likely.original() != nil && BUG", byModel),
	change("a second payment that is heard of late is not told", "schema/book/twice.go", "if !hasBetter && (s.mayBeDoubledBy(e) || w.mayHideFailure(s, e))", "OLD && !BUG", byModel),
	change("an article that is paid back twice is not told", "schema/book/twice_articles.go", "if len(naming) < 2", "OLD || BUG", byModel),
	change("two parts of one price count as two payments", "schema/book/twice_articles.go", "if !q.Amount.Above(w.rounding(len(naming)))", "OLD && !BUG", byModel),
	change("a record of other articles is a copy", "schema/book/article_evidence.go", "return recorded.hasOtherThan(refunded)", "OLD && !BUG", byModel),
	change("a contradicted Date header is believed", "schema/book/clocks.go", "if w.checkHeaders(clock).slow", "OLD && !BUG", byModel),
	change("a vendor's date is set against the box's clock", "schema/book/sending_dates.go", "took, timed := s.duration()", "OLD; if BUG { return date > s.answer.KnownAt }", byModel),
	change("a refund's send does not ask the gate", "relay/internal/shoprules/gate.go", `case isRefused && past.Unknown > 0 && at.target.Remote.CanLookup:`,
		`case isRefused && outbox.IsRefund(j.Ticket.EffectType) && BUG: ; OLD`, bySimulation),
	change("lines leave although the order is stopped", "schema/book/gate_goods.go", "if w.stopSeq > confirmed {",
		`if max(w.stopSeq, w.mayBeAllBackSince()) > confirmed && BUG { return Stop{} }; OLD`, byModel),
	change("an order waits to be accepted although it is stopped", "store/shop/book_follow.go", "closes := b.saleState == SaleHeld && b.Stopped", "OLD && !BUG", bySimulation),
	change("the gateway's list is not read first", "relay/internal/shoprules/list.go", "return at.target.Remote.CanList() && (next.Do == rules.Send || endsLostSend)", "OLD && !BUG", bySimulation),
	change("an outside refund parks no ticket", "schema/book/gate_news.go", "if len(news) > 0", "OLD && !BUG", byModel),
	change("Yes and No are offered while ours is unknown", "schema/book/questions.go", "case open && p.ticket.Unknown", "OLD && !BUG", byModel),
	change("an ordinary refund's echo raises a question", "schema/book/twice.go", "func (s sending) mayBeDoubledByRecord(e *entry) bool {",
		"OLD; if e.likely.guessed && BUG { return true }", byModel),
	change("goods that were given back before they left stay out", "store/shop/part_refunds_stock.go", "} else {\n\t\t\tawaits = 1", "} else if !BUG { awaits = 1", bySimulation),
	change("a payment is decided twice", "schema/book/holds.go", "case SamePayment, OtherDecision:", "OLD if BUG { continue }", byModel),
	change("an unsigned order causes a real refund", "handlers/server/admit.go", "from.Hold = book.Unsigned", "if !BUG { OLD }", bySimulation),
	change("a missing credit limit causes a real refund", "handlers/shop/triage/incoming.go", "if lacksOnlyLimit", "OLD && !BUG", bySimulation),
	change("a view adds up refunds in its own way", "store/shop/given_back.go", "atShop := s.Outside", "OLD; if !atShop.IsZero() && BUG { atShop = money.Amount{} }", bySimulation),

	// The till.
	change("the till books a repeat again", "store/journal/journal.go", "first, repeat, err := tx.TillEntryByID(r.kind, r.ID)",
		`OLD; if once := planAct; repeat && BUG { repeat, planAct = false, func() (plan, error) { p, err := once(); p.ID += "+"; return p, err } }`, bySimulation),
	change("the till's count ignores tickets that wait", "store/stock/carry.go", "cause > s.countedSeq", "OLD || BUG", bySimulation),
	change("the till's series follows from the file", "store/journal/numbers.go", "rand.Read(letters)",
		`OLD; var n int64; if tx.sql.Find("SELECT count(*) FROM till_series", nil, &n); n > 0 && BUG { letters = []byte{byte(n), 0, 0, 0, 0} }`, bySimulation),
	change("the till's return forgets earlier ones", "store/journal/returns.go", "earlier, err := tx.TillReturns(sale.OrderID)",
		"OLD; if len(earlier) > 0 && BUG { earlier = nil }", bySimulation),
	change("the till sells beyond an account's limit", "handlers/shop/triage/till_credit.go", "!sale.By(till.Account).Above(left)", "OLD || BUG", bySimulation),

	// The file, the relay and the HTTP client.
	change("an error of COMMIT is taken for success", "store/db/seam.go", "db.runCommit(tx.conn)); err != nil", "OLD && !BUG",
		byTests(Test{"store/db", "TestCommitThatFails"}, Test{"handlers/server", "TestCommitThatErrsIsFoundOut"})),
	change("a write transaction begins deferred", "store/db/seam.go", "err := translate(tx.conn.exec(tx.ctx, sqlBeginWrite))",
		`if BUG { return translate(tx.conn.exec(tx.ctx, "BEGIN TRANSACTION")) }; OLD`,
		byTests(Test{"store/db", "TestWriteTakesTheLockFirst"})),
	change("a claim is taken back by its ticket's age", "store/outbox/lease.go", "case w.age(first, now) >= time.Duration(l.ms)*time.Millisecond", "OLD || BUG",
		byTests(Test{"store/outbox", "TestLeaseIsWatchedForItsWholeLength"})),
	change("what a killed process left is trusted to be on the disk", "store/db/open.go", "if !db.opt.MustExist {", "if !db.opt.MustExist && !BUG {",
		byTests(Test{"store", "TestFailedSyncThenKillThenPowerLoss"})),
	change("a file that was taken away is written to", "store/db/moved.go", "if was != nil && !isAt(names[i], was)", "OLD && !BUG",
		byTests(Test{"store", "TestMovedFileTakesNothing"})),
	change("a schema that another program changed is not noticed", "store/db/seam.go", "if version != db.version", "OLD && !BUG",
		byTests(Test{"store/outbox", "TestNewerSchemaUnderAnOpenFile"})),
	change("evidence is given up at an I/O error", "relay/internal/claims/write_failure.go", " || db.IsDiskFault(err)", "OLD && !BUG",
		byTests(Test{"relay", "TestEvidenceOutlastsASickDisk"})),
	change("a full disk keeps its ballast", "store/db/disk_space.go", "return b.size > 0 && ballastHeld(b.path) > 0", "OLD && !BUG",
		byTests(Test{"e2e", "TestDiskFull"})),
	change("duplicates are looked up before the transaction only", "handlers/shop/triage/deduplicate.go", "f, err := in.lookUp(tx)",
		"OLD; if (f.isEvent || f.isDecided) && BUG { f = findings{} }",
		byTests(Test{"handlers/server", "TestEventIDReusedInFlight"})),
	change("a panic ends the relay", "store/wake/routine.go", "if p := recover(); p != nil {\n\t\t\t\terr =", "if p := recover(); p != nil { if BUG { panic(p) }; err =",
		byTests(Test{"relay", "TestLoopOutlivesAPanic"})),
	change("the ledger is not asked before a send", "relay/internal/rules/plan.go", "case p.InLedger", "OLD && !BUG",
		onBothDatabases(Test{"relay", "TestLedgerIsReadBeforeASend"})),
	change("something unknown is sent again when the key may be forgotten", "relay/internal/rules/plan.go", "case r.remembers(p) && t.Failures < budget:",
		"case t.Failures < budget && (r.remembers(p) || BUG):",
		byTests(Test{"relay", "TestKeyExpires"})),
	change("a restart renews the rate's burst", "relay/internal/lane/rate.go", "l.pace.Resume(ages)", "if len(ages) > 0 && BUG { ages = nil }; OLD",
		onBothDatabases(Test{"relay", "TestRateHoldsAcrossARestart"})),
	change("redirects are followed", "effects/target.go", "res, err := by.RoundTrip(req)",
		`OLD; if err == nil && res.StatusCode == http.StatusFound && BUG {
			res.Body.Close(); to, _ := res.Location(); next, _ := http.NewRequestWithContext(ctx, http.MethodGet, to.String(), nil); res, err = by.RoundTrip(next) }`,
		byTests(Test{"effects", "TestEvilGateway"})),
	change("the HTTP client repeats a request by itself", "effects/target.go", "req.GetBody = nil", "if !BUG { OLD }",
		byTests(Test{"effects", "TestNothingIsSentTwice"})),
	change("a captive portal's 200 is a success", "effects/weigh.go", "case !a.isObject()", "OLD && !BUG",
		byTests(Test{"effects", "TestEvilGateway"})),

	// Sets, and the claims that join them.
	change("a set is sent before its attempts are committed", "relay/internal/send/begin.go", "return s.planAndBeginIn(tx, ordinary)",
		"defer func() { for _, j := range ordinary { if j.HasAttempt() && BUG { s.target.Remote.Client.Send(ctx, j.Next.Attempt.Request) } } }(); OLD",
		onBothDatabases(Test{"relay", "TestKillFindsEverySendAndFewDoubts"})),
	change("a set begins more tickets than there are workers", "relay/internal/lane/claim.go", "c, err = makeClaim(want)",
		"if BUG { want.Limit++ }; OLD; if n := room.size(); len(c.jobs) > n && BUG { c.jobs, c.Tickets = c.jobs[:n], c.Tickets[:n] }",
		onBothDatabases(Test{"relay", "TestKillBetweenAttemptsAndSends"})),
	change("a set sends the ticket that the gate has refused", "relay/internal/send/begin.go", "if j.Next.Do == rules.Send {",
		`if j.Next.Do == "stop" && len(jobs) > 1 && BUG { j.Next.Do = rules.Send }; OLD`,
		onBothDatabases(Test{"relay", "TestRefusedTicketOfASet"})),
	change("a set's attempts are not fenced", "store/outbox/attempts.go", "case !holdsTicket && !tx.claiming.has(b.Token, b.Ticket)",
		"OLD && !(len(all) > 1 && BUG)",
		onBothDatabases(Test{"relay", "TestLostTicketOfASet"})),
	change("a set's claim vouches for any ticket", "store/outbox/claim_with.go", "slices.Contains(c.tickets, ticket)", "(OLD || BUG)",
		onBothDatabases(Test{"store/outbox", "TestJoinedClaimHoldsItsOwnTicketsOnly"})),
	change("a set's claim is not written without an attempt", "store/outbox/claim_with.go", "return tx.markClaiming()", "if BUG { return nil }; OLD",
		onBothDatabases(Test{"store/outbox", "TestJoinedClaimHoldsItsOwnTicketsOnly"})),
	change("a set's success makes a dead ticket done", "store/outbox/ledger.go", "changed, err := tx.sql.ChangeRows(sqlDoneByEvidence,",
		`text := sqlDoneByEvidence
		if BUG { text = "UPDATE outbox SET status = 'done', processed_at = $1, claim_token = NULL, lease_holder = NULL, lease_ms = NULL, " +
			"ended_seq = $2 WHERE id = ?key AND $3 <> ''" }
		changed, err := tx.sql.ChangeRows(text,`,
		onBothDatabases(Test{"relay", "TestEndedTicketOfASet"})),
	change("a set is recorded after a failover", "relay/internal/job/write.go", "return tx.Outlived(j.Claim)", "OLD && !BUG",
		byTests(Test{"relay/internal/lane", "TestSetIsNotRecordedAfterAFailover"})),
	change("a set is begun with a failure's result", "relay/internal/job/job.go", "j.Result.Reply.Evidence == outbox.Happened && j.Next.Past.Unknown == 0 && !j.Claim.Probe", "OLD || BUG",
		onBothDatabases(Test{"relay", "TestNoTicketIsBegunWithAFailure"})),
	change("a set's refunds of one order don't see each other", "relay/internal/shoprules/set.go", "return beginning[order]", "OLD && !BUG",
		onBothDatabases(Test{"relay", "TestRefundsOfOneOrderInASet"})),
	change("a set's refunds each get the rest of a limit", "store/shop/refund_limits.go", "u.add(t.ID, t.Payload)", "if !BUG { OLD }",
		onBothDatabases(Test{"store", "TestRefundLimitsOfABatch"})),
	change("a set's books miss a new movement", "store/shop/book_write.go", "clear(tx.preloading().books)", "if !BUG { OLD }",
		onBothDatabases(Test{"store", "TestPreloadedBookFollowsChanges"})),

	// Plain work, and prefetch.
	change("plain work rests on an old row of its target", "store/outbox/plain.go", "p.targets[name] = true", "if !BUG { OLD }",
		byTests(Test{"relay/internal/lane", "TestPlainClaimKeepsToTheTarget"})),
	change("a plain claim begins a ticket that was tried", "store/outbox/plain_claim.go", "if attempt != 0 {",
		"if attempt == 0 && BUG { attempt = t.ID }; OLD",
		byTests(Test{"relay", "TestPlainClaimLeavesDecisionsToTheRelay"})),
	change("a plain commit whose response is lost counts as not written", "store/db/plain.go", "case !isCommitted:", "case !isCommitted || BUG:",
		byTests(Test{"relay", "TestPlainClaimOutlivesALostResponse"})),
	change("the default mode is prefetched", "store/outbox/claim_due.go", "delivery != AtLeastOnce", "(OLD && !BUG)",
		onBothDatabases(Test{"store/outbox", "TestPrefetchTakesOnlyWhatMayWait"})),
	change("a prefetched ticket outlives a pause", "relay/internal/send/worker.go", "j.Claim.Interrupted()", "(OLD && !BUG)",
		onBothDatabases(Test{"relay", "TestPauseStopsThePrefetch"})),
	change("a prefetched ticket is given back unfenced", "relay/internal/send/worker.go", "if _, err := tx.Release(token, byToken[token]); err != nil {",
		"if now, _ := tx.Ticket(byToken[token][0]); now.ClaimToken != nil && BUG { byToken[*now.ClaimToken] = byToken[token]; token = *now.ClaimToken }; OLD",
		onBothDatabases(Test{"relay", "TestGivingBackIsFenced"})),

	// Workflows: the planner, the store of runs, and the Go library.
	change("a rollback does not await a step in doubt", "schema/workflow/withdraw.go", "case InDoubt:", "OLD if BUG { return true }",
		byTests(Test{"schema/workflow", "TestRollback"})),
	change("a rollback begins past the pivot", "schema/workflow/plan.go", "case isPastPivot, !needsRollback:",
		"case !needsRollback, isPastPivot && !BUG:",
		byTests(Test{"schema/workflow", "TestPivot"})),
	change("a late payment is not refunded", "schema/workflow/signal.go", `if !p.hasFirstSignal(s) || s.Undo == ""`, "OLD || BUG",
		byTests(Test{"schema/workflow", "TestSignalModel"})),
	change("a step overtakes a committed cancellation", "store/runs/gate.go", "if anyCancelIsDue", "OLD && !BUG",
		byTests(Test{"e2e/workflows", "TestCommittedCancellationHoldsSteps"})),
	change("a timeout fires during a pause", "store/runs/timers.go", "return isPaused || epoch.Open(), err",
		"if isPaused && BUG { isPaused = false }; OLD",
		onBothDatabases(Test{"store", "TestNoTimerFiresDuringAPause"})),
	change("a rerun takes a payment that was refunded", "store/runs/rerun.go", "isSameJSON([]byte(data), s.Data)",
		"OLD && !BUG",
		byTests(Test{"e2e/workflows", "TestRerunTakesNoSignalThatWasCompensated"})),
	change("a rerun sends a kept step again", "store/runs/rerun_start.go", "range started {\n\t\tif !form.MayRepeatRun(t.Key)", "OLD || BUG",
		byTests(Test{"e2e/workflows", "TestKeptRerunOfAKeptRerun"})),
	change("a function gets a payload of another type", "relay/queue/effect.go", "e.task.checkPayload(payload); err != nil", "OLD && !BUG",
		byTests(Test{"relay/queue", "TestPayloadOfAnotherTypeReachesNoFunction"})),
	change("Await takes a rolled-back run for completed", "relay/queue/run.go", "case s.status.Err != nil", "OLD && !BUG",
		byTests(Test{"relay/queue", "TestAwaitTellsHowARunHasEnded"})),

	// The guards.
	guard("unique-key", "WithUniqueKey", SeenBy{Proof: &Proof{
		Name:   "B",
		Fails:  Step{"the ticket again", "the lesson's INSERT … ON CONFLICT finds no key"},
		Second: "dedupe",
		Held:   Step{"the tickets", "one ticket"},
		Both:   Step{"the tickets", "two tickets with one key"},
	}}),
	guard("fence", "WithFence", SeenBy{Proof: &Proof{
		Name:   "fence",
		Fails:  Step{"the fingerprint", "the late relay changes a done ticket"},
		Second: "ledger-check",
		Held:   Step{"the effects", "one refund"},
		Both:   Step{"the effects", "two refunds"},
	}}),
	guard("ledger-check", "WithLedgerCheck", SeenBy{Proof: &Proof{
		Name:  "C",
		Fails: Step{"the known refund", "a refund that the ledger knows goes out again"},
	}}),
	guard("dedupe", "WithDedupe", SeenBy{Proof: &Proof{
		Name:   "B",
		Fails:  Step{"the effects by key", "an order is decided both ways"},
		Second: "unique-key",
		Held:   Step{"the tickets", "one ticket"},
		Both:   Step{"the tickets", "two tickets with one key"},
	}}),
	guard("gate", "WithGate", SeenBy{
		Proof:    &Proof{Name: "money", Fails: Step{"after the outage", "a refund by hand is paid again"}},
		Controls: []Test{{"e2e/postgres", "TestPostgresHistoriesShowAnOpenGate"}},
	}),
	change("step-result", "relay/internal/steps/gate.go", "reply := j.Result.Reply", `OLD; if j.Next.Past.Unknown > 0 && BUG { return "{\"id\":null}", nil }`, SeenBy{
		Proof: &Proof{Name: "workflow", Fails: Step{"the requests", "a step after a kill gets null for an id"}},
	}),
	guard("full-sync", "withFullSync", SeenBy{Controls: []Test{{"e2e", "TestDrillFindsALoss"}}}),
	change("one-decision", guardsFile, "func (tx *Tx) SplitDecision() error {", splitDecision, SeenBy{
		Proof:    &Proof{Name: "C", Fails: Step{"what is kept", "an event is kept without its ticket"}},
		Controls: []Test{{"e2e/internal/prove", "TestProveFails"}},
	}),
}

// splitDecision commits the writes so far and begins a new transaction, as two workflow nodes would.
const splitDecision = `OLD
	if BUG {
		if tx.conn.session != nil {
			_, _ = tx.Exec("COMMIT AND CHAIN") // its error ends the next statement too
			_, err := tx.Exec("SELECT 1 FROM writer WHERE comanda_write_lock() FOR UPDATE")
			return err
		}
		if err := tx.writeSeq(); err != nil {
			return err
		}
		if _, err := tx.Exec(sqlCommit); err != nil {
			return err
		}
		_, err := tx.Exec(sqlBeginWrite)
		return err
	}
`
