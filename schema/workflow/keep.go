package workflow

import "slices"

// Keep chooses what a rerun takes over from an ended run: the tickets that stay done, and the skipped steps before them. own is that
// run's definition. The tickets come back as the rerun is to have them.
func Keep(own, todays Definition, tickets []Ticket) (kept []Ticket) {
	k := keeper{own: own, todays: todays, tickets: map[string][]Ticket{}, hasUndo: map[string]bool{}}
	for _, t := range tickets {
		if t.Undo {
			k.hasUndo[t.Step] = true
		} else {
			k.tickets[t.Step] = append(k.tickets[t.Step], t)
		}
	}
	isKept := k.chooseSteps()
	for _, s := range todays.Steps {
		if isKept[s.Name] {
			kept = append(kept, k.takeOver(s)...)
		}
	}
	return kept
}

// keeper is one call of Keep.
type keeper struct {
	own, todays Definition
	tickets     map[string][]Ticket // by step, without the undos
	hasUndo     map[string]bool     // the steps with an undo ticket
}

func (k keeper) chooseSteps() (isKept map[string]bool) {
	isKept = map[string]bool{}
	keep := func(name string) {
		isKept[name] = true
		for _, ancestor := range k.ancestors(name) {
			isKept[ancestor] = true
		}
	}
	var wakes []string
	for _, s := range k.todays.Steps {
		onlyReads := s.ReadOnly && k.own.step(s.Name).ReadOnly // so it is read again, unless a kept step has acted on it
		switch {
		case onlyReads, !k.mayKeep(s.Name), slices.ContainsFunc(k.ancestors(s.Name), k.runsAgain):
		case s.OnlyWakes:
			wakes = append(wakes, s.Name)
		default:
			keep(s.Name)
		}
	}
	isReadAgain := func(name string) bool { return k.own.step(name).ReadOnly && !k.isSkipped(name) && !isKept[name] }
	for _, name := range wakes {
		if !slices.ContainsFunc(k.ancestors(name), isReadAgain) {
			keep(name)
		}
	}
	return isKept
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
		switch {
		case slices.Contains([]Status{Unsent, InFlight, InDoubt, Abandoned}, t.Status):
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
