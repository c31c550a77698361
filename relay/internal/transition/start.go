package transition

import (
	"context"
	"encoding/json"
	"hash/fnv"
	"slices"
	"sync"
	"time"
	"unicode/utf8"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// Starts reports whether this process starts the runs of a workflow.
func (e *Engine) Starts(name string) bool {
	return e.relay.Blueprint(context.Background(), name) != nil
}

// Start commits a new ticket together with its run and that run's first steps. With false it has written nothing, and the caller
// adds the ticket as any other. Its errors are those of db.DB.Accept.
func (e *Engine) Start(ctx context.Context, start runs.Start) (isStarted bool, err error) {
	loop := e.enter()
	if loop == nil {
		return false, nil
	}
	defer e.entered.Done()
	blueprint := e.blueprintOf(ctx, start.Ticket)
	if blueprint == nil || ctx.Err() != nil || !e.opt.DB.Accepts() {
		return false, nil
	}
	start.Token = outbox.NewToken()
	t := withStart(blueprint, start)
	if unmark, mayPlan := e.markStart(blueprint, start.Ticket.Key); mayPlan {
		e.planStart(t, e.syncer(loop))
		unmark()
	}

	err = e.commitUnless(ctx, t)
	if err != nil || !t.IsStarted {
		t.send(err)
		if IsFaultOfOneRow(err) { // the usual way meets the same fault, and has the words for it
			return false, nil
		}
		return false, err
	}
	e.follow(loop, newRun(start.Ticket.Key), t, nil)
	return true, nil
}

// The bounds of one batch of starts. Sends and orders wait for its transaction, and other workflows for its jq.
const (
	mostBatchBytes = 1 << 20
	ticketBytes    = 1 << 10
	planBatchFor   = 100 * time.Millisecond
)

// StartClaimed is Start for the planner's claim of one workflow's tickets. It returns those that it has not started.
func (e *Engine) StartClaimed(claim outbox.Claim) (others []outbox.Ticket) {
	loop := e.enter()
	if loop == nil {
		return claim.Tickets
	}
	defer e.entered.Done()
	syncAppDB := sync.OnceValue(e.syncer(loop))
	var all []*transition
	var bytes int
	began := time.Now()
	for _, ticket := range claim.Tickets {
		start := runs.Start{ID: ticket.ID, Token: claim.Token}
		start.Ticket = outbox.NewTicket{AggregateID: ticket.AggregateID, EffectType: ticket.EffectType, Payload: ticket.Payload, Key: ticket.Key,
			Traceparent: ticket.Traceparent()}
		blueprint := e.blueprintOf(loop, start.Ticket)
		// An earlier claim may have ended with the process, by jq. The planner then finds out which run it was.
		if blueprint == nil || ticket.Attempts > 1 || bytes > mostBatchBytes || time.Since(began) > planBatchFor {
			break // no start overtakes another
		}
		t := withStart(blueprint, start)
		e.planStart(t, syncAppDB)
		all = append(all, t)
		bytes += t.bytes() + ticketBytes*len(t.Plan.Add)
	}
	if len(all) == 0 {
		return claim.Tickets
	}
	e.opt.Crash("plan.before_write")
	err := e.commitBatch(loop, all, nil)
	if err == nil {
		e.opt.Crash("plan.after_commit")
	}
	return slices.DeleteFunc(slices.Clone(claim.Tickets), func(ticket outbox.Ticket) bool {
		return slices.ContainsFunc(all, func(t *transition) bool { return t.errorOf(err) == nil && t.IsStarted && t.ID == ticket.ID })
	})
}

// blueprintOf is nil unless a ticket starts an ordinary run now. Its input must be small, since it is kept.
func (e *Engine) blueprintOf(ctx context.Context, t outbox.NewTicket) *runs.Blueprint {
	if !t.NotBefore.IsZero() || len(t.Payload) > largestRun || !runs.IsOrdinaryStart(t) {
		return nil
	}
	blueprint := e.relay.Blueprint(ctx, t.EffectType)
	if blueprint == nil || !utf8.ValidString(t.Payload) || !json.Valid([]byte(t.Payload)) {
		return nil
	}
	return blueprint
}

func withStart(blueprint *runs.Blueprint, start runs.Start) *transition {
	t := withoutPlan(blueprint.NewRun(start.Ticket))
	t.Start = &start
	return t
}

// planStart plans a queued run twice: as it joins its queue, and as if it got its turn at once.
func (e *Engine) planStart(t *transition, syncAppDB func() error) {
	planned := e.relay.Plan(t.DueRun, false)
	if t.Run.Queued {
		withTurn, hasOnlyJoined := planned.WithTurn()
		if !hasOnlyJoined {
			return
		}
		t.Start.Queued, t.DueRun = &planned, withTurn
		e.prepare(t, e.relay.Plan(withTurn, false), syncAppDB)
		return
	}
	e.prepare(t, planned, syncAppDB)
}

// markStart notes a start whose first plan runs jq, until unmark. If that has killed an earlier process, the start commits first, and
// the planner counts its crashes. So does every such start on PostgreSQL, where a mark costs more than a commit.
func (e *Engine) markStart(blueprint *runs.Blueprint, key string) (unmark func(), mayPlan bool) {
	if !e.startsWithJQ(blueprint.Definition) {
		return func() {}, true
	}
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(key))         // it never fails
	mark := int64(hash.Sum64()%1e17)*4 + 1 // the planner's marks are multiples of 4
	if e.opt.DB.HasOptimisticTx() || slices.Contains(e.opt.Holder.LeftMarks(), mark) {
		return nil, false
	}
	end := e.opt.Holder.Mark(mark)
	return func() { end(false) }, true
}

func (e *Engine) startsWithJQ(d workflow.Definition) bool {
	return d.MaxRunsBy != "" || slices.ContainsFunc(d.Steps, func(s workflow.Step) bool {
		hasExpression := s.Payload != "" || s.When != "" || s.Each != "" || s.NotBefore != ""
		return len(s.After) == 0 && (hasExpression || !e.relay.IsPlain(s.Effect))
	})
}
