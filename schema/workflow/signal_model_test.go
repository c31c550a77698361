package workflow

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// signalModel plays the store, the services and the senders for one run of a random graph.
type signalModel struct {
	*testing.T
	dice  *rand.Rand
	steps []Step
	w     *Workflow
	run   Run
	state State
	sent  map[string]int    // by signal
	fates map[string]string // by a signal's data
}

func TestSignalModel(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(1500) {
		m := newSignalModel(t, seed)
		for range 30 {
			m.act()
		}
		m.finish()
		m.judge()
		if t.Failed() {
			t.Fatalf("seed %d: %s with %+v\nof %+v\nand %v", seed, m.state, m.run.Tickets, m.steps, m.fates)
		}
		for _, fate := range m.fates {
			seen[fate] = true
		}
		seen[string(m.state)] = true
	}
	for _, want := range []string{"done", "done_late", "second_signal", "late_signal", "ignored",
		"completed", "failed", "rolled_back", "cancelled"} {
		if !seen[want] {
			t.Errorf("no seed has %s", want)
		}
	}
}

func newSignalModel(t *testing.T, seed uint64) *signalModel {
	m := &signalModel{T: t, dice: rand.New(rand.NewPCG(seed, 0)), state: Running, sent: map[string]int{}, fates: map[string]string{}}
	m.run = Run{Input: "{}", Effects: map[string]bool{"do": true, "undo": true}, Signals: map[string]string{}}
	for i := range 1 + m.dice.IntN(5) {
		s := Step{Name: fmt.Sprint("s", i), Effect: "do", Optional: m.oneIn(4)}
		if m.oneIn(2) {
			s.Effect = ""
			s.Signal = s.Name
		}
		if m.oneIn(2) {
			s.Undo = "undo"
			s.UndoPayload = ".result"
		}
		if m.oneIn(8) {
			s.When = "false"
		}
		if m.oneIn(4) {
			s.FailWhen = fmt.Sprint(m.oneIn(2))
		}
		if s.Signal != "" && m.oneIn(4) {
			s = Step{Name: s.Name, Signal: s.Signal, When: s.When, Optional: s.Optional, Timeout: "1m", OnlyWakes: true}
		}
		for _, earlier := range m.steps {
			if m.oneIn(2) {
				s.After = append(s.After, earlier.Name)
			}
		}
		m.steps = append(m.steps, s)
	}
	m.w, _ = Compile(Definition{Steps: m.steps})
	return m
}

func (m *signalModel) oneIn(n int) bool { return m.dice.IntN(n) == 0 }

func (m *signalModel) isClosed() bool { return m.state == Completed || m.state == Failed }

func (m *signalModel) ticket(ref Ref) Ticket {
	i := slices.IndexFunc(m.run.Tickets, func(t Ticket) bool { return t.Ref == ref })
	if i < 0 {
		return Ticket{Ref: ref}
	}
	return m.run.Tickets[i]
}

func (m *signalModel) put(t Ticket) {
	m.run.Tickets = append(slices.DeleteFunc(m.run.Tickets, func(old Ticket) bool { return old.Ref == t.Ref }), t)
}

func (m *signalModel) act() {
	s := m.steps[m.dice.IntN(len(m.steps))]
	switch n := m.dice.IntN(50); {
	case n == 0 && m.state == Running:
		m.run.CancelRequested = true
	case n < 10 && s.Signal != "" && m.run.Signals[s.Signal] == "" && !m.isClosed():
		m.sent[s.Signal]++
		m.run.Signals[s.Signal] = signalData(s.Signal, m.sent[s.Signal])
	case n < 25:
		m.end(Ref{Step: s.Name, Undo: m.oneIn(3)})
	default:
		m.plan()
	}
}

func signalData(signal string, nth int) string { return fmt.Sprintf(`"%s-%d"`, signal, nth) }

// end gives a ticket its outcome, or a waiting step its timeout.
func (m *signalModel) end(ref Ref) {
	status := m.ticket(ref).Status
	switch {
	case status == Waiting && m.run.Signals[ref.Step] == "":
		m.put(Ticket{Ref: ref, Status: TimedOut})
	case status == Unsent && !ref.Undo && m.oneIn(6):
		m.put(Ticket{Ref: ref, Status: Discarded})
	case status == Unsent:
		m.put(Ticket{Ref: ref, Status: Done, Result: "null"})
	}
}

