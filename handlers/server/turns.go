package server

import (
	"context"
	"time"

	"golang.org/x/sync/semaphore"

	"comanda/handlers/server/problem"
)

// An order that is being decided takes many times its body in memory: lines, tickets, keys. So only bodies of a
// certain total are decided at once, and the others wait as plain bytes. That keeps commits short too.
const (
	ordinaryBody  = 2 << 10
	ordinaryTotal = 1 << 20
	largeTotal    = 512 << 10
	turnWait      = 30 * time.Second // with a slow credit check and a busy file, less than the server's read timeout
)

// turns are two queues, so that an ordinary order does not wait behind the large ones.
type turns struct{ ordinary, large *semaphore.Weighted }

func newTurns() turns {
	return turns{semaphore.NewWeighted(ordinaryTotal), semaphore.NewWeighted(largeTotal)}
}

// take waits until a body of size bytes may be decided. One above largeTotal takes all of it.
func (t turns) take(ctx context.Context, size int) (leave func(), err error) {
	queue, weight := t.ordinary, int64(min(size, largeTotal))
	if size > ordinaryBody {
		queue = t.large
	}
	if !queue.TryAcquire(weight) {
		ctx, cancel := context.WithTimeout(ctx, turnWait)
		defer cancel()
		if queue.Acquire(ctx, weight) != nil {
			return nil, problem.NotNow("busy", 1, "too many orders wait to be decided; nothing was kept", nil)
		}
	}
	return func() { queue.Release(weight) }, nil
}
