package workflows

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"
)

// This file is the rules of workflows as an observer of the services and of the operator would check them. It imports nothing
// of comanda.

// node is a step of a random graph.
type node struct {
	name      string
	parents   []*node
	effect    string
	isSkipped bool
	hasEach   bool
	items     int // its tickets: 1 without each
	delay     time.Duration
	hasUndo   bool
	optional  bool
	isPivot   bool

	waitsAtRejection bool
}

func (n *node) dependsOn(other *node) bool { return slices.Contains(n.ancestors(), other) }

func (n *node) ancestors() (all []*node) {
	for _, parent := range n.parents {
		all = append(all, parent)
		all = append(all, parent.ancestors()...)
	}
	return all
}

// job names one ticket. Its payload has these fields.
type job struct {
	Run  string `json:"run"`
	Step string `json:"step"`
	Item int    `json:"item"`
	Undo bool   `json:"undo"`
}

// result has values that a float, careless escaping or the masking of a URL's query would change. It is written as
// json.Marshal would write it.
func (j job) result() string {
	return fmt.Sprintf(`{"id":"warehouse-%s/%s/%d","serial":9007199254740993,"text":" a\"ñ\\ "}`, j.Run, j.Step, j.Item)
}

// facts are what has become of a job.
type facts struct {
	key       string    // under which it has happened, or ""
	at        time.Time // when it has happened
	inDoubt   bool      // comanda has sent it, and can't know the outcome
	confirmed bool      // comanda has learnt that it has happened
	givenUp   bool      // it has failed for good
	inFlight  bool      // its service has the request, and has not responded yet
	rejected  bool      // with no send in doubt, and the operator has not retried it
	resolved  bool      // by the operator, and not sent since
	accepted  bool      // it was confirmed when the operator cancelled the run, or continued the rollback

	rejectionsInDoubt int // in a row, since the operator's last retry
}

// model is one run.
type model struct {
	name      string
	nodes     []*node
	began     time.Time
	jobs      map[job]*facts
	rollsBack bool
	cancelled bool // which has begun the rollback
	ending    bool // the operator has ended the run as it stands
	faults    []string
}

func (m *model) fault(format string, args ...any) {
	m.faults = append(m.faults, fmt.Sprintf(format, args...))
}

func (m *model) of(j job) *facts {
	if m.jobs[j] == nil {
		m.jobs[j] = &facts{}
	}
	return m.jobs[j]
}

func (m *model) node(name string) *node {
	return m.nodes[slices.IndexFunc(m.nodes, func(n *node) bool { return n.name == name })]
}

func (m *model) jobsOf(n *node) (all []job) {
	if n.isSkipped {
		return nil
	}
	for item := range n.items {
		all = append(all, job{Run: m.name, Step: n.name, Item: item})
	}
	return all
}

func (m *model) hasUndo() bool {
	return slices.ContainsFunc(m.nodes, func(n *node) bool { return n.hasUndo })
}

func (m *model) anyJob(n *node, fits func(*facts) bool) bool {
	return slices.ContainsFunc(m.jobsOf(n), func(j job) bool { return fits(m.of(j)) })
}

func (m *model) anyPivot(fits func(*facts) bool) bool {
	return slices.ContainsFunc(m.nodes, func(n *node) bool { return n.isPivot && m.anyJob(n, fits) })
}

func (f *facts) hasHappened() bool { return f.key != "" }

func (m *model) isPastPivot() bool { return m.anyPivot(func(f *facts) bool { return f.confirmed }) }

func (m *model) awaitsPivot() bool {
	return !m.isPastPivot() && m.anyPivot(func(f *facts) bool { return f.inFlight || f.inDoubt })
}

// isStopped reports whether the run no longer wants a job.
func (m *model) isStopped(j job) bool { return m.ending || (m.rollsBack && !j.Undo) }

// isAbandoned reports whether the run goes on without learning a job's outcome.
func (m *model) isAbandoned(j job) bool {
	n := m.node(j.Step)
	return m.isStopped(j) && n.optional && !n.hasUndo && n.effect == "repeated"
}

