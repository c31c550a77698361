package server

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The limits for counting repeats of accepted events: how often counts are written, and for how many events.
const (
	copiesEvery = 500 * time.Millisecond
	copiesMost  = 1000
	copiesWait  = 5 * time.Second
)

// copies counts how often accepted events come again, for the order's story. It holds up no answer, and a sender that
// repeats itself costs two commits a second. No decision rests on the count.
type copies struct {
	db    *store.DB
	log   *slog.Logger
	under sync.WaitGroup

	mu     sync.Mutex
	seen   map[string]shop.Copies // by event
	timer  *time.Timer            // of the next flush, if anything was seen
	closed bool
}

// note counts one copy, now.
func (c *copies) note(eventID string) {
	now := c.db.Now().UnixMilli()
	c.mu.Lock()
	defer c.mu.Unlock()
	known, found := c.seen[eventID]
	if c.closed || (!found && len(c.seen) >= copiesMost) {
		return
	}
	if !found {
		known = shop.Copies{EventID: eventID, FirstAt: now}
	}
	if len(c.seen) == 0 {
		c.seen = map[string]shop.Copies{}
		c.under.Add(1)
		c.timer = time.AfterFunc(copiesEvery, func() { defer c.under.Done(); c.flush() })
	}
	known.Copies, known.LastAt = known.Copies+1, now
	c.seen[eventID] = known
}

// flush writes the counts to the file.
func (c *copies) flush() {
	c.mu.Lock()
	seen := c.seen
	c.seen = nil
	c.mu.Unlock()
	if c.db.Tight() { // the room that is left is for orders
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), copiesWait)
	defer cancel()
	err := c.db.Update(ctx, func(tx *outbox.Tx) error {
		for _, one := range seen {
			if err := shop.In(tx).NoteCopies(one); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		c.log.Warn("copies of events were not counted", "events", len(seen), "error", err)
	}
}

// close writes the last counts and stops counting.
func (c *copies) close() {
	c.mu.Lock()
	c.closed = true
	timer := c.timer
	c.mu.Unlock()
	if timer != nil && timer.Stop() {
		c.flush()
		c.under.Done()
	}
	c.under.Wait()
}
