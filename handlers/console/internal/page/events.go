package page

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"time"

	"comanda/handlers/access"
	"comanda/store"
	"comanda/store/views"
	"comanda/store/wake"
)

// The streams' measures.
const (
	pollAfter    = 500 * time.Millisecond // a commit, while a stream is open
	aliveEvery   = 15 * time.Second       // a comment, so that a listener that is gone is noticed
	writeWithin  = 10 * time.Second
	MostStreams  = 64
	reconnectMS  = 2000
	StreamedType = "text/event-stream"
)

// Hub follows the file for all streams of this process, and only while there is one. It sees other processes' commits too.
type Hub struct {
	db    *store.DB
	ended context.Context
	End   context.CancelFunc
	under sync.WaitGroup // of watch

	Mu        sync.Mutex
	Listeners map[*listener]struct{}
	Watching  bool
	bell      chan struct{} // a stream has joined and waits for a poll, or the last has left
}

// listener is one stream. Changes that it has not taken yet are merged into one.
type listener struct {
	after   string             // the id of the last change it knows of, as its browser says; "" for none
	greeted chan struct{}      // closed by the first poll after it joined: from then on it misses nothing
	news    chan views.Summary // holds one
}

func NewHub(db *store.DB, closed context.Context) *Hub {
	h := &Hub{db: db, Listeners: map[*listener]struct{}{}, bell: make(chan struct{}, 1)}
	h.ended, h.End = context.WithCancel(closed)
	return h
}

// Close ends the streams and waits for the last poll.
func (h *Hub) Close() {
	h.Mu.Lock() // no stream joins meanwhile
	h.End()
	h.Mu.Unlock()
	h.under.Wait()
}

// Listen adds a stream; false means that there are too many.
func (h *Hub) Listen(after string) (*listener, bool) {
	h.Mu.Lock()
	defer h.Mu.Unlock()
	if len(h.Listeners) >= MostStreams || h.ended.Err() != nil {
		return nil, false
	}
	l := &listener{after: after, greeted: make(chan struct{}), news: make(chan views.Summary, 1)}
	h.Listeners[l] = struct{}{}
	if !h.Watching {
		h.Watching = true
		h.under.Go(h.watch)
	}
	h.ring()
	return l, true
}

func (h *Hub) ring() {
	select {
	case h.bell <- struct{}{}:
	default:
	}
}

func (h *Hub) leave(l *listener) {
	h.Mu.Lock()
	defer h.Mu.Unlock()
	delete(h.Listeners, l)
	if len(h.Listeners) == 0 {
		h.ring()
	}
}

// watch follows the file until the last stream has left.
func (h *Hub) watch() {
	var follower *views.Follower
	h.db.Jobs().Run(h.ended, wake.Job{Own: pollAfter, Others: pollAfter, Bell: h.bell, Do: func(context.Context, wake.Cause) wake.Next {
		var changes views.Summary
		var err error
		if follower == nil {
			follower, err = h.db.Views.Follow(h.ended, -1)
		}
		if err == nil {
			changes, err = follower.Summarize(h.ended)
		}
		switch {
		case !h.Tell(changes, err == nil):
			return wake.End()
		case err != nil:
			return wake.In(pollAfter)
		}
		return wake.Asleep()
	}})
}

// Tell passes a poll's changes on, and reports whether any stream is left. A new stream is told whether it has missed
// changes, and is greeted.
func (h *Hub) Tell(changes views.Summary, seen bool) bool {
	h.Mu.Lock()
	defer h.Mu.Unlock()
	if len(h.Listeners) == 0 {
		h.Watching = false
		return false
	}
	if !seen {
		return true
	}
	for l := range h.Listeners {
		select {
		case <-l.greeted:
			if changes.Changed {
				l.offer(changes)
			}
		default:
			if l.after != "" && l.after != strconv.FormatInt(changes.Seq, 10) {
				l.offer(views.Summary{Seq: changes.Seq, Changed: true})
			}
			close(l.greeted)
		}
	}
	return true
}

// offer gives a change to the stream, merged with one that it has not taken yet.
func (l *listener) offer(c views.Summary) {
	select {
	case <-l.news:
		c = views.Summary{Seq: c.Seq, Changed: true}
	default:
	}
	l.news <- c
}

// events is GET /events: a stream of {"seq":…,"orders":[…],"more":…}. orders are ids of changed orders, and more says that
// other things may have changed too. It says hello once no change can be missed, and the page then reads itself anew. The
// server's time-outs do not end it.
func (c *Site) events(v *Visit) error {
	l, ok := c.Hub.Listen(v.Request().Header.Get("Last-Event-ID"))
	if !ok {
		v.Response().Header().Set("Retry-After", "30")
		return Refusal{http.StatusServiceUnavailable, "error.streams", ""}
	}
	defer c.Hub.leave(l)
	conn := http.NewResponseController(v.Response())
	_ = conn.SetReadDeadline(time.Time{}) // unsupported only outside a real server
	v.Response().Header().Set("Content-Type", StreamedType)
	v.Response().Header().Set("X-Accel-Buffering", "no") // or nginx holds the events back until its buffer is full
	v.Response().WriteHeader(http.StatusOK)
	if v.Request().Method == http.MethodHead {
		return nil
	}
	select {
	case <-l.greeted:
	case <-c.Hub.ended.Done():
		return nil
	case <-v.Request().Context().Done():
		return nil
	}
	alive, still := time.NewTicker(aliveEvery), time.NewTicker(access.RecheckEvery)
	defer alive.Stop()
	defer still.Stop()
	text := fmt.Sprintf("retry: %d\n: hello\n\n", reconnectMS)
	for {
		_ = conn.SetWriteDeadline(time.Now().Add(writeWithin))
		if _, err := v.Response().Write([]byte(text)); err != nil || conn.Flush() != nil {
			return nil // the listener is gone
		}
		if text, ok = c.next(v, l, alive.C, still.C); !ok {
			return nil
		}
	}
}

// next waits for what the stream tells next; false ends it, with the server, its listener or its listener's session.
func (c *Site) next(v *Visit, l *listener, alive, still <-chan time.Time) (text string, ok bool) {
	for {
		select {
		case change := <-l.news:
			return eventText(change), true
		case <-alive:
			return ": alive\n\n", true
		case <-still:
			if !access.StillWelcome(v.Context) {
				return "", false
			}
		case <-c.Hub.ended.Done():
			return "", false
		case <-v.Request().Context().Done():
			return "", false
		}
	}
}

func eventText(c views.Summary) string {
	if c.Orders == nil {
		c.Orders = []string{}
	}
	data, err := json.Marshal(struct { // one line, whatever an id holds
		Seq    int64    `json:"seq"`
		Orders []string `json:"orders"`
		More   bool     `json:"more"`
	}{c.Seq, c.Orders, c.Changed})
	if err != nil {
		data = []byte(`{"orders":[],"more":true}`)
	}
	return fmt.Sprintf("id: %d\nevent: changed\ndata: %s\n\n", c.Seq, data)
}
