package workflow

import "slices"

// Ended is a run as Keep sees it.
type Ended struct {
	Definition Definition
	Tickets    []Ticket

	// Repeatable names the steps that a rerun does again unless a kept step depends on them. A GET is one in any case.
	Repeatable map[string]bool
	// HalfDone lists its unfinished children that have steps to keep.
	HalfDone []Ref
}

// Keep chooses what a rerun takes over from an ended run: the tickets that stay done, and the skipped steps before them. The tickets
// come back as the rerun is to have them. resumed are those of Ended.HalfDone that the rerun starts on the same basis.
func Keep(e Ended, todays Definition) (kept []Ticket, resumed []Ref) {
	k := newKeeper(e, todays)
	resumed = slices.DeleteFunc(slices.Clone(e.HalfDone), func(child Ref) bool { return !k.mayResume(child) })
	isKept := k.chooseSteps(resumed)
	for _, s := range todays.Steps {
		if isKept[s.Name] {
			kept = append(kept, k.takeOver(s)...)
		}
	}
	return kept, resumed
}

// LeavesNothing reports whether a rerun with these kept tickets would only complete as the run has.
func LeavesNothing(e Ended, todays Definition, kept []Ticket) bool {
	k := newKeeper(e, todays)
	hasWork := func(s Step) bool {
		own := k.own.step(s.Name)
		isKept := slices.ContainsFunc(kept, func(t Ticket) bool { return t.Step == s.Name })
		if k.isSkipped(s.Name) {
			return !isKept && (s.When != own.When || s.Each != own.Each)
		}
		return !isKept || k.runsAgain(s.Name) || s.FailWhen != own.FailWhen
	}
	endsTheSame := k.own.Again == todays.Again && k.own.Output == todays.Output
	return endsTheSame && !slices.ContainsFunc(todays.Steps, hasWork)
}

// keeper is one call of Keep.
type keeper struct {
	own, todays Definition
	repeatable  map[string]bool
	tickets     map[string][]Ticket // by step, without the undos
	hasUndo     map[string]bool     // the steps with an undo ticket
}

func newKeeper(e Ended, todays Definition) keeper {
	k := keeper{own: e.Definition, todays: todays, repeatable: e.Repeatable, tickets: map[string][]Ticket{}, hasUndo: map[string]bool{}}
	for _, t := range e.Tickets {
		if t.Undo {
			k.hasUndo[t.Step] = true
		} else {
			k.tickets[t.Step] = append(k.tickets[t.Step], t)
		}
	}
	return k
}

func (k keeper) chooseSteps(resumed []Ref) (isKept map[string]bool) {
	isKept = map[string]bool{}
	keep := func(names ...string) {
		for _, name := range names {
			isKept[name] = true
		}
	}
	for _, child := range resumed {
		keep(k.ancestors(child.Step)...)
	}
	var wakes []string
	for _, s := range k.todays.Steps {
		switch {
		case k.isRepeatable(s.Name), !k.mayKeep(s.Name), slices.ContainsFunc(k.ancestors(s.Name), k.runsAgain):
		case s.OnlyWakes:
			wakes = append(wakes, s.Name)
		default:
			keep(append(k.ancestors(s.Name), s.Name)...)
		}
	}
	isRepeated := func(name string) bool { return k.isRepeatable(name) && !k.isSkipped(name) && !isKept[name] }
	for _, name := range wakes {
		if !slices.ContainsFunc(k.ancestors(name), isRepeated) {
			keep(append(k.ancestors(name), name)...)
		}
	}
	return isKept
}

// isRepeatable reports whether a step is done again unless a kept step has acted on it. Its old result, such as a balance, may be stale.
func (k keeper) isRepeatable(name string) bool {
	return k.repeatable[name] || (k.own.step(name).ReadOnly && k.todays.step(name).ReadOnly)
}

func (k keeper) mayResume(child Ref) bool {
	own, todays := k.own.step(child.Step), k.todays.step(child.Step)
	startsTheSame := own.Workflow == todays.Workflow && own.Each == todays.Each
	return startsTheSame && !slices.ContainsFunc(k.ancestors(child.Step), k.runsAgain)
}

// IsUnfinishedChild reports whether a ticket's child has ended without completing, and no operator has finished its work.
func (t Ticket) IsUnfinishedChild() bool {
	return t.Child != "" && t.Child != ChildCompleted && !t.hasHappened()
}

// ancestors goes by both definitions. A step's request was built from its earlier ancestors, and it must not precede today's.
func (k keeper) ancestors(name string) []string {
	found := []string{name}
	for i := 0; i < len(found); i++ {
		for _, parent := range slices.Concat(k.own.step(found[i]).After, k.todays.step(found[i]).After) {
			if !slices.Contains(found, parent) {
				found = append(found, parent)
			}
		}
	}
	return found[1:]
}

