package upgrade

import (
	"fmt"

	"comanda/schema/book"
	"comanda/store/shop"
)

// reviseWarnings brings the index of questions in line with today's warnings of double payments. It drops those that the
// vendors' dates rule out, and adds those that articles prove.
func (tx *transaction) reviseWarnings(after string) (string, error) {
	ids, upTo, err := tx.readOtherwiseAfter(after)
	if err != nil {
		return "", err
	}
	for _, id := range ids {
		err := tx.reviseWarningsOf(id)
		if shop.NoBook(err) {
			continue
		}
		if err != nil {
			return "", fmt.Errorf("order %q: %w", id, err)
		}
	}
	return upTo, nil
}

func (tx *transaction) reviseWarningsOf(orderID string) error {
	b, err := shop.ReadBook(tx.shop, orderID)
	if err != nil {
		return err
	}
	wasWarned := shop.WasAsked(b, book.AskTwice)
	if len(b.Questions) == 0 && !wasWarned {
		return nil
	}
	waits, err := tx.somethingWaits(orderID)
	if err != nil {
		return err
	}
	// A new doubt about a finished order is closed at once: nobody can tell any more what a record of last year was for.
	var closed []book.Remark
	for _, q := range b.Questions {
		replacesOld := wasWarned && q.SKU != "" // a question about an article stands for the doubts about its refunds
		isNewDoubt := q.Topic == book.AskTwice && q.Maybe && !shop.WasAskedAs(b, q.ID) && !replacesOld
		if isNewDoubt && !waits {
			closed = append(closed, book.Remark{Says: book.Seen, Word: q.ID})
		}
	}
	b, err = tx.addCarried(b, closed)
	if err != nil {
		return err
	}
	return shop.IndexBook(tx.shop, b)
}
