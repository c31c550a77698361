package background

import (
	"context"
	"sync"
	"time"
)

// Pool runs short tasks on goroutines that have run others. A request or a transaction needs a deep stack, and growing a new one
// costs a tenth of its processor time.
type Pool struct {
	ctx     context.Context
	running *sync.WaitGroup
	idle    chan func()
}

// idleFor is how long a goroutine waits for another task.
const idleFor = time.Second

// NewPool returns a Pool whose goroutines are members of running, and wait for no further task once ctx has ended.
func NewPool(ctx context.Context, running *sync.WaitGroup) *Pool {
	return &Pool{ctx: ctx, running: running, idle: make(chan func())}
}

// Go runs a task in another goroutine. The caller, or one that waits for it, must be a member of running.
func (p *Pool) Go(task func()) {
	select {
	case p.idle <- task:
	default:
		p.running.Go(func() { p.work(task) })
	}
}

func (p *Pool) work(task func()) {
	rest := time.NewTimer(idleFor)
	defer rest.Stop()
	for {
		task()
		rest.Reset(idleFor)
		select {
		case task = <-p.idle:
		case <-rest.C:
			return
		case <-p.ctx.Done():
			return
		}
	}
}
