package shop

import (
	"strings"

	"comanda/store/outbox"
)

// ShopBooks is a source whose shop keeps books of its orders' refunds. Recorder is the address of the refund target that
// is this shop and can record a refund there without paying it, or "".
type ShopBooks struct{ Source, Recorder string }

const sqlSetShopBooks = `INSERT INTO shop_books (source, record_url) VALUES ($1, $2) ON CONFLICT (source) DO UPDATE SET record_url = excluded.record_url`

// SetShopBooks records these sources for all processes of the file. It keeps the others, whose orders may still come back.
func (tx *Tx) SetShopBooks(all []ShopBooks) error {
	for _, s := range all {
		if _, err := tx.sql.Exec(sqlSetShopBooks, s.Source, outbox.Address(outbox.LedgerRefund, s.Recorder)); err != nil {
			return err
		}
	}
	return nil
}

// An id may only look like one of that source, so the sale must name it too.
const sqlShopBooksOf = `SELECT record_url FROM shop_books WHERE source = $2 AND EXISTS (SELECT 1 FROM sales WHERE order_id = $1 AND source = $2)`

func (tx *Tx) shopBooksOf(orderID string) (s ShopBooks, found bool, err error) {
	source, _, hasSource := strings.Cut(orderID, "/")
	if !hasSource {
		return s, false, nil
	}
	s.Source = source
	found, err = tx.sql.Find(sqlShopBooksOf, []any{orderID, source}, &s.Recorder)
	return s, found, err
}

// canRecord reports whether one of the present targets records refunds at a shop.
func (tx *Tx) canRecord(s ShopBooks) (bool, error) {
	if s.Recorder == "" {
		return false, nil
	}
	targets, err := tx.Targets()
	if err != nil {
		return false, err
	}
	for _, t := range targets {
		if outbox.Family(t.Name) == outbox.LedgerRefund && t.Real() && t.IsAt(s.Recorder) {
			return true, nil
		}
	}
	return false, nil
}
