package workflow

import (
	"cmp"
	"context"
	"errors"
	"math"
	"runtime"
	"time"

	"comanda/schema/jq"
)

// The bounds on work. None is a wall time, so neither load nor a frozen process makes a run invalid.
const (
	maxInstructions     = 4_000_000   // of one expression, with those of the guards that package jq adds
	maxPlanInstructions = 500_000_000 // of all expressions of a plan
	maxPlanCPUTime      = time.Minute // for instructions that are costly by themselves, such as sort
	maxMemory           = 512 << 20   // of the values that one expression builds
)

// comparisonTime turns CPU time into a bound for one instruction, which can't be interrupted.
const comparisonTime = 20 * time.Nanosecond

// Budget is what one plan may use. The zero value has the full bounds on work, and no bound on decoded values.
type Budget struct {
	Memory       int64         // bytes for the decoded input and results, the values of expressions, and the new payloads
	Instructions int64         // of jq
	CPUTime      time.Duration // of the thread that plans

	// Tentative makes a plan that exceeds the budget end with ErrOverBudget. Otherwise its run waits for an operator.
	Tentative bool
}

// ErrOverBudget is the Plan.Err of a plan that needs more than its tentative budget.
var ErrOverBudget = errors.New("the plan needs a larger budget")

var (
	errTooLong  = errors.New("it does too much work, or never ends")
	errNoMemory = errors.New("it needs more memory than this process can spare")
)

// meter measures one plan against its budget. It belongs to one goroutine, which must call stop.
type meter struct {
	Budget
	instructions int64
	memory       int64
	isExceeded   bool

	now time.Time // of the plan's expressions

	began     time.Time
	isTimed   bool // the goroutine is locked to its thread
	timedFrom time.Duration
}

func newMeter(b Budget, now time.Time) *meter {
	b.Memory = cmp.Or(b.Memory, math.MaxInt64)
	b.Instructions = cmp.Or(b.Instructions, maxPlanInstructions)
	b.CPUTime = cmp.Or(b.CPUTime, maxPlanCPUTime)
	began := time.Now()
	if now.IsZero() {
		now = began
	}
	return &meter{Budget: b, now: now, began: began}
}

func (m *meter) stop() {
	if m.isTimed {
		runtime.UnlockOSThread()
	}
}

// cpuTime leaves out the first millisecond, so that an ordinary plan needs no system call.
func (m *meter) cpuTime() time.Duration {
	if m.isTimed {
		return threadTime() - m.timedFrom
	}
	if time.Since(m.began) >= time.Millisecond {
		runtime.LockOSThread()
		m.isTimed = true
		m.timedFrom = threadTime()
	}
	return 0
}

// checkWork returns errTooLong once the plan has done all the work that it may.
func (m *meter) checkWork() error {
	isWorthless := m.isExceeded && m.Tentative
	if isWorthless || m.instructions >= m.Instructions || m.cpuTime() > m.CPUTime {
		m.isExceeded = true
		return errTooLong
	}
	return nil
}

// reserve takes bytes out of the budget, or returns errNoMemory.
func (m *meter) reserve(bytes int64) error {
	if bytes > m.Memory-m.memory {
		m.isExceeded = true
		return errNoMemory
	}
	m.memory += bytes
	return nil
}

func (m *meter) release(bytes int64) { m.memory -= bytes }

// run runs a program within what is left of the budget.
func (m *meter) run(ctx context.Context, program *jq.Program, maxBytes int, scope any, variables ...any) ([]any, error) {
	ctx = meteredContext{Context: ctx, meter: m}
	if err := ctx.Err(); err != nil { // a short expression ends before it looks at its context
		return nil, err
	}
	steps := min(maxInstructions, m.Instructions-m.instructions)
	// One instruction can double a value, and a doubling value leaves as much again in holes of the heap. Under ulimit -d that
	// address space is lost to SQLite for good.
	memory := min(maxMemory, m.Memory/5)
	bounds := jq.Bounds{Results: 1, Steps: int(steps), Memory: memory, Output: maxBytes, Collect: !m.Tentative, Spent: &m.instructions}
	bounds.Comparisons = int64(m.CPUTime / comparisonTime)
	values, err := program.Run(ctx, bounds, scope, variables...)
	switch {
	case errors.Is(err, jq.ErrSteps):
		m.isExceeded = m.isExceeded || steps < maxInstructions
		return nil, errTooLong
	case errors.Is(err, jq.ErrTime):
		m.isExceeded = true
		return nil, errTooLong
	case errors.Is(err, jq.ErrMemory):
		m.isExceeded = true
		if memory < maxMemory { // or else a larger machine would not help
			return nil, errNoMemory
		}
	}
	return values, err
}

// meteredContext also ends when a plan's work is used up. jq polls Err from the plan's own goroutine.
type meteredContext struct {
	context.Context
	meter *meter
}

// Err implements context.Context.
func (c meteredContext) Err() error {
	if err := c.Context.Err(); err != nil {
		return err
	}
	return c.meter.checkWork()
}
