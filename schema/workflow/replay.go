package workflow

import (
	"cmp"
	"context"
	"slices"
)

// A replay plans a recorded run from its start, under any definition. Each step gets the result that was recorded for it. A step
// without one counts as done with a missing result, so the replay goes on past it and invents no data.

// Record is a real run with its results.
type Record struct {
	Run
	Definition Definition // which has made its tickets

	ChangedChildren []string // the workflows whose recorded outputs say nothing to the definition that is replayed
}

// Part names what one group of expressions builds.
type Part struct {
	Step string // "" for the workflow's own keys
	Key  string // one of the constants below
}

// The keys of parts. PayloadKey stands for all that decides a step's requests.
const (
	PayloadKey  = "payload"
	FailWhenKey = "fail-when"
	UndoKey     = "undo-payload"
	OutputKey   = "output"
	AgainKey    = "again"
	LimitKey    = "max-runs-by"
)

// Replayed is what has become of a part. The zero value says that the run did not get there.
type Replayed struct {
	IsReached bool
	Values    []string // JSON: the payloads, or the one value of another key. A step that is skipped has none
	IsPrivate bool     // they may hold personal data

	Error       string // of its expression
	LacksResult string // the step whose result it reads, and which has none to replay
}

// replay is one call of Replay.
type replay struct {
	*planner
	record Record
	parts  map[Part]Replayed
}

// Replay returns the parts that the run reaches. It has the undo of every step that is sent, as if the run were rolled back. Unlike a
// plan, it goes on past an expression that fails. The error is that of Plan.Err.
func (w *Workflow) Replay(ctx context.Context, record Record) (map[Part]Replayed, error) {
	run := record.Run
	run.Tickets, run.Effects, run.Workflows = nil, map[string]bool{}, map[string]bool{w.definition.Name: true}
	for _, s := range w.steps {
		run.Effects[s.Effect], run.Effects[s.Undo], run.Workflows[s.Workflow] = true, true, true
	}
	r := replay{planner: w.newPlanner(run), record: record, parts: map[Part]Replayed{}}
	if w.maxRunsBy != nil {
		r.part(Part{Key: LimitKey}, func() (Replayed, *Wait) {
			value, wait := r.limitValue(ctx)
			return Replayed{Values: []string{encode(value)}}, wait
		})
	}
	for _, s := range w.steps {
		if r.haveEnded(s.parents) {
			r.step(ctx, s)
		}
	}
	if r.haveEnded(w.steps) {
		r.end(ctx)
	}
	return r.parts, cmp.Or(ctx.Err(), r.loadErr)
}

// part gives each part the budget of a whole plan.
func (r replay) part(name Part, evaluate func() (Replayed, *Wait)) Replayed {
	r.meter, r.plan, r.results, r.input = newMeter(r.run.Budget, r.run.Now), Plan{}, decodedResults{}, nil
	defer r.meter.stop()
	part, wait := evaluate()
	switch {
	case wait == nil:
	case wait.Cause == WaitsMissingResult:
		part = Replayed{LacksResult: wait.Step}
	default:
		part = Replayed{Error: cmp.Or(wait.Detail, string(wait.Cause))}
	}
	part.IsReached = true
	part.IsPrivate = part.IsPrivate || (name.Step == "" && r.run.hasPrivateData())
	r.parts[name] = part
	return part
}

func (r replay) step(ctx context.Context, s *step) {
	var planned []NewTicket
	var pass Status
	part := r.part(Part{Step: s.Name, Key: PayloadKey}, func() (_ Replayed, wait *Wait) {
		planned, pass, wait = r.ticketsOf(ctx, s)
		if pass == Waiting {
			planned, pass = []NewTicket{{Ref: Ref{Step: s.Name}, Payload: "null"}}, ""
		}
		return requestsPart(planned), wait
	})
	switch {
	case pass != "":
		r.tickets[s.Name] = []Ticket{{Ref: Ref{Step: s.Name}, Status: pass}}
	case part.Error != "" || part.LacksResult != "":
		r.tickets[s.Name] = []Ticket{{Ref: Ref{Step: s.Name}, Status: Done, Verdict: Passes}}
	default:
		r.tickets[s.Name] = r.outcomes(s, planned)
		r.verdicts(ctx, s)
		r.undos(ctx, s)
	}
}

