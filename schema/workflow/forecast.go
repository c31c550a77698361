package workflow

import (
	"cmp"
	"context"
	"slices"
	"time"
)

// A forecast replays what is left of an unfinished run. It begins with the run's real tickets, and takes each open one as done with
// a missing result.

// Forecast is what a run may still do.
type Forecast struct {
	Parts
	SentAtOnce []string // the steps that would go out now, and are not due yet
}

// Schedule has the times of a step's unsent tickets.
type Schedule struct {
	AddedAt   time.Time
	NotBefore time.Time // the zero time without one
}

// Forecast is that of a run which keeps its definition. The error is that of Plan.Err.
func (rp *Replayer) Forecast(ctx context.Context, record Record) (Forecast, error) {
	return rp.forecast(ctx, record.Own, record, Refresh{})
}

// ForecastRefresh is that of a run which gets today's definition. The misfit names the first expression that would then fail, and
// that does not fail in the same way without the refresh.
func (rp *Replayer) ForecastRefresh(ctx context.Context, todays *Workflow, record Record, changes Refresh) (Forecast, *Misfit, error) {
	refreshed, err := rp.forecast(ctx, todays, record, changes)
	var failing []Part
	for name, part := range refreshed.Parts {
		if part.Error != "" && !part.IsRefused { // the process that refreshes may not know the effect
			failing = append(failing, name)
		}
	}
	if err != nil {
		return refreshed, nil, err
	}
	if len(failing) == 0 {
		return refreshed, nil, nil
	}
	kept, err := rp.Forecast(ctx, record)
	slices.SortFunc(failing, todays.definition.CompareParts)
	for _, name := range failing {
		if part := refreshed.Parts[name]; part.FailsAnew(kept.Parts[name]) {
			return refreshed, &Misfit{Code: MisfitStop, Step: name.Step, Name: part.Error}, err
		}
	}
	return refreshed, nil, err
}

func (rp *Replayer) forecast(ctx context.Context, w *Workflow, record Record, changes Refresh) (Forecast, error) {
	if record.Ending {
		return Forecast{}, nil
	}
	record.Tickets = changes.remaining(record.Tickets)
	r := rp.begin(w, record, record.Tickets)
	r.isForecast = true
	_, r.skipsUndos = r.pivotTicket(Done)
	if changes.ForgetsLimitValue || record.LacksLimitValue {
		r.limit(ctx)
	}
	f := Forecast{Parts: r.parts}
	takesTime := map[*step]bool{}
	for _, s := range w.steps {
		switch {
		case !r.isReady(s):
			takesTime[s] = r.goOn(ctx, s)
		case !record.RollingBack:
			r.step(ctx, s)
			part := r.parts[Part{Step: s.Name, Key: PayloadKey}]
			_, hasSignal := record.Signals[s.Signal]
			takesTime[s] = r.tickets[s.Name][0].Status == Done && (s.Signal == "" || !hasSignal)
			isNext := record.mayGoForward() && !slices.ContainsFunc(s.ancestors, func(a *step) bool { return takesTime[a] })
			if isNext && s.Signal == "" && len(part.Values) > 0 && r.becomesDue(s, part, changes) {
				f.SentAtOnce = append(f.SentAtOnce, s.Name)
			}
		}
	}
	if !record.RollingBack {
		r.end(ctx)
	}
	return f, cmp.Or(ctx.Err(), r.loadErr)
}

// remaining returns the tickets that a refresh leaves, without the undos that may be built anew.
func (changes Refresh) remaining(tickets []Ticket) (all []Ticket) {
	for _, t := range tickets {
		isDropped := slices.ContainsFunc(changes.Drop, func(d DroppedStep) bool { return d.Step == t.Step && d.Undo == t.Undo })
		if slices.Contains(changes.Accepted, t.Ref) {
			t.Verdict = Passes
		}
		if !isDropped && (!t.Undo || !t.isOpen()) {
			all = append(all, t)
		}
	}
	return all
}

func (t Ticket) isOpen() bool {
	return t.Status == Unsent || t.Status == InFlight || t.Status == Waiting || t.needsPerson()
}

// goOn replays the rest of a step that has begun, and reports whether it has open tickets. Those may get new payloads.
func (r *replay) goOn(ctx context.Context, s *step) (isOpen bool) {
	tickets := r.tickets[s.Name]
	mayBeRebuilt := func(t Ticket) bool { return t.isOpen() && t.Child == "" }
	if s.Signal == "" && !r.run.RollingBack && slices.ContainsFunc(tickets, mayBeRebuilt) {
		var planned []NewTicket
		r.part(ctx, s, PayloadKey, func() (_ Replayed, wait *Wait) {
			planned, _, wait = r.requestsOf(ctx, s)
			return requestsPart(planned), wait
		})
		r.children(ctx, s, planned)
	}
	for i, t := range tickets {
		isWithdrawn := r.run.RollingBack && t.Status != InFlight && t.Status != InDoubt
		if t.isOpen() && !isWithdrawn {
			t.Status = Done
			tickets[i], isOpen = r.withSignal(s, t), true
		}
	}
	if len(tickets) > 0 && !r.run.RollingBack {
		r.verdicts(ctx, s)
	}
	r.undos(ctx, s)
	return isOpen
}

// becomesDue reports whether a step that is planned now would go out now, and has no ticket that is due already.
func (r *replay) becomesDue(s *step, part Replayed, changes Refresh) bool {
	now := r.run.Now
	old, isPending := r.record.Pending[s.Name]
	if isPending && !old.NotBefore.After(now) {
		return false
	}
	began := now
	for _, dropped := range changes.Drop {
		if dropped.Ref != (Ref{Step: s.Name}) || dropped.NewDelay == 0 || !isPending {
			continue
		}
		began = old.AddedAt
		if dropped.OldDelay > 0 {
			began = old.NotBefore.Add(-dropped.OldDelay)
		}
	}
	return !part.NotBefore.After(now) && !began.Add(part.Delay).After(now)
}
