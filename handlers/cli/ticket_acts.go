package cli

import (
	"errors"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/schema/book"
	"comanda/store"
)

// actFlags are shared by the acts on tickets.
type actFlags struct {
	IDs    []int64 `arg:"" name:"id" help:"The tickets' numbers."`
	Reason string  `env:"-" placeholder:"TEXT" help:"Your reason, for the operator log."`
	Yes    bool    `env:"-" help:"Really do it. Without this flag several tickets are only previewed."`
	fileFlag
	jsonFlag
}

type ticketRetryCmd struct {
	actFlags
	Confirm string `env:"-" placeholder:"'send again'" help:"Confirm that tickets with an unknown outcome may be sent again."`
}

type ticketDiscardCmd struct{ actFlags }

type ticketFailCmd struct{ actFlags }

type ticketResolveCmd struct {
	actFlags
	Happened    bool     `env:"-" help:"The effect has happened. The ticket becomes done." xor:"what" required:""`
	NotHappened bool     `env:"-" help:"The effect has not happened. The ticket becomes dead, and can be retried." xor:"what" required:""`
	Reference   string   `env:"-" placeholder:"TEXT" help:"The target's id for the effect, or the name of the person whom you asked."`
	Way         book.Way `env:"-" placeholder:"WAY" help:"How you have paid a refund: cash, transfer, or gateway for a refund at its dashboard."`
}

type ticketSettleCmd struct {
	actFlags
	Reference string   `env:"-" placeholder:"TEXT" help:"The number of a voucher or a transfer."`
	Way       book.Way `env:"-" placeholder:"WAY" help:"How you have paid a refund: cash, transfer, or gateway for a refund at its dashboard."`
}

func (c *ticketSettleCmd) Run(s *session) error {
	return s.act(c.actFlags, store.TicketAct{Do: store.ActSettle, Happened: true, Way: c.Way, Reference: c.Reference, Reason: c.Reason})
}

func (c *ticketRetryCmd) Run(s *session) error {
	if c.Confirm != "" && c.Confirm != "send again" {
		return Usage(errors.New("--confirm takes the words 'send again' and no others"))
	}
	return s.act(c.actFlags, store.TicketAct{Do: store.ActRetry, SendAgain: c.Confirm != "", Reason: c.Reason})
}

func (c *ticketDiscardCmd) Run(s *session) error {
	return s.act(c.actFlags, store.TicketAct{Do: store.ActDiscard, Reason: c.Reason})
}

func (c *ticketResolveCmd) Run(s *session) error {
	return s.act(c.actFlags, store.TicketAct{Do: store.ActResolve, Happened: c.Happened, Way: c.Way, Reference: c.Reference, Reason: c.Reason})
}

func (c *ticketFailCmd) Run(s *session) error {
	return s.act(c.actFlags, store.TicketAct{Do: store.ActFail, Reason: c.Reason})
}

// act previews or carries out an act, and prints the result for each ticket.
func (s *session) act(f actFlags, what store.TicketAct) error {
	if what.Do != store.ActRetry && strings.TrimSpace(f.Reason) == "" {
		return Usage(errors.New("say why with --reason TEXT: it is kept in the operator log"))
	}
	what.Who = who()
	a := acts.Act{TicketAct: what, IDs: f.IDs, LedgerTypes: s.program.LedgerTypes}
	do := a.Carry
	preview := len(f.IDs) > 1 && !f.Yes
	if preview {
		do = a.Preview
	}
	var r acts.Report
	err := s.withFile(f.DB, func(db *store.DB) (err error) {
		r, err = do(s.ctx, db)
		return err
	})
	var wrong acts.Problem
	switch {
	case errors.As(err, &wrong):
		return Usage(wrong)
	case err != nil:
		return err
	case f.JSON:
		if err := s.json(r); err != nil {
			return err
		}
	default:
		if err := s.report(r); err != nil {
			return err
		}
	}
	switch {
	case preview:
		return errPreview
	case len(r.Refused) > 0:
		return errors.New(r.Refused[0].Why)
	}
	return nil
}

// errPreview ends a command that has only shown what it would do.
var errPreview = errors.New("nothing was done: add --yes to do this")

func (s *session) report(r acts.Report) error {
	s.printf("%s\n", s.show(r.Text))
	return s.table(func(row func(...string)) {
		for _, t := range r.Tickets {
			row("ticket "+strconv.FormatInt(t.ID, 10), t.State, t.Key)
		}
		for _, t := range r.Refused {
			row("left alone", t.State, t.Why)
		}
	})
}
