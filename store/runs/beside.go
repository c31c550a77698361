package runs

import "comanda/schema/workflow"

// A child's undo may take back the payment for a parcel that its parent has shipped beside it. This file finds such a step.

// readStepsBeside sets workflow.Parent.IrreversibleBeside for the children that roll back.
func (tx *Tx) readStepsBeside(all []DueRun) error {
	finder := besideFinder{tx, definitionCache{}, map[childStep]string{}}
	for _, d := range all {
		if d.Run.Parent == nil || !d.Run.RollingBack {
			continue
		}
		step, err := finder.find(d.first, workflow.MaxDepth)
		if err != nil {
			return err
		}
		d.Run.Parent.IrreversibleBeside = step
	}
	return nil
}

// besideFinder reads a parent once for all children of one step.
type besideFinder struct {
	tx          *Tx
	definitions definitionCache
	found       map[childStep]string
}

// find takes the ticket that has started a child, and goes up some levels.
func (f besideFinder) find(ticket int64, levels int) (string, error) {
	above, isStep, err := f.tx.stepAbove(ticket)
	if err != nil {
		return "", err
	}
	if !isStep || levels == 0 {
		return "", nil
	}
	name, isKnown := f.found[above.childStep]
	if isKnown {
		return name, nil
	}
	step, err := f.definitions.step(f.tx, above.digest, above.name)
	if err != nil {
		return "", err
	}
	if step.Optional && !above.isStopping {
		return "", nil // the parent goes on without the child
	}
	name, err = f.tx.irreversibleBeside(above.childStep, f.definitions[above.digest])
	if err != nil {
		return "", err
	}
	if name == "" {
		name, err = f.find(above.ticket, levels-1)
	}
	f.found[above.childStep] = name
	return name, err
}

func (tx *Tx) irreversibleBeside(child childStep, d workflow.Definition) (string, error) {
	beside := d.StepsBeside(child.name)
	if len(beside) == 0 {
		return "", nil
	}
	effects, err := tx.effectsOf(d)
	if err != nil {
		return "", err
	}
	read, err := tx.withTickets([]DueRun{{ID: child.parent, ticketIDs: map[workflow.Ref]int64{}}}, valueChoice{})
	if err != nil {
		return "", err
	}
	parent := &read[0]
	parent.Run.AtLeastOnce = effects.atLeastOnce
	err = tx.readForRollback(parent)
	if err != nil {
		return "", err
	}
	name := d.FirstIrreversible(beside, parent.Run)
	if name == "" {
		return "", nil
	}
	return d.Name + "/" + name, nil
}
