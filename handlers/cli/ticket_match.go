package cli

import (
	"context"
	"errors"
	"fmt"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/store"
)

// chosenTickets are the tickets of an act, by their numbers or by a filter. No variable fills the filter in.
type chosenTickets struct {
	IDs        []int64 `arg:"" optional:"" name:"id" help:"The tickets' numbers."`
	All        bool    `env:"-" help:"Take all unfinished tickets, in place of numbers. --status, --effect-type and --aggregate imply it."`
	Status     string  `env:"-" placeholder:"STATUS" help:"Take the tickets in this state: pending, review or dead."`
	EffectType string  `env:"-" placeholder:"TYPE" help:"Take the tickets of this effect type."`
	Aggregate  string  `env:"-" placeholder:"ID" help:"Only the tickets with this aggregate_id."`
	Before     int64   `env:"-" placeholder:"N" help:"Take only tickets with a number below this one."`
	Previewed  string  `env:"-" placeholder:"MARK" help:"The confirmation token that the preview has printed. With it, the act is done for the tickets of that preview."`
}

const (
	mostMatching = 20_000 // tickets that one command takes
	matchingRows = 20     // that it lists
)

// check refuses a command line that chooses tickets in both ways, or in neither.
func (c *chosenTickets) check() error {
	byFilter := c.All || c.Status+c.EffectType+c.Aggregate != ""
	needsFilter := c.Before != 0 || c.Previewed != ""
	switch {
	case len(c.IDs) > 0 && (byFilter || needsFilter):
		return settings.Usage(errors.New("name tickets by their numbers or by a filter, and not by both"))
	case len(c.IDs) == 0 && !byFilter:
		return settings.Usage(errors.New("name tickets by their numbers, or choose them with --status, --effect-type, --aggregate or --all"))
	}
	return nil
}

func (c *chosenTickets) actOn(s *session, f actFlags, a acts.Action) error {
	if len(c.IDs) > 0 {
		return s.act(c.IDs, f, a)
	}
	m := acts.Match{Action: a, Status: c.Status, EffectType: c.EffectType, AggregateID: c.Aggregate, Before: c.Before, Most: mostMatching}
	if c.Previewed == "" {
		return s.previewMatch(m, f)
	}
	r, err := s.runAct(f, matchingRows, func(ctx context.Context, db *store.DB) (acts.Report, error) { return m.Carry(ctx, db, c.Previewed) })
	if err != nil {
		return err
	}
	return leftAlone(len(r.Refused))
}

func (s *session) previewMatch(m acts.Match, f actFlags) error {
	r, err := s.runAct(f, matchingRows, m.Preview)
	if err != nil {
		return err
	}
	next := "add --previewed " + r.Previewed + " to do this"
	if len(r.Tickets) == 0 {
		next = "no ticket that matches allows this"
	}
	if r.Older > 0 {
		next += fmt.Sprintf("; for the older ones, preview with --before %d", r.Older)
	}
	return errors.New("nothing was done: " + next)
}
