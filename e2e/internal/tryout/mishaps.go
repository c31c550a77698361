package tryout

import (
	"fmt"
	"slices"

	"comanda/handlers/settings/config"
	"comanda/schema/workflow"
	"comanda/store/runs"
)

type mishapKind int

const (
	noMishap mishapKind = iota
	isRejected
	staysInDoubt
	failsWhen
	signalIsMissing
	signalIsLate
	isCancelled
)

// mishap is the one thing that goes wrong in a play. It names its step by the run's key, which is the same in every play.
type mishap struct {
	kind  mishapKind
	title string

	workflow, runKey string
	ref              workflow.Ref
	element          string // JSON; "" without each
	isDiscarded      bool   // with isRejected: an operator then discards the ticket
}

const allGoesWell = "all goes well"

func (m mishap) hits(kind mishapKind, runKey string, ref workflow.Ref) bool {
	return m.kind == kind && m.runKey == runKey && m.ref == ref
}

// mishapsOf lists what can go wrong on the good path. The cancellations come last.
func mishapsOf(root *run) []mishap {
	var failures, cancellations []mishap
	for _, m := range root.mishaps(false) {
		if m.kind == isCancelled {
			cancellations = append(cancellations, m)
		} else {
			failures = append(failures, m)
		}
	}
	return append(failures, cancellations...)
}

// mishaps takes the first and the last element of an each.
func (r *run) mishaps(hasDeadline bool) (all []mishap) {
	for _, s := range r.Definition.Steps {
		rows := slices.DeleteFunc(r.rowsOf(s.Name), func(row runs.RunStep) bool { return !hasBegun(row) })
		if len(rows) > 2 {
			rows = []runs.RunStep{rows[0], rows[len(rows)-1]}
		}
		for _, row := range rows {
			all = append(all, r.mishapsAt(s, row.Ref, hasDeadline || r.Definition.Deadline != "")...)
		}
	}
	if r.next != nil {
		all = append(all, r.next.mishaps(hasDeadline)...)
	}
	return all
}

func hasBegun(t runs.RunStep) bool {
	neverSent := []workflow.Status{workflow.Unsent, workflow.Discarded, workflow.Parked}
	return t.TicketID != 0 && !slices.Contains(neverSent, t.Status)
}

func (r *run) mishapsAt(s workflow.Step, ref workflow.Ref, hasDeadline bool) (all []mishap) {
	add := func(kind mishapKind, format string) {
		title := fmt.Sprintf(format, r.label(ref))
		all = append(all, mishap{kind: kind, title: title, workflow: r.Workflow, runKey: r.Key, ref: ref})
	}
	child := r.children[ref]
	switch {
	case child != nil:
		all = child.mishaps(hasDeadline)
	case s.Signal == "":
		add(isRejected, "%s is rejected")
		if s.WaitsAtRejection() {
			add(isRejected, "%s is rejected and discarded")
			all[len(all)-1].isDiscarded = true
		}
		add(staysInDoubt, "%s stays in doubt")
	case s.Timeout != "" || hasDeadline:
		add(signalIsMissing, "%s times out")
		add(signalIsLate, "%s comes late")
	default:
		add(signalIsMissing, "%s never comes")
	}
	if s.FailWhen != "" {
		add(failsWhen, "%s fails by fail-when")
		elements := r.elementsOf(s)
		if ref.Item < len(elements) {
			all[len(all)-1].element = encode(elements[ref.Item])
		}
	}
	if child == nil && ref.Item == 0 { // the elements of a step are planned together
		add(isCancelled, "cancelled before %s")
	}
	return all
}

// definitions returns the workflows with a forced fail-when, and with chains that end after their second run. The user's own
// expressions are still evaluated, so their faults show.
func (m mishap) definitions(original []config.Workflow) []config.Workflow {
	all := slices.Clone(original)
	for i := range all {
		w := &all[i]
		w.Members = workflow.NeedsNoMembers // memberCheck judges that
		if w.Again != "" {
			w.Again = fmt.Sprintf("(%s\n) | if $run | endswith(\":run-2\") then null else . end", w.Again)
		}
		if m.kind != failsWhen || w.Name != m.workflow {
			continue
		}
		isHit := "$run == " + encode(m.runKey)
		if m.element != "" {
			isHit += " and .item == " + m.element
		}
		w.Steps = slices.Clone(w.Steps)
		s := &w.Steps[slices.IndexFunc(w.Steps, func(s workflow.Step) bool { return s.Name == m.ref.Step })]
		s.FailWhen = fmt.Sprintf("(%s\n) or (%s)", s.FailWhen, isHit)
	}
	return all
}