// needsConsent reports whether undoing basis would surprise the operator: a step after it or beside it, which can't be undone, is
// done, and the operator has not seen that. An at-least-once step counts only in a cancelled run, and only after basis.
func (m *model) needsConsent(basis, later *node) bool {
	isIrreversible := !later.hasUndo && !later.optional
	isNews := m.anyJob(later, func(f *facts) bool { return f.hasHappened() && !f.accepted })
	wouldBeUndone := basis.hasUndo && m.anyJob(basis, (*facts).hasHappened)
	isAtStake := !basis.dependsOn(later)
	if later.effect == "repeated" {
		isAtStake = m.cancelled && later.dependsOn(basis)
	}
	return isIrreversible && isNews && wouldBeUndone && isAtStake
}

// requested checks that a request may be made now. saw is .steps for a step, and .result for an undo.
func (m *model) requested(j job, saw json.RawMessage, now time.Time) {
	f := m.of(j)
	if f.confirmed || f.givenUp || f.rejected {
		m.fault("%+v is sent after its end", j)
	}
	mayRepeat := f.inDoubt && !m.isAbandoned(j)
	if m.isStopped(j) && !mayRepeat {
		m.fault("%+v is sent after its run has stopped", j)
	}
	if f.rejectionsInDoubt >= 2 {
		m.fault("%+v is repeated after two identical rejections", j)
	}
	f.inFlight = true
	f.resolved = false
	if j.Undo {
		m.checkUndo(j, string(saw))
	} else {
		m.checkStep(j, string(saw), now)
	}
}

func (m *model) checkStep(j job, saw string, now time.Time) {
	n := m.node(j.Step)
	if !slices.Contains(m.jobsOf(n), j) {
		m.fault("%+v should not exist", j)
	}
	ready := m.began
	results := map[string]any{}
	for _, ancestor := range n.ancestors() {
		results[ancestor.name] = m.resultOf(ancestor)
		for _, earlier := range m.jobsOf(ancestor) {
			f := m.of(earlier)
			if !f.confirmed && !(ancestor.optional && f.givenUp) {
				m.fault("%+v is sent before the end of %+v", j, earlier)
			}
			if f.at.After(ready) {
				ready = f.at
			}
		}
	}
	if now.Before(ready.Add(n.delay)) {
		m.fault("%+v has not waited for its delay", j)
	}
	if want, _ := json.Marshal(results); saw != string(want) {
		m.fault("%+v sees %s, want %s", j, saw, want)
	}
}

func (m *model) resultOf(n *node) any {
	results := []any{}
	for _, j := range m.jobsOf(n) {
		if m.of(j).confirmed {
			results = append(results, json.RawMessage(j.result()))
		} else {
			results = append(results, nil)
		}
	}
	switch {
	case n.isSkipped:
		return nil
	case n.hasEach:
		return results
	}
	return results[0]
}

func (m *model) checkUndo(undo job, saw string) {
	step := undo
	step.Undo = false
	if !m.rollsBack || m.of(step).key == "" {
		m.fault("%+v compensates a step that has not happened, or a run that has not failed", undo)
	}
	if saw != step.result() {
		m.fault("%+v sees the result %s", undo, saw)
	}
	if m.anyPivot((*facts).hasHappened) {
		m.fault("%+v is sent behind a done pivot", undo)
	}
	for _, later := range m.nodes {
		// A pivot before this step was skipped, and protects nothing.
		hasPivotAhead := slices.ContainsFunc(m.nodes, func(n *node) bool { return n.isPivot && !later.dependsOn(n) })
		if !hasPivotAhead && m.needsConsent(m.node(undo.Step), later) {
			m.fault("%+v silently undoes the basis of %s", undo, later.name)
		}
	}
	for _, other := range slices.Collect(maps.Keys(m.jobs)) {
		if other.Undo {
			continue
		}
		if m.of(other).inDoubt && !m.isAbandoned(other) {
			m.fault("%+v is sent while %+v is in doubt", undo, other)
		}
		dependsOnIt := m.node(other.Step).dependsOn(m.node(undo.Step))
		if dependsOnIt && m.owesUndo(other) {
			m.fault("%+v is sent before the undo of %+v", undo, other)
		}
	}
}

func (m *model) owesUndo(step job) bool {
	undo := step
	undo.Undo = true
	hasEnded := m.of(undo).confirmed || m.of(undo).givenUp
	return m.node(step.Step).hasUndo && m.of(step).key != "" && !hasEnded
}

