package journal

import (
	"crypto/rand"

	"comanda/schema/till"
)

// By till_journal_number.
const sqlLastNumber = `SELECT s.series, coalesce((SELECT max(n) FROM till_journal WHERE kind = $1 AND series = s.series), 0)
	FROM till_series AS s WHERE s.epoch = (SELECT coalesce(max(id), 0) FROM epochs)`

// nextNumber is the number of the next entry of a kind. It leaves no gap, since the entry is written in this transaction.
func (tx *Tx) nextNumber(kind till.Kind) (till.Number, error) {
	n := till.Number{Kind: kind}
	found, err := tx.sql.Find(sqlLastNumber, []any{string(kind)}, &n.Series, &n.N)
	if err != nil {
		return n, err
	}
	if !found {
		if n.Series, err = tx.drawSeries(); err != nil {
			return n, err
		}
	}
	n.N++
	return n, nil
}

// A series is free if no id of an event, an order or a waiting sale begins with it; each by its primary key.
const sqlTakeSeries = `INSERT INTO till_series (epoch, series) SELECT (SELECT coalesce(max(id), 0) FROM epochs), $1
	WHERE NOT EXISTS (SELECT 1 FROM till_series WHERE series = $1) AND NOT EXISTS (SELECT 1 FROM orders WHERE order_id > $2 AND order_id < $3)
	AND NOT EXISTS (SELECT 1 FROM events WHERE event_id > $2 AND event_id < $3) AND NOT EXISTS (SELECT 1 FROM sales WHERE order_id > $2 AND order_id < $3)`

// drawSeries gives the present epoch its series. It is random because a restored copy does not know which numbers its
// original has printed, nor which series another copy of the same backup has drawn.
func (tx *Tx) drawSeries() (string, error) {
	for {
		letters := make([]byte, till.SeriesLength)
		rand.Read(letters) // it never fails
		for i, b := range letters {
			letters[i] = till.SeriesLetters[int(b)%len(till.SeriesLetters)]
		}
		ids := till.OrderPrefix + string(letters)
		// "." follows "-", so the two bounds enclose every id of the series.
		taken, err := tx.sql.Exec(sqlTakeSeries, string(letters), ids+"-", ids+".")
		if err != nil {
			return "", err
		}
		if taken > 0 {
			return string(letters), nil
		}
	}
}
