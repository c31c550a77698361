package views

import (
	"fmt"
	"slices"
	"time"

	"comanda/schema/book"
	"comanda/schema/health"
	"comanda/schema/translate"
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
	"comanda/store/stock"
	"comanda/store/trend"
)

// Problems reads the troubles that stand in the database, which are the same for every process. A grounded one counts
// its own relay as paused.
func (tx *Tx) Problems() (health.List, error) {
	ofTickets, err := tx.ticketTroubles()
	if err != nil {
		return nil, err
	}
	ofRuns, err := tx.runTroubles()
	if err != nil {
		return nil, err
	}
	ofShop, err := tx.ShopTroubles()
	return health.Gather(ofTickets, ofRuns, ofShop), err
}

// ShopTroubles is Problems without the counts of tickets and runs, for a page that tells those as customers and money.
// Every page reads it, so each of its finders must be quick.
func (tx *Tx) ShopTroubles() (health.List, error) {
	finders := []func() (health.List, error){tx.asideTroubles, tx.refusedTroubles, tx.noticeTroubles, tx.heldTroubles, tx.TargetTroubles,
		tx.differingTroubles, tx.unmatchedTroubles, tx.pinTroubles, tx.pauseTroubles, tx.catchUpTroubles, tx.restoreTroubles,
		trend.In(tx.outboxTx).Spikes}
	found, err := db.Map(tx.sql, finders, func(find func() (health.List, error)) (health.List, error) { return find() })
	return health.Gather(found...), err
}

// counted returns the trouble of n things, or none for 0.
func counted(code health.Code, n int64, pairs ...any) health.List {
	if n <= 0 {
		return nil
	}
	return health.List{health.New(code, "", append(pairs, "N", n)...)}
}

// Tickets that ended otherwise and whose effect is in the ledger, by outbox_dead and outbox_discarded.
const sqlTooLateCount = `SELECT
	(SELECT count(*) FROM outbox JOIN ledger ON effect_key = idempotency_key WHERE outbox.status = 'dead') +
	(SELECT count(*) FROM outbox JOIN ledger ON effect_key = idempotency_key WHERE outbox.status = 'discarded')`

// By outbox_dead. They last for a moment, so the newest dead tickets have them all.
const sqlHandledRejections = `SELECT effect_type, count(*) FROM (SELECT id, effect_type FROM outbox WHERE status = 'dead' ORDER BY id DESC LIMIT 5000) AS outbox
	WHERE ` + runs.IsHandledRejection + ` GROUP BY 1`

// HandledRejections counts by effect the dead steps that need nobody, since their runs go on or roll back by themselves.
func (tx *Tx) HandledRejections() (map[string]int64, error) {
	counts := map[string]int64{}
	err := tx.sql.Each(sqlHandledRejections, nil, func(scan func(...any) error) error {
		var effect string
		var n int64
		err := scan(&effect, &n)
		counts[effect] = n
		return err
	})
	return counts, err
}

func (tx *Tx) ticketTroubles() (health.List, error) {
	finished, err := tx.Finished()
	if err != nil {
		return nil, err
	}
	var late int64
	if _, err := tx.sql.Find(sqlTooLateCount, nil, &late); err != nil {
		return nil, err
	}
	handled, err := tx.HandledRejections()
	if err != nil {
		return nil, err
	}
	overdue, err := tx.overdueCalls()
	if err != nil {
		return nil, err
	}
	counts := map[string]int64{}     // by status
	effects := map[string][]string{} // likewise
	for _, d := range finished {
		if d.Status == outbox.StatusDead {
			d.N -= handled[d.EffectType]
		}
		if d.N > 0 {
			counts[d.Status] += d.N
			effects[d.Status] = append(effects[d.Status], d.EffectType)
		}
	}
	return slices.Concat(
		counted(health.DeadLetters, counts[outbox.StatusDead], "Subjects", effects[outbox.StatusDead]),
		counted(health.InReview, counts[outbox.StatusReview], "Subjects", effects[outbox.StatusReview]),
		counted(health.HappenedAfterAll, late),
		overdue,
	), nil
}

// By outbox_processing and attempts_ticket_id.
const sqlOverdueCalls = `SELECT effect_type, id FROM outbox WHERE status = 'processing'
	AND (SELECT 1 FROM attempts AS a WHERE a.ticket_id = outbox.id AND a.claim_token = outbox.claim_token AND a.ended_at IS NULL
		AND a.address = '` + outbox.InCode + `' AND a.begun_at + a.timeout_ms < outbox.claimed_at LIMIT 1) = 1 ORDER BY +id`

