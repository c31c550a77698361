package cli

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"comanda/handlers/settings"
	"comanda/handlers/shop/classify"
	"comanda/handlers/shop/replay"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
)

type replayCmd struct {
	Event string `arg:"" optional:"" name:"event-id" help:"The event's id, or else an order's."`
	All   bool   `env:"-" help:"List every order that would be decided otherwise today."`
	Since string `env:"-" placeholder:"WHEN" help:"With --all: only orders since a date (2026-11-30), a time in RFC 3339, or for so long (30d, 12h)."`
	Dir   string `env:"-" placeholder:"DIR" help:"The directory for the temporary copy. Without this flag it is that of the database."`
	fileFlag
	jsonFlag
}

// Run compares past decisions with those of today's settings.
func (c *replayCmd) Run(s *session) error {
	if c.All == (c.Event != "") || (c.Since != "" && !c.All) {
		return settings.Usage(errors.New("name one event or order, or give --all, perhaps with --since"))
	}
	chosen, _, err := s.asServer(c.fileFlag)
	if err != nil {
		return settings.Usage(fmt.Errorf("today's settings can't be used: %w", err))
	}
	since, err := sinceMS(c.Since, s.now().In(cmp.Or(chosen.Zone, time.Local)))
	if err != nil {
		return err
	}
	today := &replay.Today{Sources: chosen.Sources, Classes: classify.New(chosen.Classify), Rules: chosen.Remote.Rules, RemoteCredit: chosen.Credit.URL != ""}
	return c.open(s, func(database *store.DB) error {
		if c.All {
			return c.all(s, today, database, since)
		}
		r, err := today.Event(s.ctx, database, c.Event)
		if errors.Is(err, outbox.ErrNotFound) {
			r, err = today.Order(s.ctx, database, c.Event)
		}
		switch {
		case errors.Is(err, outbox.ErrNotFound):
			return fmt.Errorf("there is no event %s in %s, and no decided order of that id: check --db, and the id", c.Event, db.Redact(c.DB))
		case err != nil:
			return err
		}
		return s.told(c.JSON, r, fmt.Sprintf("order %s, event %s", r.OrderID, r.EventID), func(row func(...string)) { replayRows(r, row) })
	})
}

// open gives do a copy of a file. A server is read in place, since a replay writes nothing.
func (c *replayCmd) open(s *session, do func(*store.DB) error) error {
	if db.IsURL(c.DB) {
		return s.open(c.DB, db.Options{MustExist: true, ReadFor: time.Minute}, do)
	}
	return store.WithCopy(s.ctx, c.DB, cmp.Or(c.Dir, filepath.Dir(c.DB)), s.program.Disk, do)
}

func replayRows(r replay.Result, row func(...string)) {
	for i, o := range []replay.Outcome{r.Then, r.Now} {
		row([]string{"  then", "  now"}[i], o.Decision+": "+o.Why)
		for _, key := range o.Tickets {
			row("", "ticket "+key)
		}
	}
	if len(r.Differences) == 0 {
		row("  difference", "none")
	}
	for _, d := range r.Differences {
		row("  difference", d)
	}
	for _, n := range r.Notes {
		row("  note", n)
	}
}

func (c *replayCmd) all(s *session, today *replay.Today, db *store.DB, since int64) error {
	sum := struct {
		Replayed  int             `json:"replayed"`
		InPart    int             `json:"in_part"`
		Otherwise int             `json:"otherwise"`
		Orders    []replay.Result `json:"orders"`
	}{Orders: []replay.Result{}}
	err := today.Since(s.ctx, db, since, func(r replay.Result) error {
		sum.Replayed, sum.InPart = sum.Replayed+1, sum.InPart+min(1, len(r.Notes))
		if len(r.Differences) == 0 {
			return nil
		}
		sum.Otherwise++
		if c.JSON {
			sum.Orders = append(sum.Orders, r)
		} else {
			s.printf("%s\n", s.show(fmt.Sprintf("order %s, event %s: %s", r.OrderID, r.EventID, strings.Join(r.Differences, "; "))))
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.told(c.JSON, sum, fmt.Sprintf("%d of %s would be decided otherwise", sum.Otherwise, plural(sum.Replayed, "order")), func(row func(...string)) {
		if sum.InPart > 0 {
			row(fmt.Sprintf("%d replayed only in part: a body is pruned, a customer forgotten, or the credit source not asked", sum.InPart))
		}
	})
}

// sinceMS reads --since as Unix milliseconds. A date begins in now's zone.
func sinceMS(text string, now time.Time) (int64, error) {
	if text == "" {
		return math.MinInt64, nil
	}
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if at, err := time.ParseInLocation(layout, text, now.Location()); err == nil {
			return at.UnixMilli(), nil
		}
	}
	if days, err := strconv.ParseUint(strings.TrimSuffix(text, "d"), 10, 16); err == nil && strings.HasSuffix(text, "d") {
		return now.AddDate(0, 0, -int(days)).UnixMilli(), nil
	}
	if ago, err := time.ParseDuration(text); err == nil && ago > 0 {
		return now.Add(-ago).UnixMilli(), nil
	}
	return 0, settings.Usage(fmt.Errorf("--since must be like 2026-11-30, 2026-11-30T09:00:00Z, 30d or 12h, not %q", text))
}