func requestsPart(tickets []NewTicket) (part Replayed) {
	for _, t := range tickets {
		part.Values = append(part.Values, t.Payload)
		part.IsPrivate = part.IsPrivate || t.Private
	}
	return part
}

// outcomes takes the recorded ones only from a step that has given the same kind of results for the same elements. A required step
// that has failed counts as done, since another payload may succeed.
func (r replay) outcomes(s *step, planned []NewTicket) (all []Ticket) {
	own := r.record.Definition.step(s.Name)
	recorded := slices.DeleteFunc(slices.Clone(r.record.Tickets), func(t Ticket) bool { return t.Step != s.Name || t.Undo })
	hasSameResults := len(UnreplayableKeys(changedKeys(own, s.Step))) == 0 && !slices.Contains(r.record.ChangedChildren, s.Workflow)
	isComparable := hasSameResults && len(recorded) == len(planned)
	for i, added := range planned {
		t := Ticket{Ref: added.Ref, Status: Done, Element: added.Element}
		switch {
		case !isComparable:
		case recorded[i].hasHappened():
			t.Result = r.loaded(recorded[i]).Result
		case s.Optional && recorded[i].hasFailed() && (!r.record.RollingBack || recorded[i].Status == TimedOut):
			t.Status = recorded[i].Status
		}
		if t.Status == Done && s.Signal != "" {
			t.Result = cmp.Or(t.Result, r.record.Signals[s.Signal])
		}
		if s.OnlyWakes {
			t.Result = "null"
		}
		all = append(all, t)
	}
	return all
}

// UnreplayableKeys picks those of a step's changed keys after which its recorded results say nothing.
func UnreplayableKeys(changed []string) []string {
	return slices.DeleteFunc(slices.Clone(changed), func(key string) bool {
		return !slices.Contains([]string{"effect", "signal", "workflow", "each", "result", "only-wakes"}, key)
	})
}

// ChangesOutput reports whether a workflow's runs may give their parents another output. By default that has the steps' results.
func ChangesOutput(before, after Definition) bool {
	return slices.ContainsFunc(Changes(before, after), func(c Change) bool {
		changesResults := c.Removed || len(UnreplayableKeys(c.Keys)) > 0
		return slices.Contains(c.Keys, "output") || (after.Output == "" && changesResults)
	})
}

// verdicts lets a result pass that can't be judged.
func (r replay) verdicts(ctx context.Context, s *step) {
	tickets := r.tickets[s.Name]
	r.part(Part{Step: s.Name, Key: FailWhenKey}, func() (Replayed, *Wait) {
		wait := r.judge(ctx, s)
		fails := slices.ContainsFunc(tickets, func(t Ticket) bool { return t.Verdict == Fails })
		return Replayed{Values: []string{encode(fails)}}, wait
	})
	for i, t := range tickets {
		tickets[i].Verdict = cmp.Or(t.Verdict, Passes)
	}
}

func (r replay) undos(ctx context.Context, s *step) {
	done := slices.DeleteFunc(slices.Clone(r.tickets[s.Name]), func(t Ticket) bool { return t.Status != Done })
	if s.Undo == "" || len(done) == 0 {
		return
	}
	r.part(Part{Step: s.Name, Key: UndoKey}, func() (Replayed, *Wait) {
		var undos []NewTicket
		r.buildUndos(ctx, s, done, &undos)
		if r.plan.Wait.Cause != "" {
			return Replayed{}, &r.plan.Wait
		}
		return requestsPart(undos), nil
	})
}

func (r replay) end(ctx context.Context) {
	var next *NewTicket
	if r.workflow.again != nil {
		again := r.part(Part{Key: AgainKey}, func() (_ Replayed, wait *Wait) {
			next, wait = r.nextRun(ctx)
			if next == nil {
				return Replayed{}, wait
			}
			return requestsPart([]NewTicket{*next}), wait
		})
		if next != nil || again.Error != "" || again.LacksResult != "" {
			return
		}
	}
	if r.workflow.definition.Output != "" {
		r.part(Part{Key: OutputKey}, func() (Replayed, *Wait) {
			wait := r.giveOutput(ctx)
			return Replayed{Values: []string{r.output}}, wait
		})
	}
}
