package cli

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/schema/book"
	"comanda/store"
)

// namedTickets are the tickets of an act that takes no filter.
type namedTickets struct {
	IDs []int64 `arg:"" name:"id" help:"The tickets' numbers."`
}

// actFlags are shared by the acts on tickets.
type actFlags struct {
	Reason string `env:"-" placeholder:"TEXT" help:"Your reason, for the operator log."`
	Yes    bool   `env:"-" help:"Really do it to the tickets whose ids you give. Without this flag several are only previewed."`
	fileFlag
	jsonFlag
}

type ticketRetryCmd struct {
	chosenTickets
	actFlags
	Confirm string `env:"-" placeholder:"'send again'" help:"Confirm that tickets with an unknown outcome may be sent again."`
}

type ticketDiscardCmd struct {
	chosenTickets
	actFlags
}

type ticketFailCmd struct {
	namedTickets
	actFlags
}

type ticketResendCmd struct {
	namedTickets
	actFlags
	ResendID string `name:"id" env:"-" placeholder:"ID" help:"Your own id for this resend; 1 without it. A repeat with the same id sends nothing, so give another to send once more."`
}

type ticketResolveCmd struct {
	namedTickets
	actFlags
	Happened    bool     `env:"-" help:"The effect has happened. The ticket becomes done." xor:"what" required:""`
	NotHappened bool     `env:"-" help:"The effect has not happened. The ticket becomes dead, and can be retried." xor:"what" required:""`
	Reference   string   `env:"-" placeholder:"TEXT" help:"The target's id for the effect, or the name of the person whom you asked."`
	Way         book.Way `env:"-" placeholder:"WAY" help:"How you have paid a refund: cash, transfer, or gateway for a refund at its dashboard."`
}

type ticketSettleCmd struct {
	namedTickets
	actFlags
	Reference string   `env:"-" placeholder:"TEXT" help:"The number of a voucher or a transfer."`
	Way       book.Way `env:"-" placeholder:"WAY" help:"How you have paid a refund: cash, transfer, or gateway for a refund at its dashboard."`
}

func (c *ticketSettleCmd) Run(s *session) error {
	return s.act(c.IDs, c.actFlags, store.TicketAct{Do: store.ActSettle, Happened: true, Way: c.Way, Reference: c.Reference, Reason: c.Reason})
}

func (c *ticketRetryCmd) Run(s *session) error {
	if c.Confirm != "" && c.Confirm != "send again" {
		return Usage(errors.New("--confirm takes the words 'send again' and no others"))
	}
	return s.actOnChosen(c.chosenTickets, c.actFlags, store.TicketAct{Do: store.ActRetry, SendAgain: c.Confirm != "", Reason: c.Reason})
}

func (c *ticketDiscardCmd) Run(s *session) error {
	return s.actOnChosen(c.chosenTickets, c.actFlags, store.TicketAct{Do: store.ActDiscard, Reason: c.Reason})
}

func (c *ticketResolveCmd) Run(s *session) error {
	return s.act(c.IDs, c.actFlags, store.TicketAct{Do: store.ActResolve, Happened: c.Happened, Way: c.Way, Reference: c.Reference, Reason: c.Reason})
}

func (c *ticketFailCmd) Run(s *session) error {
	return s.act(c.IDs, c.actFlags, store.TicketAct{Do: store.ActFail, Reason: c.Reason})
}

func (c *ticketResendCmd) Run(s *session) error {
	return s.act(c.IDs, c.actFlags, store.TicketAct{Do: store.ActResend, ResendID: c.ResendID, Reason: c.Reason})
}

// act previews or carries out an act, and prints the result for each ticket.
func (s *session) act(ids []int64, f actFlags, what store.TicketAct) error {
	a, err := s.newAct(what)
	if err != nil {
		return err
	}
	a.IDs = ids
	do := a.Carry
	preview := len(ids) > 1 && !f.Yes
	if preview {
		do = a.Preview
	}
	r, err := s.runAct(f, acts.MostAtOnce, do)
	if err != nil {
		return err
	}
	if preview {
		return errPreview
	}
	return leftAlone(len(r.Refused))
}

func (s *session) newAct(what store.TicketAct) (acts.Act, error) {
	sends := what.Do == store.ActRetry || what.Do == store.ActResend
	if !sends && strings.TrimSpace(what.Reason) == "" {
		return acts.Act{}, Usage(errors.New("say why with --reason TEXT: it is kept in the operator log"))
	}
	what.Who = who()
	return acts.Act{TicketAct: what, LedgerTypes: s.program.LedgerTypes}, nil
}

// runAct prints the report of an act or a preview. As text it has so many rows of tickets, and as many of
// released ones and of refusals.
func (s *session) runAct(f actFlags, rows int, do func(context.Context, *store.DB) (acts.Report, error)) (r acts.Report, err error) {
	err = s.withFile(f.DB, func(db *store.DB) (err error) {
		r, err = do(s.ctx, db)
		return err
	})
	var wrong acts.Problem
	switch {
	case errors.As(err, &wrong):
		return r, Usage(wrong)
	case err != nil:
		return r, err
	case f.JSON:
		return r, s.json(r)
	}
	return r, s.report(r, rows)
}

// errPreview ends a command that has only shown what it would do.
var errPreview = errors.New("nothing was done: add --yes to do this")

// leftAlone ends a command whose report has n refusals. It does not repeat their reasons.
func leftAlone(n int) error {
	if n == 0 {
		return nil
	}
	return fmt.Errorf("%d refused; the report says why", n)
}

func (s *session) report(r acts.Report, rows int) error {
	s.printf("%s\n", s.show(r.Text))
	err := s.table(func(row func(...string)) {
		for _, t := range r.Tickets[:min(len(r.Tickets), rows)] {
			cells := []string{"ticket " + strconv.FormatInt(t.ID, 10), t.State, t.Key}
			if t.ResentAs != 0 {
				cells = append(cells, "sent again as ticket "+strconv.FormatInt(t.ResentAs, 10))
			}
			row(cells...)
		}
		for _, t := range r.Releases[:min(len(r.Releases), rows)] {
			row("releases "+strconv.FormatInt(t.ID, 10), store.StatusPending, t.Key, t.Effect+" for "+t.AggregateID)
		}
		for _, t := range r.Refused[:min(len(r.Refused), rows)] {
			row("left alone", t.State, t.Why)
		}
	})
	unlisted := max(len(r.Tickets)-rows, 0) + max(len(r.Releases)-rows, 0) + max(len(r.Refused)-rows, 0)
	if unlisted > 0 {
		s.printf("and %d more: --json lists them all\n", unlisted)
	}
	return err
}
