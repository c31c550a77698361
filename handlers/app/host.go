package app

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"

	"comanda/handlers/console"
	"comanda/handlers/ops/recovery"
	"comanda/handlers/server/endpoint"
	"comanda/handlers/settings"
	"comanda/relay/queue"
	"comanda/store/db"
	"comanda/store/outbox"
)

// errRestart ends an appliance whose host starts the next one.
var errRestart = errors.New("comanda starts anew")

// host runs one appliance after another on the same listeners, so that the console can change what a start reads. No part
// of an appliance ever changes its settings: each is built whole, by the code of any other start.
type host struct {
	env    Env
	board  *endpoint.Board
	memory console.Memory
	desk   *recovery.Desk
	config settings.ServeConfig // of the last start that succeeded
	last   *Appliance           // of that start

	hasChangedFile bool // a step has changed or replaced the database since last was closed

	diskPause time.Duration // see awaitDisk; 0 while the database is served

	mu     sync.Mutex
	asked  []console.Restart
	wanted chan struct{} // has a signal while asked is not empty
}

// host serves until ctx ends, or until neither new settings nor the old ones start.
func (e Env) host(ctx context.Context, c settings.ServeConfig) error {
	h := &host{env: e, board: endpoint.NewBoard(e.Listen), wanted: make(chan struct{}, 1)}
	h.desk = &recovery.Desk{Disk: e.Disk}
	defer h.desk.Close()
	defer h.board.Close(answerWithin)
	stopBegan := make(chan time.Time, 1)
	stopWatching := context.AfterFunc(ctx, func() { stopBegan <- time.Now() })
	defer stopWatching()
	a, err := h.startFirst(ctx, c)
	for first := true; err == nil; first = false {
		if err = a.runCommand(ctx, first); !errors.Is(err, errRestart) {
			return err
		}
		a, err = h.startAnew(ctx, h.config)
		if err != nil {
			if ctx.Err() != nil { // a signal has ended the restart
				h.backUpBetweenStarts(ctx, <-stopBegan)
			}
			return err
		}
	}
	return err
}

// start serves the database, or the desk's stand-in for it. before is nil, or an appliance with the same settings.
func (h *host) start(ctx context.Context, c settings.ServeConfig, before *Appliance) (*Appliance, error) {
	if restores(c) {
		checked := h.tellOfLongCheck(c)
		err := h.desk.Prepare(ctx, c)
		checked()
		if err != nil {
			return nil, err
		}
	}
	a, err := h.next(c, before).start(ctx)
	if err != nil && h.explain(ctx, c, err) {
		h.env.logger(c.Log).Error("the database can't be used; the console says what to do", "error", err)
		a, err = h.next(c, before).start(ctx)
	}
	if err != nil {
		return nil, err
	}
	h.desk.Started(outbox.DamageOf(a.db.DB))
	if !a.loss.OfDisk() {
		h.diskPause = 0
	}
	h.config, h.last = c, a
	h.hasChangedFile = false
	return a, nil
}

func (h *host) explain(ctx context.Context, c settings.ServeConfig, failure error) bool {
	checked := h.tellOfLongCheck(c)
	defer checked()
	return h.desk.Explain(ctx, failure)
}

// next is the appliance that is to start, as the desk stands now.
func (h *host) next(c settings.ServeConfig, before *Appliance) *Appliance {
	a := newServer(c, h.env, h)
	if file, held := h.desk.StandIn(); file != "" {
		a = newServer(held, h.env, h)
		a.config.DB, a.standIn, a.env.NoBallast = file, h.desk.Problems(), true
		a.env.Queue = queue.Config{Logger: h.env.Queue.Logger} // a stand-in sends nothing, and must not claim the program's database
		a.loss, _ = h.desk.State()
		if a.loss != nil {
			a.lostUses = new(usesOfLostFile(c, h.desk.GuardsAnew().Cashier))
		}
	}
	if before != nil && reflect.DeepEqual(before.standIn, a.standIn) {
		a.server.keysBefore = new(before.server.keys)
	}
	return a
}

// restarts reports whether the settings can be read again.
func restarts(c settings.ServeConfig) bool {
	return c.Start != nil && c.Start.Line != nil && c.Start.Line.Again != nil
}

// restores reports whether a host can replace the database.
func restores(c settings.ServeConfig) bool { return restarts(c) && !db.IsURL(c.DB) }

// restart is console.Options.Restart. From its return on, requests wait for the next appliance.
func (h *host) restart(r console.Restart) {
	h.board.Hold()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.asked = append(h.asked, r)
	select {
	case h.wanted <- struct{}{}:
	default:
	}
}

// startAnew does the work that needs a closed database, and starts with the settings as they stand now. If that fails, it
// has the changes undone and starts with the old settings.
func (h *host) startAnew(ctx context.Context, old settings.ServeConfig) (*Appliance, error) {
	defer h.env.service().KeepFed()()
	h.mu.Lock()
	asked := h.asked
	h.asked = nil
	select {
	case <-h.wanted:
	default:
	}
	h.mu.Unlock()

	old.Home.Adopt = false // it was meant for the file of the first start
	a, failure := h.startWith(ctx, old, asked)
	if failure != nil && ctx.Err() != nil { // being stopped is no fault of the change, which the next process takes up
		return nil, ctx.Err()
	}
	for i := len(asked) - 1; i >= 0; i-- {
		if failure != nil && asked[i].Undo != nil {
			failure = errors.Join(failure, asked[i].Undo(context.WithoutCancel(ctx)))
		}
		asked[i].Ended(failure)
	}
	if failure == nil {
		return a, nil
	}
	h.env.logger(old.Log).Error("a change did not start; the old settings go on", "error", failure)
	a, err := h.start(ctx, old, h.last)
	if err == nil { // the log has the change already. A file that takes no write is among the warnings.
		_ = a.db.Update(ctx, func(tx *outbox.Tx) error { return tx.Log("start", "change not started", "", "") })
	}
	return a, err
}

func (h *host) startWith(ctx context.Context, old settings.ServeConfig, asked []console.Restart) (*Appliance, error) {
	for _, r := range asked {
		if r.Between == nil {
			continue
		}
		if err := r.Between(ctx); err != nil {
			return nil, err
		}
		h.hasChangedFile = true
	}
	next, err := old.Start.Line.Again(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the settings: %w", err)
	}
	next.Home.Adopt = slices.ContainsFunc(asked, func(r console.Restart) bool { return r.Adopt })
	return h.start(ctx, next, nil)
}

// serveHTTP answers requests until the appliance stops. Before a restart it lets the running ones finish while the other
// services still work, and leaves the listeners open.
func (a *Appliance) serveHTTP(ctx context.Context) error {
	s := a.server
	var restart <-chan struct{}
	if s.host != nil {
		restart = s.host.wanted
	}
	s.board.Connect(s.servers(), s.keys.TLS())
	var err error
	select {
	case <-restart:
		s.pages.EndStreams()
		s.handlers.EndWaits()
		s.board.Drain(answerWithin)
		return errRestart
	case err = <-s.board.Failed():
	case <-ctx.Done():
	}
	s.pages.EndStreams()
	s.handlers.EndWaits()
	s.board.Close(requestWait(ctx))
	return err
}
