package printing

import (
	"context"
	"crypto/rand"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"comanda/handlers/till/escpos"
	"comanda/schema/till"
	"comanda/store"
)

const (
	mostQueued     = 8   // jobs that wait for one till's printer
	mostRemembered = 512 // jobs whose results can be asked for

	// originalWithin is how long after an act its first print counts as the original.
	originalWithin = 15 * time.Minute

	// responseHeadStart lets an act's response go out before its job competes for the CPU.
	responseHeadStart = 3 * time.Millisecond
)

// timeouts bound the steps of a job.
type timeouts struct {
	kick     time.Duration // from the request until the printer has the kick
	start    time.Duration // from the request until its paper begins
	connect  time.Duration
	answer   time.Duration // until a printer that has not answered a query is suspected of being silent
	probe    time.Duration // until it has answered after all, or has shown that it reads
	transfer time.Duration // of a paper
}

var usualTimeouts = timeouts{
	kick:     5 * time.Second,
	start:    10 * time.Second,
	connect:  2 * time.Second,
	answer:   300 * time.Millisecond,
	probe:    2 * time.Second,
	transfer: 20 * time.Second,
}

// Options configure a Spooler. All but Network are needed.
type Options struct {
	DB      *store.DB
	Papers  Papers
	Network Network
	Log     *slog.Logger
}

// Spooler carries out the jobs of all tills in the background. Close it before its DB.
type Spooler struct {
	opt      Options
	timeouts timeouts
	usb      usbPrinters
	encoder  escpos.Encoder

	ctx     context.Context
	cancel  context.CancelFunc
	workers sync.WaitGroup

	mu         sync.Mutex
	queues     map[string][]*job // by till; a till is in it while its worker runs
	remembered []*job            // oldest first
	ports      map[string]*port  // by address
}

// New starts nothing: a till has a worker only while it has jobs.
func New(opt Options) *Spooler {
	s := &Spooler{opt: opt, timeouts: usualTimeouts, usb: systemUSB, queues: map[string][]*job{}, ports: map[string]*port{}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Close aborts the jobs, and waits for the workers.
func (s *Spooler) Close() {
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.workers.Wait()
}

// Booked queues the job of an entry, under the entry's number. Only the request that has committed the entry may call it.
// It never waits.
func (s *Spooler) Booked(e till.Entry, wish Wish) {
	j := &job{id: e.Number.String(), till: e.Till, needsDrawer: needsDrawer(e), mayKick: wish.Drawer, askedAt: wish.At}
	if wish.Paper && HasPaper(e.Kind) && e.Kind != till.DrawerOpened {
		j.subject = &Subject{Number: j.id, Header: wish.Header}
	} else {
		j.hasOriginal = true
	}
	s.enqueue(j)
}

// Print queues a paper for a till's printer, and returns the job's id. It opens no drawer.
func (s *Spooler) Print(tillName string, subject Subject) (id string) {
	subject.IsCopy = subject.Number != "" && !s.takeOriginal(subject.Number)
	j := &job{id: rand.Text(), till: tillName, subject: &subject, askedAt: time.Now()}
	s.enqueue(j)
	return j.id
}

// Test queues a test page for a till's printer, and returns the job's id.
func (s *Spooler) Test(tillName string, opensDrawer bool, header http.Header) (id string) {
	j := &job{
		id:          rand.Text(),
		till:        tillName,
		subject:     &Subject{IsTest: true, Header: header},
		needsDrawer: opensDrawer,
		mayKick:     opensDrawer,
		askedAt:     time.Now(),
	}
	s.enqueue(j)
	return j.id
}

// Await returns the result of a job, or the state Pending if ctx ends first. A job of another process is not found.
func (s *Spooler) Await(ctx context.Context, id string) (_ Result, found bool) {
	s.mu.Lock()
	j := s.find(id)
	s.mu.Unlock()
	if j == nil {
		return Result{}, false
	}
	select {
	case <-j.done:
		return j.result, true
	case <-ctx.Done():
		return Result{ID: id, State: Pending}, true
	}
}

// find needs the lock.
func (s *Spooler) find(id string) *job {
	i := slices.IndexFunc(s.remembered, func(j *job) bool { return j.id == id })
	if i < 0 {
		return nil
	}
	return s.remembered[i]
}

// takeOriginal reports, once, that an entry is known to have no paper yet. A failed job may have printed, and so may another
// process, so in any doubt a paper is a copy.
func (s *Spooler) takeOriginal(number string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	booking := s.find(number)
	if booking == nil || !booking.hasOriginal {
		return false
	}
	booking.hasOriginal = false
	return time.Since(booking.askedAt) < originalWithin
}

func (s *Spooler) enqueue(j *job) {
	j.done = make(chan struct{})
	j.result = Result{ID: j.id, PaperFailed: j.subject != nil, DrawerFailed: j.needsDrawer}
	j.result.IsCopy = j.subject != nil && j.subject.IsCopy

	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.remembered) == mostRemembered {
		s.remembered = s.remembered[1:]
	}
	s.remembered = append(s.remembered, j)

	hasWork := j.subject != nil || j.needsDrawer
	queue, hasWorker := s.queues[j.till]
	switch {
	case !hasWork:
		j.end(Done)
	case len(queue) == mostQueued || s.ctx.Err() != nil:
		j.end(Busy)
	case hasWorker:
		s.queues[j.till] = append(queue, j)
	default:
		s.queues[j.till] = nil
		s.workers.Go(func() { s.work(j) })
	}
}

// work carries out a job, and then those that are queued for its till.
func (s *Spooler) work(first *job) {
	time.Sleep(responseHeadStart)
	for j := first; j != nil; j = s.next(first.till) {
		err := s.carryOut(j)
		if stateOf(err) == Failed && s.ctx.Err() == nil {
			s.opt.Log.Error("a print job has failed", "till", j.till, "job", j.id, "cause", err)
		}
		j.end(stateOf(err))
	}
}

// next takes a job from a till's queue. With nil the worker must end.
func (s *Spooler) next(tillName string) *job {
	s.mu.Lock()
	defer s.mu.Unlock()
	queue := s.queues[tillName]
	if len(queue) == 0 {
		delete(s.queues, tillName)
		return nil
	}
	s.queues[tillName] = queue[1:]
	return queue[0]
}

func (j *job) end(state State) {
	j.subject = nil // its header has the visitor's cookies
	j.result.State = state
	close(j.done)
}
