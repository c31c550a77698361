package upgrade

import (
	"context"

	"comanda/schema/book"
	"comanda/store/shop"
	"comanda/store/upgrade/oldbook"
)

// CompareReadings hands take the orders whose sums today's reading changes in spite of the joins that the upgrade keeps, a
// slice at a time. It only reads, in a database whose schema is from OldReadingSchema on and before ReadingSchema.
func CompareReadings(ctx context.Context, db *shop.DB, take func([]ChangedSums)) error {
	for after := ""; ; {
		var changed []ChangedSums
		var upTo string
		err := view(ctx, db, func(tx *transaction) (err error) {
			var ids []string
			ids, upTo, err = tx.readOtherwiseAfter(after)
			if err != nil {
				return err
			}
			changed, err = tx.changedReadings(ids)
			return err
		})
		if err != nil {
			return err
		}
		if upTo == "" {
			return nil
		}
		take(changed)
		after = upTo
		db.Options().Report("comparing the sums of orders, after " + after)
	}
}

func (tx *transaction) changedReadings(orderIDs []string) (all []ChangedSums, err error) {
	for _, id := range orderIDs {
		b, err := shop.ReadOlderBook(tx.shop, id) // a check changes no schema on a server
		if shop.NoBook(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		old := oldbook.State(b.Rows)
		b.Statement = keptStatement(b.Rows)
		if oldbook.SameSums(old, b.Statement) && old.InDoubt.Equal(b.InDoubt) {
			continue
		}
		c, err := tx.changeOf(b, old)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

// keptStatement is the statement that an order will have after the upgrade.
func keptStatement(f book.Facts) book.Statement { return book.State(oldbook.With(f, oldbook.Keep(f))) }

func (tx *transaction) changeOf(b *shop.OrderBook, old book.Statement) (ChangedSums, error) {
	after, err := shop.GivenBackOf(tx.shop, b)
	if err != nil {
		return ChangedSums{}, err
	}
	was := *b // GivenBackOf needs a statement's methods, and asks them nothing that a reading decides
	was.Outside, was.Reduced, was.Returns, was.Left, was.InDoubt = old.Outside, old.Reduced, old.Returns, old.Left, old.InDoubt
	before, err := shop.GivenBackOf(tx.shop, &was)
	if err != nil {
		return ChangedSums{}, err
	}
	cause := "its reports are told apart by other rules, so look at its refunds"
	if oldbook.SameSums(old, b.Statement) {
		cause = "a shop's sum of refunds no longer puts money in doubt"
	}
	return ChangedSums{OrderID: b.OrderID, Currency: b.Currency, Cause: cause,
		Before: OrderSums{before.Total, before.Left, before.InDoubt}, After: OrderSums{after.Total, after.Left, after.InDoubt}}, nil
}