// needsOperator reports whether the evidence leaves a reason for a run's wait.
func (m *model) needsOperator(cause string, j job) bool {
	f := m.of(j)
	switch cause {
	case "in_doubt":
		return f.inDoubt && !m.isAbandoned(j)
	case "missing_result":
		return f.resolved && f.confirmed
	case "parked":
		return f.resolved && !f.confirmed && !m.isStopped(j)
	case "refused":
		cannotRollBack := j.Undo || !m.hasUndo() || m.isPastPivot() || m.node(j.Step).waitsAtRejection
		return f.rejected && cannotRollBack && !m.isStopped(j)
	case "irreversible":
		hasPivot := m.anyPivot(func(*facts) bool { return true })
		return !hasPivot && slices.ContainsFunc(m.nodes, func(basis *node) bool { return m.needsConsent(basis, m.node(j.Step)) })
	}
	return false
}

// worked notes that a service has done a job, or has recognised its key.
func (m *model) worked(j job, key string, honoursKeys bool, now time.Time) {
	f := m.of(j)
	if f.key == "" {
		f.key = key
		f.at = now
	} else if f.key != key || !honoursKeys {
		m.fault("%+v has happened twice", j)
	}
}

// learnt notes a success that has reached comanda, or a person's true word.
func (m *model) learnt(j job) {
	f := m.of(j)
	f.inDoubt = false
	f.confirmed = f.key != ""
	m.rollBackIfDue()
}

// doubted notes a response that tells nothing, or the lack of one.
func (m *model) doubted(j job) {
	m.of(j).inDoubt = true
	m.of(j).rejectionsInDoubt = 0
}

// refused notes a rejection that has reached comanda. One that is known to be stored under the key covers the earlier sends.
func (m *model) refused(j job, isKnownStored bool) {
	f := m.of(j)
	if f.inDoubt && !isKnownStored {
		f.rejectionsInDoubt++
		return
	}
	f.inDoubt = false
	n := m.node(j.Step)
	if n.optional && !n.waitsAtRejection && !j.Undo {
		f.givenUp = true
	} else {
		f.rejected = true
	}
	m.rollBackIfDue()
}

func (m *model) retried(j job) {
	m.of(j).rejected = false
	m.of(j).rejectionsInDoubt = 0
}

func (m *model) gaveUp(j job) {
	m.of(j).givenUp = true
	m.rollBackIfDue()
}

func (m *model) rollBackIfDue() {
	mayRollBack := m.hasUndo() && !m.ending && !m.isPastPivot() && !m.awaitsPivot()
	if mayRollBack && slices.ContainsFunc(m.nodes, m.hasFailed) {
		m.rollsBack = true
	}
}

func (m *model) mayBeCancelled() bool { return !m.rollsBack && !m.ending && !m.awaitsPivot() }

func (m *model) cancel(hasPreview bool) {
	if m.isPastPivot() {
		m.ending = true
		return
	}
	m.cancelled = true
	m.rollsBack = true
	if hasPreview {
		m.acceptDoneSteps()
	}
}

func (m *model) acceptDoneSteps() {
	for _, f := range m.jobs {
		f.accepted = f.confirmed
	}
}

// end checks that nothing is owed, and returns how the run must have ended.
func (m *model) end() (state string, incomplete bool) {
	for _, n := range m.nodes {
		isBlocked := slices.ContainsFunc(n.ancestors(), m.hasFailed)
		for _, j := range m.jobsOf(n) {
			f := m.of(j)
			switch {
			case f.inDoubt && !m.isAbandoned(j):
				m.fault("%+v is still in doubt", j)
			case m.ending:
			case m.rollsBack && m.owesUndo(j):
				m.fault("%+v was not compensated", j)
			case !m.rollsBack && !isBlocked && !f.confirmed && !f.givenUp:
				m.fault("%+v was left out", j)
			}
			j.Undo = true
			incomplete = incomplete || m.of(j).givenUp
		}
	}
	switch {
	case m.ending:
		return "failed", incomplete
	case m.cancelled:
		return "cancelled", incomplete
	case m.rollsBack:
		return "rolled_back", incomplete
	case slices.ContainsFunc(m.nodes, m.hasFailed):
		return "failed", incomplete
	}
	return "completed", incomplete
}

func (m *model) hasFailed(n *node) bool {
	return !n.optional && m.anyJob(n, func(f *facts) bool { return f.givenUp || (f.rejected && !n.waitsAtRejection) })
}
