package journal

import (
	"encoding/json"

	"comanda/schema/till"
	"comanda/store/backup"
	"comanda/store/shop"
)

// UsesTill reports whether the shop has an article, or has booked anything at a till.
func (tx *Tx) UsesTill() (used bool, err error) {
	_, err = tx.sql.Find(backup.SQLUsesTill, nil, &used)
	return used, err
}

const sqlPutTotals = `INSERT INTO till_totals (quarter, currency, sums) VALUES ($1, $2, $3) ON CONFLICT (quarter, currency) DO UPDATE SET sums = excluded.sums`

// countEntry adds an entry to the totals of its quarter of an hour. A closing and a memo move no money. A payment that is
// taken back leaves the totals of its own time, as it leaves the takings.
func (tx *Tx) countEntry(e till.Entry) error {
	if e.Kind == till.Closing || e.Kind.IsMemo() {
		return nil
	}
	at := e.At
	if e.Kind == till.Unpayment {
		payment, found, err := tx.TillEntry(e.ID)
		if err != nil {
			return err
		}
		if found { // a repair may have lost it
			at = payment.At
		}
	}
	return tx.addToTotals(at, e.Currency, till.Sums{}.Plus(e))
}

func (tx *Tx) addToTotals(at int64, c till.Currency, more till.Sums) error {
	quarter := shop.QuarterOf(at)
	before, err := tx.sumQuarters(quarter, quarter+1)
	if err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlPutTotals, quarter, string(c), jsonOf(before[c].Add(more)))
	return err
}

// TillTotals returns the sums of all tills from one time up to another. Both are Unix milliseconds at a quarter of an hour.
func (tx *Tx) TillTotals(from, to int64) (map[till.Currency]till.Sums, error) {
	return tx.sumQuarters(shop.QuarterOf(from), shop.QuarterOf(to))
}

// TillTotalsBetween is TillTotals for each two neighbours among the bounds, in one round trip.
func (tx *Tx) TillTotalsBetween(bounds []int64) ([]map[till.Currency]till.Sums, error) {
	all := make([]map[till.Currency]till.Sums, len(bounds)-1)
	return all, tx.sql.ForAll(len(all), func(i int) (err error) {
		all[i], err = tx.TillTotals(bounds[i], bounds[i+1])
		return err
	})
}

const sqlTotals = `SELECT currency, sums FROM till_totals WHERE quarter >= $1 AND quarter < $2`

func (tx *Tx) sumQuarters(from, to int64) (map[till.Currency]till.Sums, error) {
	all := map[till.Currency]till.Sums{}
	err := tx.sql.Each(sqlTotals, []any{from, to}, func(scan func(...any) error) error {
		var c till.Currency
		var text []byte
		if err := scan((*string)(&c), &text); err != nil {
			return err
		}
		var sums till.Sums
		if err := json.Unmarshal(text, &sums); err != nil {
			return err
		}
		all[c] = all[c].Add(sums)
		return nil
	})
	return all, err
}