// overdueCalls has a trouble for each call of a function that has renewed its lease after its timeout.
func (tx *Tx) overdueCalls() (health.List, error) {
	return db.Collect(tx.sql, sqlOverdueCalls, nil, func(scan func(...any) error, t *health.Problem) error {
		var effectType string
		var ticket int64
		err := scan(&effectType, &ticket)
		*t = health.New(health.CallOverdue, effectType, "Ticket", ticket)
		return err
	})
}

// runTroubles counts the runs that need a person.
func (tx *Tx) runTroubles() (health.List, error) {
	counts, err := runs.In(tx.outboxTx).CountWaitingRuns()
	var waiting, restored, irreversible, uncompensated int64
	var workflows []string
	for _, c := range counts {
		waiting += c.N
		subject := c.Workflow
		if c.Cause == workflow.WaitsUncompensated { // money may be out, so another wait in its workflow must not hide it
			subject += " (steps stay done)"
		}
		workflows = append(workflows, subject)
		if c.Cause == workflow.WaitsRestored {
			restored += c.N
		}
		if c.Cause == workflow.WaitsIrreversible || c.Cause == workflow.WaitsLatePivot {
			irreversible += c.N
		}
		if c.Cause == workflow.WaitsUncompensated {
			uncompensated += c.N
		}
	}
	return counted(health.RunsWait, waiting, "Restored", restored, "Irreversible", irreversible, "Uncompensated", uncompensated,
		"Subjects", workflows), err
}

func (tx *Tx) asideTroubles() (health.List, error) {
	aside, err := tx.shop.AsideCount()
	return counted(health.DeliveriesAside, aside), err
}

func (tx *Tx) refusedTroubles() (health.List, error) {
	var refused int64
	var tooLarge health.List
	err := tx.Together(db.Into(&refused, tx.shop.RefusedCount),
		func() (err error) { tooLarge, err = shop.BodiesTooLarge(tx.shop); return err })
	return counted(health.OrdersRefused, refused, "TooLarge", tooLarge), err
}

// noticeTroubles divides the decided orders with a notice. An order whose only question is about a stopped refund counts as
// taken back, and the argument Stopped says how many those are.
func (tx *Tx) noticeTroubles() (health.List, error) {
	var notices int64
	var topics map[book.Topic]int64
	if err := tx.Together(db.Into(&notices, tx.shop.NoticeCount), db.Into(&topics, tx.shop.QuestionCounts)); err != nil {
		return nil, err
	}
	var asked int64
	for topic, n := range topics {
		if topic != book.AskStopped {
			asked += n
		}
	}
	return slices.Concat(
		counted(health.TakenBack, notices-asked, "Stopped", topics[book.AskStopped]),
		counted(health.MoneyQuestions, asked, "Twice", topics[book.AskTwice], "MaybeTwice", topics[shop.MaybeTwice], "Overpaid", topics[book.AskOverpaid]),
	), nil
}

func (tx *Tx) differingTroubles() (health.List, error) {
	differing, err := tx.shop.DifferingCount()
	return counted(health.EventsDiffer, differing), err
}

func (tx *Tx) restoreTroubles() (health.List, error) {
	counts, err := tx.CountDifferences()
	return counted(health.RestoreDiffers, counts.Total()), err
}

func (tx *Tx) unmatchedTroubles() (health.List, error) {
	open, err := stock.OpenLines(stock.In(tx.outboxTx))
	return counted(health.LinesUnmatched, open), err
}

func (tx *Tx) pinTroubles() (all health.List, err error) {
	locked, err := login.LockedPINs(login.In(tx.outboxTx))
	for _, user := range locked {
		all = append(all, health.New(health.PINLocked, user))
	}
	return all, err
}

func (tx *Tx) pauseTroubles() (health.List, error) {
	paused, err := tx.Paused()
	if !paused {
		return nil, err
	}
	return health.List{health.New(health.RelayPaused, "")}, err
}

// quietCauses are those for which orders wait for a person without urgency.
var quietCauses = []string{"trial", "before go-live"}

func (tx *Tx) heldTroubles() (health.List, error) {
	held, err := tx.shop.HeldCauses()
	var urgent int64
	for _, h := range held {
		if !slices.Contains(quietCauses, h.Cause) {
			urgent += h.N
		}
	}
	return counted(health.OrdersHeld, urgent), err
}

