package cli

import (
	"errors"
	"fmt"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/views"
)

type orderFindCmd struct {
	Words []string `arg:"" help:"An order's number, a customer, an article, an amount or a gateway's reference."`
	rowLimit
	fileFlag
	jsonFlag
}

// Run lists the newest orders that fit every word.
func (c *orderFindCmd) Run(s *session) error {
	text := strings.TrimSpace(strings.Join(c.Words, " "))
	if text == "" {
		return settings.Usage(errors.New("say what to find, such as an order's number or a customer's name"))
	}
	if err := c.check(); err != nil {
		return err
	}
	var found acts.Found
	err := s.view(c.DB, "", func(tx *outbox.Tx) (err error) {
		found, err = acts.Find(tx, text, c.Limit)
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return s.json(found)
	case len(found.Items) == 0:
		s.printf("no order fits\n")
		return nil
	}
	err = s.table(func(row func(...string)) {
		row("order", "customer", "amount", "at", "state")
		for _, o := range found.Items {
			row(called(o.OrderID, o.Number), called(o.CustomerID, o.Buyer), o.Amount+" "+o.Currency, instant(o.At), o.State)
		}
	})
	if len(found.Ignored) > 0 {
		s.printf("\nleft out, since no order has it: %s\n", s.show(strings.Join(found.Ignored, " ")))
	}
	if found.More {
		s.printf("\nolder orders may fit too: add a word, or raise --limit\n")
	}
	return err
}

// called is an id with the number or the name by which people know it, if there is one.
func called(id, name string) string {
	if name == "" {
		return id
	}
	return id + " (" + name + ")"
}

// byNumber replaces an order's number by the order's id, and says so beside the output.
func (s *session) byNumber(db *store.DB, typed *string) error {
	return db.View(s.ctx, func(tx *outbox.Tx) error {
		id, err := views.In(tx).OrderCalled(*typed)
		if err == nil && id != *typed {
			fmt.Fprintf(s.program.Stderr, "%s is the order %s\n", s.show(*typed), s.show(id))
			*typed = id
		}
		return err
	})
}

// withOrder is withFile for a command that takes an order's id or number.
func (s *session) withOrder(path string, order *string, do func(*store.DB) error) error {
	return s.withFile(path, func(db *store.DB) error {
		if err := s.byNumber(db, order); err != nil {
			return err
		}
		return do(db)
	})
}

// viewOrder is view for such a command.
func (s *session) viewOrder(path string, order *string, do func(*outbox.Tx) error) error {
	err := s.withOrder(path, order, func(db *store.DB) error { return db.View(s.ctx, do) })
	if errors.Is(err, outbox.ErrNotFound) {
		return errors.New(noSuchOrder(*order, path))
	}
	return err
}