// mayKeep reports whether a step has a done ticket that still means the same today. It does not look at other steps.
func (k keeper) mayKeep(name string) bool {
	own, todays := k.own.step(name), k.todays.step(name)
	doesTheSame := own.Effect == todays.Effect && own.Signal == todays.Signal && own.Workflow == todays.Workflow && own.Undo == todays.Undo
	// A signal that only wakes has stored null in place of its data.
	givesTheSame := own.Result == todays.Result && own.Each == todays.Each && (!own.OnlyWakes || todays.OnlyWakes)
	hasFailed := slices.ContainsFunc(k.tickets[name], func(t Ticket) bool { return t.Verdict == Fails })
	// Even an undo that was discarded counts, since an operator may have done its work by hand.
	staysDone := !k.hasUndo[name] && slices.ContainsFunc(k.tickets[name], Ticket.hasHappened)
	return doesTheSame && givesTheSame && !hasFailed && staysDone
}

func (k keeper) isSkipped(name string) bool {
	return slices.ContainsFunc(k.tickets[name], func(t Ticket) bool { return t.Status == Skipped || t.Status == Empty })
}

// runsAgain reports whether the rerun has to do some of a step, whatever is kept before it.
func (k keeper) runsAgain(name string) bool {
	if k.isSkipped(name) {
		return false
	}
	tickets := k.tickets[name]
	isPartlyDone := len(tickets) < elementsOf(tickets) || slices.ContainsFunc(tickets, func(t Ticket) bool { return !t.hasHappened() })
	return isPartlyDone || !k.mayKeep(name)
}

func (k keeper) takeOver(s Step) (kept []Ticket) {
	tickets := k.tickets[s.Name]
	if k.isSkipped(s.Name) {
		return []Ticket{{Ref: tickets[0].Ref, Status: tickets[0].Status}}
	}
	for _, t := range tickets {
		if !t.hasHappened() {
			continue
		}
		taken := Ticket{Ref: t.Ref, Status: Done, Elements: elementsOf(tickets)}
		if s.FailWhen == k.own.step(s.Name).FailWhen { // otherwise today's has yet to judge the result
			taken.Verdict = t.Verdict
		}
		kept = append(kept, taken)
	}
	return kept
}

// elementsOf is the number of tickets that a step has once all are planned.
func elementsOf(tickets []Ticket) int {
	n := len(tickets)
	for _, t := range tickets {
		n = max(n, t.Elements)
	}
	return n
}

// step returns the zero value for a name that the definition lacks.
func (d Definition) step(name string) Step {
	for _, s := range d.Steps {
		if s.Name == name {
			return s
		}
	}
	return Step{}
}

// Unsettled returns the tickets of an ended run that are in doubt, and those that would take effect twice unless a rerun kept them.
// A child that is not compensated is among the latter, and its own tickets decide.
func (d Definition) Unsettled(tickets []Ticket, atLeastOnce map[string]bool) (inDoubt, standing []Ticket) {
	isUndone := map[Ref]bool{}
	for _, t := range tickets {
		if t.Undo && t.hasHappened() {
			isUndone[Ref{Step: t.Step, Item: t.Item}] = true
		}
	}
	for _, t := range tickets {
		s := d.step(t.Step)
		mayRepeat := s.Signal != "" || s.ReadOnly || atLeastOnce[s.Effect]
		isOpen := t.Status == Unsent || t.Status == InFlight
		mayHaveHappened := t.Status == InDoubt || t.Status == Abandoned
		doubtMatters := t.Undo || (!mayRepeat && t.Child != ChildFailed)
		switch {
		case isOpen, mayHaveHappened && doubtMatters:
			inDoubt = append(inDoubt, t)
		case t.Undo, isUndone[t.Ref], mayRepeat:
		case t.hasHappened(), t.Child != "":
			standing = append(standing, t)
		}
	}
	return inDoubt, standing
}

// lacksElements reports whether a rerun has kept some elements of a step, and has yet to add the others.
func (p *planner) lacksElements(s *step) bool {
	return len(p.tickets[s.Name]) < elementsOf(p.tickets[s.Name])
}

// withoutKept leaves out the tickets of a step that a rerun has kept. Those are known by their positions, so the step must have the
// same elements as before.
func (p *planner) withoutKept(s *step, all []NewTicket) ([]NewTicket, *Wait) {
	differs := &Wait{Cause: WaitsExpression, Ref: Ref{Step: s.Name}, Detail: "its when or each no longer gives the elements that were kept"}
	kept := p.tickets[s.Name]
	if len(all) != elementsOf(kept) {
		return nil, differs
	}
	isKept := map[int]bool{}
	for _, t := range kept {
		isKept[t.Item] = true
		if all[t.Item].Element == "" {
			continue
		}
		element := p.loaded(t).Element
		if element != "" && element != all[t.Item].Element {
			return nil, differs
		}
	}
	return slices.DeleteFunc(all, func(t NewTicket) bool { return isKept[t.Item] }), nil
}