func (m *signalModel) plan() {
	if m.isClosed() {
		return
	}
	p := m.w.Plan(m.Context(), m.run)
	if p.Wait.Cause == WaitsUncompensated && p.State.Ended() { // the operator dismisses it
		p.Wait = Wait{}
	}
	if p.Wait.Cause == WaitsIrreversible { // the operator continues
		if m.w.definition.StepFor(p.Wait.Ref.Step).OnlyWakes {
			m.Errorf("an operator is asked about %s", p.Wait.Ref.Step)
		}
		t := m.ticket(p.Wait.Ref)
		t.Acknowledged = true
		m.put(t)
	} else if p.Wait.Cause != "" || p.Err != nil {
		m.Errorf("it waits for %+v: %v", p.Wait, p.Err)
	}
	m.state = p.State
	if !m.run.RollingBack && p.State != Running {
		m.run.RollingBack = true
		m.run.Cancelled = m.run.CancelRequested
	}
	for _, t := range p.Pass {
		m.put(t)
	}
	for _, t := range p.Discard {
		m.put(Ticket{Ref: t.Ref, Status: Discarded})
	}
	m.storeSignals(p)
	for _, judged := range p.Judged {
		t := m.ticket(judged.Ref)
		t.Verdict = judged.Verdict
		m.put(t)
	}
	for _, t := range p.Add {
		undoesOther := t.Undo && t.Payload != m.ticket(Ref{Step: t.Step}).Result
		if m.ticket(t.Ref).Status != "" || undoesOther {
			m.Errorf("it adds %+v", t)
		}
		m.put(Ticket{Ref: t.Ref, Status: Unsent})
	}
}

func (m *signalModel) storeSignals(p Plan) {
	settle := func(signal, fate string) {
		data := m.run.Signals[signal]
		if data == "" {
			m.Errorf("the signal %s is not there to be %s", signal, fate)
		}
		m.fates[data] = fate
		delete(m.run.Signals, signal)
	}
	for _, s := range p.SignalSteps {
		t := Ticket{Ref: Ref{Step: s.Step}, Status: s.Status}
		before := m.ticket(t.Ref)
		if before.hasHappened() || (before.hasFailed() && s.Status != DoneLate) {
			m.Errorf("%s was %s, and becomes %s", s.Step, before.Status, s.Status)
		}
		if t.hasHappened() {
			settle(s.Signal, string(s.Status))
			t.Result = s.Result
		}
		m.put(t)
	}
	for signal, why := range p.Untaken {
		settle(signal, string(why))
	}
	for _, signal := range p.Ignored {
		settle(signal, "ignored")
	}
}

func (m *signalModel) finish() {
	for range 15 {
		for _, t := range slices.Clone(m.run.Tickets) {
			m.end(t.Ref)
		}
		m.plan()
	}
}

func (m *signalModel) judge() {
	if !m.state.Ended() || len(m.run.Signals) > 0 {
		m.Errorf("it has not ended, or has dropped %v", m.run.Signals)
	}
	for _, s := range m.steps {
		t := m.ticket(Ref{Step: s.Name})
		isOwed := s.Undo != "" && !m.isClosed() && (t.hasHappened() || m.sent[s.Name] > 0)
		if isOwed != m.ticket(Ref{Step: s.Name, Undo: true}).hasHappened() {
			m.Errorf("%s: the undo is owed: %v", s.Name, isOwed)
		}
		result := signalData(s.Signal, 1)
		if s.OnlyWakes {
			result = "null"
		}
		if s.Signal != "" && t.hasHappened() && t.Result != result {
			m.Errorf("%s has taken %s", s.Name, t.Result)
		}
		for nth := 1; nth <= m.sent[s.Name]; nth++ {
			fate := m.fates[signalData(s.Signal, nth)]
			if fate != string(Done) && (fate == "ignored") != s.OnlyWakes {
				m.Errorf("signal %d of %s is %s", nth, s.Name, fate)
			}
		}
		if s.OnlyWakes && slices.Contains(Definition{Steps: m.steps}.StaysDone(m.run.Tickets), s.Name) {
			m.Errorf("%s stays done", s.Name)
		}
		hasSucceeded := t.Status == Skipped || (t.Status == Done && s.FailWhen != "true")
		if t.Status == Waiting || (m.state == Completed && !hasSucceeded && !s.Optional) {
			m.Errorf("%s is %s", s.Name, t.Status)
		}
	}
}
