package cli

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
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
		return errors.New("nothing was done: add --yes to do this")
	case len(r.Refused) > 0:
		return errors.New(r.Refused[0].Why)
	}
	return nil
}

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

type targetsCmd struct {
	List   targetListCmd   `cmd:"" help:"List the targets with their state."`
	Test   targetTestCmd   `cmd:"" help:"Check a target's address and token. Only a look-up is sent."`
	Pause  targetPauseCmd  `cmd:"" help:"Send nothing to a target until it is resumed."`
	Resume targetResumeCmd `cmd:"" help:"Resume sending to a target. This ends its pause, its hold, and the waits of its tickets."`
	Local  targetLocalCmd  `cmd:"" help:"Stop using a target's address, and only simulate its effects from now on."`
}

type targetListCmd struct {
	fileFlag
	jsonFlag
}

type targetFlag struct {
	Name string `arg:"" help:"The target: refund, inventory, release, an effect of the settings, or a gateway such as refund.stripe."`
}

type targetPauseCmd struct {
	targetFlag
	Reason string `env:"-" placeholder:"TEXT" help:"Your reason, for the operator log."`
	fileFlag
}

type targetResumeCmd struct {
	targetFlag
	fileFlag
}

type targetLocalCmd struct {
	targetFlag
	IKnow bool `name:"i-know" env:"-" help:"Confirm that this target's effects are only simulated from now on."`
	fileFlag
}

func (c *targetListCmd) Run(s *session) error {
	var rows []acts.Target
	err := s.view(c.DB, "", func(tx *store.Tx) (err error) {
		rows, err = acts.Targets(tx, s.targetNames())
		return err
	})
	if err != nil || c.JSON {
		return errors.Join(err, s.jsonIf(err == nil, rows))
	}
	return s.table(func(line func(...string)) {
		line("target", "mode", "state", "address", "why")
		for _, t := range rows {
			line(t.Name, strings.ToUpper(t.Mode), t.State, textOrDash(t.Address), whyWaiting(t))
		}
	})
}

// whyWaiting names each reason for which a target is not sent to.
func whyWaiting(t acts.Target) string {
	var all []string
	if t.PausedWhy != "" {
		all = append(all, t.PausedWhy)
	}
	if t.OfflineSince != nil {
		all = append(all, "not reached since "+instant(*t.OfflineSince))
	}
	if t.Until > 0 {
		all = append(all, "it asked for a wait until "+instant(t.Until))
	}
	return strings.Join(all, "; ")
}

func (s *session) jsonIf(yes bool, v any) error {
	if !yes {
		return nil
	}
	return s.json(v)
}

func textOrDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

func (c *targetPauseCmd) Run(s *session) error {
	return s.target(c.targetFlag, c.DB, func(tx *store.Tx) (string, error) { return "paused", tx.PauseTarget(c.Name, who(), c.Reason) })
}

func (c *targetResumeCmd) Run(s *session) error {
	return s.target(c.targetFlag, c.DB, func(tx *store.Tx) (string, error) {
		ended, err := tx.EndWaits(c.Name, who())
		if err != nil {
			return "", err
		}
		is := "resumed"
		if !ended {
			is = "neither paused nor held: there was no wait to end"
		}
		t, err := tx.Target(c.Name)
		if err != nil {
			return "", err
		}
		if t.OfflineSince != nil {
			is += "; it stays offline until a ticket reaches it"
		}
		paused, err := tx.Paused()
		if paused {
			is += "; all relays are still paused"
		}
		return is, err
	})
}

func (c *targetLocalCmd) Run(s *session) error {
	if family := store.Family(c.Name); family != c.Name {
		return Usage(fmt.Errorf("one gateway can't be simulated beside real ones: pause %s, take its table out of the settings, or make all of %s local", c.Name, family))
	}
	if !c.IKnow {
		return Usage(fmt.Errorf("targets local %s makes %s effects a simulation in this file, and no request leaves for them any more: add --i-know if that is what you want", c.Name, c.Name))
	}
	return s.target(c.targetFlag, c.DB, func(tx *store.Tx) (string, error) {
		changed, err := tx.TargetLocal(c.Name, who())
		if err == nil && !changed {
			err = fmt.Errorf("%s is local already", c.Name)
		}
		return "local", err
	})
}

// target changes a target and prints the state that do returns.
func (s *session) target(f targetFlag, path string, do func(*store.Tx) (string, error)) error {
	var t acts.Target
	var becomes string
	err := s.update(path, func(tx *store.Tx) (err error) {
		if _, err = acts.FindTarget(tx, s.targetNames(), f.Name); err == nil {
			becomes, err = do(tx)
		}
		if err == nil {
			t, err = acts.FindTarget(tx, s.targetNames(), f.Name)
		}
		return err
	})
	switch {
	case errors.Is(err, store.ErrNotFound):
		return Usage(err)
	case err == nil && t.Paused == nil && t.State == "paused":
		s.printf("%s still waits, since all of %[2]s is paused: `comanda targets resume %[2]s` ends that\n", f.Name, store.Family(f.Name))
	case err == nil:
		s.printf("%s is %s\n", f.Name, becomes)
	}
	return err
}

// targetNames includes the effects of the settings, so that one can be paused before its first start.
func (s *session) targetNames() []string {
	return TargetNames(s.program.TargetNames, settings.Outline(s.file).Targets)
}