// TargetTroubles is the part of Problems that says which targets are not sent to. A target may have several troubles; the
// first says most.
func (tx *Tx) TargetTroubles() (all health.List, err error) {
	targets, err := tx.Targets()
	for _, t := range targets {
		response, err := trend.In(tx.outboxTx).OutageResponse(t)
		if err != nil {
			return nil, err
		}
		all = append(all, tx.troublesOf(t, response)...)
	}
	return all, err
}

// troublesOf makes a warning of one trouble at most, so that a target raises one alert. The others are notices, and so is one
// that may yet pass by itself. A target that refuses us is a warning at once, since nothing goes out until a person acts.
func (tx *Tx) troublesOf(t outbox.Target, response outbox.Attempt) (all health.List) {
	add := func(one health.Problem, worthAnAlert bool) {
		alerted := len(all.AtLeast(health.Warning)) > 0
		if alerted || !worthAnAlert {
			one.Level = health.Notice
		}
		all = append(all, one)
	}
	longAgo := func(at int64) bool { return outbox.Since(tx.outboxTx, at) > outbox.LongUnreachable.Milliseconds() }
	switch {
	case t.Paused != nil && *t.Paused == "answer":
		add(health.New(health.TargetRefuses, t.Name), true)
	case t.Paused != nil:
		add(health.New(health.TargetPaused, t.Name), longAgo(*t.PausedAt))
	case t.State(tx.Now()) == outbox.TargetPaused:
		add(health.New(health.FamilyPaused, t.Name), false)
	}
	if t.OfflineSince != nil {
		var status string // and not the body, which may name a buyer
		if response.HTTPStatus != 0 {
			status = fmt.Sprint("HTTP ", response.HTTPStatus)
		}
		var slow string
		hasLasted := longAgo(*t.OfflineSince)
		if response.Reason().Cause.IsTooSlow() { // its ticket waits, so the service may have recovered since that send
			slow = "yes"
			hasLasted = hasLasted && response.BegunAt-*t.OfflineSince > outbox.LongUnreachable.Milliseconds()
		}
		add(health.New(health.TargetOffline, t.Name, "Since", *t.OfflineSince, "Response", status, "TooSlow", slow), hasLasted)
	}
	if t.HeldLong(tx.Now()) { // Until is 0 in the gap between two holds
		add(health.New(health.TargetHeld, t.Name, "Until", t.HoldEnds(tx.Now())), true)
	}
	return all
}

// HomeTroubles has what a move or a restore has left: a relay that is off, and an epoch that is open. It does not block.
func (d *DB) HomeTroubles(e outbox.Epoch, onlyTill bool) health.List {
	return slices.Concat(RelayOff(outbox.UnadoptedFor(d.outboxDB)), Restored(e, onlyTill))
}

// RelayOff is the trouble of a process that claims no ticket. The outbox has no troubles, since it imports nothing of schema.
func RelayOff(g outbox.Grounding) health.List {
	switch g.Ground {
	case outbox.GroundForeign:
		return health.List{health.New(health.NotAdopted, "")}
	case outbox.GroundHeld:
		return health.List{health.New(health.OnHold, "")}
	case outbox.GroundUnconfirmedCopy:
		return health.List{health.New(health.CopyUnconfirmed, "")}
	case outbox.GroundUnrecordedCopy:
		return health.List{health.New(health.CopyUnrecorded, "", "Error", g.Err)}
	case outbox.GroundUnrecordedDump:
		return health.List{health.New(health.DumpUnrecorded, "")}
	case outbox.GroundFailover:
		return health.List{health.New(health.FileDamaged, "", "Note", g.Err)}
	}
	return nil
}

// GroundTroubles is RelayOff for this process. It does not block.
func (d *DB) GroundTroubles() health.List { return RelayOff(d.Grounding()) }

// Restored is the trouble of an epoch that is open. A shop that has only its till waits for no sender.
func Restored(e outbox.Epoch, onlyTill bool) health.List {
	if !e.Open() {
		return nil
	}
	at := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
	if e.Promoted {
		return health.List{health.New(health.DatabasePromoted, "", "From", at(e.KnownAt), "To", at(e.BeganAt))}
	}
	return health.List{health.New(health.FileRestored, "", "How", translate.Phrase(e.Cause), "From", at(e.KnownAt), "To", at(e.BeganAt), "OnlyTill", onlyTill)}
}
