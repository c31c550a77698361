package cli

import (
	"context"
	"errors"
	"fmt"

	"comanda/handlers/settings"
	"comanda/handlers/shop/receipt"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/prune"
	"comanda/store/retain"
)

type pruneCmd struct {
	Nightly     string `env:"-" placeholder:"on|off" help:"Switch the nightly pruning on or off, and save the given days. Nothing is pruned now."`
	BodiesDays  *int   `env:"-" placeholder:"N" help:"Keep bodies and attempts for this many days. Without this flag the saved setting applies, which starts at 30."`
	TicketsDays *int   `env:"-" placeholder:"N" help:"Keep done tickets for this many days. Without this flag the saved setting applies, which starts at 400."`
	TrustClock  bool   `env:"-" help:"Confirm that the clock has been right, so that weeks without any activity count too."`
	DryRun      bool   `env:"-" help:"Only count what would be removed."`
	Yes         bool   `env:"-" help:"Prune once, although the nightly pruning is off."`
	Hurry       bool   `env:"-" help:"Do not slow down while work comes in."`
	fileFlag
	jsonFlag
}

// Run prunes the file, or changes its setting.
func (c *pruneCmd) Run(s *session) error {
	if c.Nightly != "" && ((c.Nightly != "on" && c.Nightly != "off") || c.DryRun || c.TrustClock) {
		return settings.Usage(errors.New("--nightly takes on or off, and goes with neither --dry-run nor --trust-clock"))
	}
	return s.withFile(c.DB, func(db *store.DB) error {
		keep, err := c.retention(s.ctx, db)
		if err != nil {
			return err
		}
		if c.Nightly == "" {
			return c.prune(s, db, keep)
		}
		keep.Nightly = c.Nightly == "on"
		if err := db.Update(s.ctx, func(tx *outbox.Tx) error { return prune.In(tx).SetRetention(keep, who()) }); err != nil {
			return err
		}
		return s.told(c.JSON, keep, keep.String(), func(func(...string)) {})
	})
}

// retention is the file's setting with the days of the flags.
func (c *pruneCmd) retention(ctx context.Context, db *store.DB) (keep prune.Retention, err error) {
	err = db.View(ctx, func(tx *outbox.Tx) (err error) {
		keep, err = prune.In(tx).Retention()
		return err
	})
	if c.BodiesDays != nil {
		keep.BodiesDays = *c.BodiesDays
	}
	if c.TicketsDays != nil {
		keep.TicketsDays = *c.TicketsDays
	}
	if err == nil && (keep.BodiesDays < 0 || keep.BodiesDays > keep.TicketsDays || keep.TicketsDays > 36500) {
		err = settings.Usage(fmt.Errorf("--bodies-days (%d) and --tickets-days (%d) must be from 0 to 36500, and the first no more than the second", keep.BodiesDays, keep.TicketsDays))
	}
	return keep, err
}

func (c *pruneCmd) prune(s *session, db *store.DB, keep prune.Retention) error {
	p := retain.Pruning{Retention: keep, Seal: receipt.Seal, TrustClock: c.TrustClock, DryRun: c.DryRun || (!keep.Nightly && !c.Yes)}
	if !c.Hurry && !p.DryRun {
		p.GiveWay = prune.GivesWay
	}
	r, err := db.Retention.Prune(s.ctx, p)
	tookSome := r.Orders+r.Bodies+r.Tickets > 0
	if err == nil && !p.DryRun && tookSome {
		err = db.Update(s.ctx, func(tx *outbox.Tx) error { return tx.Log(who(), "file pruned", "", r.String()) })
	}
	if err != nil {
		return unfinished(err)
	}
	text := "pruned: "
	if p.DryRun {
		text = "would prune: "
	}
	answer := struct {
		prune.PruneReport
		prune.Retention
		DryRun bool `json:"dry_run"`
	}{r, keep, p.DryRun}
	err = s.told(c.JSON, answer, text+r.String(), func(row func(...string)) {
		row(fmt.Sprintf("kept: bodies and attempts of %s, done tickets of %d, unless an effect has a keep of its own", plural(keep.BodiesDays, "day"), keep.TicketsDays))
		if r.UncountedDays > 0 {
			row(fmt.Sprintf("not counted: %s without new work or nightly care; if the clock did not jump, add --trust-clock", plural(int(r.UncountedDays), "day")))
		}
	})
	if err == nil && p.DryRun && !c.DryRun {
		return errors.New("nothing was done, since pruning is off in this file: add --yes to prune once, or run `comanda prune --nightly on`")
	}
	return err
}

// unfinished says what to do after Ctrl-C.
func unfinished(err error) error {
	if errors.Is(err, context.Canceled) {
		return errors.New("stopped before the end: run it again to finish")
	}
	return err
}
