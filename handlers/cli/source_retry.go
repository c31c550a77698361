package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/shop"
)

type sourceRetryCmd struct {
	IDs    []int64 `arg:"" optional:"" name:"id" help:"The messages' numbers, as source list shows them."`
	Source string  `env:"-" placeholder:"NAME" help:"Instead of numbers: all messages of this source that are in the state of --state."`
	State  string  `env:"-" default:"aside" enum:"aside,skipped,waiting" placeholder:"STATE" help:"With --source: aside, skipped or waiting."`
	Reason string  `env:"-" placeholder:"TEXT" help:"Your reason, for the operator log."`
	Yes    bool    `env:"-" help:"Really do it. Without this flag several messages are only previewed."`
	fileFlag
	jsonFlag
}

// Run has deliveries read again. A running server notices within 2 s.
func (c *sourceRetryCmd) Run(s *session) error { return c.run(s, acts.DeliveryAction{}) }

type sourceCloseCmd struct {
	IDs    []int64 `arg:"" optional:"" name:"id" help:"The messages' numbers, as source list shows them."`
	Source string  `env:"-" placeholder:"NAME" help:"Instead of numbers: all messages of this source that were set aside."`
	Reason string  `env:"-" placeholder:"TEXT" help:"Your reason, for the operator log."`
	Yes    bool    `env:"-" help:"Really do it. Without this flag several messages are only previewed."`
	fileFlag
	jsonFlag
}

// Run closes deliveries that were set aside.
func (c *sourceCloseCmd) Run(s *session) error {
	aside := sourceRetryCmd{IDs: c.IDs, Source: c.Source, State: shop.DeliveryAside, Reason: c.Reason, Yes: c.Yes, fileFlag: c.fileFlag, jsonFlag: c.jsonFlag}
	return aside.run(s, acts.DeliveryAction{Close: true})
}

func (c *sourceRetryCmd) run(s *session, act acts.DeliveryAction) error {
	if (len(c.IDs) > 0) == (c.Source != "") {
		return settings.Usage(errors.New("name the messages by their numbers, or all of a source by --source NAME: `comanda source list` shows both"))
	}
	act.Who, act.Reason = who(), c.Reason
	act.Sources, _ = s.sourceNames(c.fileFlag)
	preview := len(c.IDs) != 1 && !c.Yes
	r := acts.DeliveryReport{Preview: preview, Deliveries: []acts.Delivery{}, Refused: []acts.Delivery{}}
	err := s.withFile(c.DB, func(db *store.DB) error {
		ids, err := c.ids(s.ctx, db)
		if err != nil {
			return err
		}
		for some := range slices.Chunk(ids, acts.MostAtOnce) {
			act.IDs = some
			do := act.Carry
			if preview {
				do = act.Preview
			}
			part, err := do(s.ctx, db)
			if err != nil {
				return err
			}
			r.Add(part)
		}
		return nil
	})
	if err != nil {
		return usageOf(err)
	}
	if err := s.told(c.JSON, r, r.Text, func(row func(...string)) {
		for _, d := range r.Deliveries {
			row("message "+strconv.FormatInt(d.ID, 10), d.State, d.Source)
		}
		for _, d := range r.Refused {
			row("left alone", d.State, d.Why)
		}
	}); err != nil {
		return err
	}
	if preview {
		return errPreview
	}
	return leftAlone(len(r.Refused))
}

// ids are those that were named, or all of the source in the state, page by page.
func (c *sourceRetryCmd) ids(ctx context.Context, db *store.DB) (ids []int64, err error) {
	if c.Source == "" {
		return c.IDs, nil
	}
	for before := int64(0); ; before = ids[len(ids)-1] {
		var some []shop.Delivery
		err := db.View(ctx, func(tx *outbox.Tx) (err error) {
			some, err = shop.In(tx).Deliveries(c.Source, c.State, before, page)
			return err
		})
		for _, d := range some {
			ids = append(ids, d.ID)
		}
		switch {
		case err != nil:
			return nil, err
		case len(ids) == 0:
			return nil, fmt.Errorf("no message of the source %s is %s: see `comanda source list`", c.Source, c.State)
		case len(some) < page:
			return ids, nil
		}
	}
}
