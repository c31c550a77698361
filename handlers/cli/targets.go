package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/handlers/shop/uses"
	"comanda/store/outbox"
)

type targetListCmd struct {
	fileFlag
	jsonFlag
}

type targetFlag struct {
	Name string `arg:"" help:"The effect: refund, inventory, release, an effect or a workflow of the settings, or a gateway such as refund.stripe."`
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
	IKnow bool `name:"i-know" env:"-" help:"Confirm that this effect's tickets are no longer sent. They count as done. Refunds need attention, or are simulated if there is no source, rule or warehouse."`
	fileFlag
}

func (c *targetListCmd) Run(s *session) error {
	var rows []acts.Target
	var used uses.Set
	err := s.view(c.DB, "", func(tx *outbox.Tx) (err error) {
		rows, err = acts.Targets(tx, s.targetNames())
		if err != nil {
			return err
		}
		used, _ = uses.Read(tx, s.program.LedgerTypes) // if they can't be read, the settings decide
		return nil
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return s.json(rows)
	case isOutboxOnly(used, s.file):
		rows = slices.DeleteFunc(rows, func(t acts.Target) bool {
			isBuiltIn := !outbox.IsOwnEffect(t.Name)
			return isBuiltIn && !t.Real() && t.State == outbox.TargetUp
		})
	}
	return s.table(func(line func(...string)) {
		line("target", "mode", "state", "address", "why", "delivery")
		for _, t := range rows {
			line(t.Name, modeOf(t), t.State, textOrDash(t.Address), textOrDash(whyWaiting(t)), textOrDash(t.Guarantee()))
		}
	})
}

// whyWaiting names each reason for which a target is not sent to.
func whyWaiting(t acts.Target) string {
	var all []string
	if t.PausedReason != "" {
		all = append(all, t.PausedReason)
	}
	if t.PauseNote != "" {
		all = append(all, t.PauseNote)
	}
	if t.Response.ID != 0 {
		all = append(all, "circuit breaker open since "+instant(*t.OfflineSince)+": "+t.Response.Detail)
	} else if t.OfflineSince != nil {
		all = append(all, "not reached since "+instant(*t.OfflineSince))
	}
	if t.IsTooSlow() {
		all = append(all, "it is too slow: check its `timeout` and its proxy's, and `comanda targets resume "+t.Name+"` tries again at once")
	}
	if t.Cautious() {
		all = append(all, "other tickets wait, since each try that fails may need attention: `comanda targets resume "+t.Name+"` tries the next")
	}
	switch {
	case t.NamedItsWait():
		all = append(all, "it asked for a wait until "+instant(t.Until))
	case t.Until > 0:
		all = append(all, "it is busy and has named no time; the next try is at "+instant(t.Until))
	}
	if t.Rate != "" {
		all = append(all, "the rate holds tickets back: "+t.Rate)
	}
	return strings.Join(all, "; ")
}

func (c *targetPauseCmd) Run(s *session) error {
	return s.target(c.targetFlag, c.DB, func(tx *outbox.Tx) (string, error) { return "paused", tx.PauseTarget(c.Name, who(), c.Reason) })
}

func (c *targetResumeCmd) Run(s *session) error {
	return s.target(c.targetFlag, c.DB, func(tx *outbox.Tx) (string, error) {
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

func modeOf(t acts.Target) string {
	if t.HoldsRefunds {
		return "NOT CONNECTED"
	}
	return strings.ToUpper(t.Mode)
}

func (c *targetLocalCmd) Run(s *session) error {
	if err := acts.CheckLocal(c.Name); err != nil {
		return settings.Usage(err)
	}
	if !c.IKnow && c.Name == outbox.LedgerRefund {
		return settings.Usage(errors.New("targets local refund disconnects the gateway, and needs --i-know. Refunds then need attention, " +
			"or are simulated if there is no source, rule or warehouse. To keep them waiting, use `comanda targets pause refund`"))
	}
	if !c.IKnow {
		return settings.Usage(fmt.Errorf("targets local %[1]s marks the waiting and future tickets of %[1]s as done without sending them, "+
			"and needs --i-know. To keep them waiting, use `comanda targets pause %[1]s`", c.Name))
	}
	return s.target(c.targetFlag, c.DB, func(tx *outbox.Tx) (string, error) {
		before, err := tx.Target(c.Name)
		if err != nil {
			return "", err
		}
		changed, err := tx.TargetLocal(c.Name, who())
		if before.Address == outbox.InWorkflow {
			return "a workflow, and is never simulated: its new tickets start no run until comanda is started with it again", err
		}
		if err == nil && !changed {
			err = fmt.Errorf("%s is local already", c.Name)
		}
		return "local", err
	})
}

// target changes a target and prints the state that do returns.
func (s *session) target(f targetFlag, path string, do func(*outbox.Tx) (string, error)) error {
	var t acts.Target
	var becomes string
	err := s.update(path, func(tx *outbox.Tx) (err error) {
		if _, err = acts.FindTarget(tx, s.targetNames(), f.Name); err == nil {
			becomes, err = do(tx)
		}
		if err == nil {
			t, err = acts.FindTarget(tx, s.targetNames(), f.Name)
		}
		return err
	})
	switch {
	case errors.Is(err, outbox.ErrNotFound):
		return settings.Usage(err)
	case err == nil && t.Paused == nil && t.State == "paused":
		s.printf("%s still waits, since all of %[2]s is paused: `comanda targets resume %[2]s` ends that\n", f.Name, outbox.Family(f.Name))
	case err == nil && t.PauseNote != "":
		s.printf("%s is %s: %s\n", f.Name, becomes, t.PauseNote)
	case err == nil:
		s.printf("%s is %s\n", f.Name, becomes)
	}
	return err
}

// targetNames includes the effects and workflows of the settings, so that one can be paused before its first start.
func (s *session) targetNames() []string {
	outline := settings.Outline(s.file)
	names := slices.Clone(settings.TargetNames(s.program.TargetNames, outline.Targets))
	for _, w := range outline.Workflows {
		names = append(names, w.Name)
	}
	return names
}

type targetTestCmd struct {
	targetFlag
	fileFlag
	settings.TargetSets
}

// Run tries a target, or each gateway of its family. It exits with 1 if one is wrong.
func (c *targetTestCmd) Run(s *session) error {
	targets, err := c.AllTargets(s.file, 24*time.Hour) // no claim is made, so any lease will do
	if err != nil {
		return settings.Usage(err)
	}
	tried := 0
	var wrong []error
	for _, t := range targets {
		if t.Name != c.Name && outbox.Family(t.Name) != c.Name {
			continue
		}
		tried++
		if says, err := s.program.Try(s.ctx, t); err != nil {
			wrong = append(wrong, fmt.Errorf("%s: %w", t.Name, err))
		} else {
			s.printf("%s: %s\n", t.Name, s.show(says))
		}
	}
	if tried == 0 {
		return settings.Usage(fmt.Errorf("the settings give no address to an effect %q: `comanda config check` lists the effects, and --config names another file", c.Name))
	}
	if wrong == nil {
		s.printf("nothing was sent but a lookup\n")
	}
	return errors.Join(wrong...)
}
