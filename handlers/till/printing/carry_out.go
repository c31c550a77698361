package printing

import (
	"context"
	"fmt"
	"time"

	"comanda/handlers/till/escpos"
	"comanda/store/journal"
	"comanda/store/outbox"
)

// port is a printer's address. Tills that share a printer take turns at it, since it serves one connection at a time.
type port struct {
	turn      chan struct{} // is full while a job has the printer
	lastState State         // of the last job; the turn guards it
	support   markerSupport // the turn guards it too
}

func (s *Spooler) portAt(address string) *port {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ports[address] == nil {
		s.ports[address] = &port{turn: make(chan struct{}, 1), lastState: Done}
	}
	return s.ports[address]
}

// PrinterOf returns the printer of a till.
func (s *Spooler) PrinterOf(ctx context.Context, tillName string) (printer journal.Printer, found bool, err error) {
	var all []journal.Printer
	err = s.opt.DB.View(ctx, func(tx *outbox.Tx) (err error) {
		all, err = journal.In(tx).TillPrinters()
		return err
	})
	if err != nil {
		return printer, false, fmt.Errorf("read the printers: %w", err)
	}
	for _, p := range all {
		if p.Till == tillName {
			return p, true, nil
		}
	}
	return printer, false, nil
}

// carryOut tries a job once, and notes in its result what has succeeded.
func (s *Spooler) carryOut(j *job) error {
	printer, found, err := s.PrinterOf(s.ctx, j.till)
	if err != nil {
		return err
	}
	hasDrawer := printer.DrawerPin != 0
	j.result.DrawerFailed = j.needsDrawer && hasDrawer
	if !found {
		return NoPrinter
	}
	kicks := j.needsDrawer && hasDrawer && j.mayKick
	if !kicks && j.subject == nil {
		return nil
	}

	port := s.portAt(printer.Address)
	waiting, cancel := context.WithDeadline(s.ctx, j.askedAt.Add(s.timeouts.start))
	defer cancel()
	select {
	case port.turn <- struct{}{}:
		defer func() { <-port.turn }()
	case <-waiting.Done():
	}
	if waiting.Err() != nil {
		return Busy
	}

	err = s.send(j, printer, port, kicks)
	state := stateOf(err)
	isNews := state != port.lastState && state != Done && state != Failed
	if isNews && s.ctx.Err() == nil {
		s.opt.Log.Warn("a receipt printer does not print", "till", j.till, "address", printer.Address, "cause", err)
	}
	port.lastState = state
	return err
}

// send asks for the printer's status, opens the drawer, and prints, in that order: the cashier needs the drawer first, and a
// kick behind a paper would wait for a new roll.
func (s *Spooler) send(j *job, printer journal.Printer, port *port, kicks bool) error {
	session := &session{ctx: s.ctx, timeouts: s.timeouts, connect: s.connector(printer.Address), support: port.support}
	defer session.abort()
	err := session.checkStatus()
	if err != nil {
		return err
	}
	j.result.IsSilent = session.isSilent

	kickBy := j.askedAt.Add(s.timeouts.kick)
	if kicks && time.Now().Before(kickBy) {
		err = session.deliver(escpos.Kick(printer.DrawerPin), kickBy)
		if err != nil {
			return err
		}
		j.result.DrawerFailed = false
	}
	if j.subject != nil {
		err = s.sendPaper(j, printer, session)
		if err != nil {
			port.support = session.support
			return err
		}
		j.result.PaperFailed = false
		port.support = session.markers.support()
	}
	session.end()
	if kicks && j.result.DrawerFailed {
		return Busy
	}
	return nil
}

func (s *Spooler) sendPaper(j *job, printer journal.Printer, session *session) error {
	doc, err := s.opt.Papers(s.ctx, *j.subject)
	if err != nil {
		return fmt.Errorf("build the paper: %w", err)
	}
	data, lacking := s.encoder.Encode(doc, escpos.Format{Columns: printer.Columns, Cuts: printer.Cuts})
	j.result.Unprintable = lacking
	return session.print(data)
}
