package centre

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"comanda/store/db"
	"comanda/store/shop"
	"comanda/store/views"
)

// BoxOrder is a reported order as the centre keeps it. Its id begins with the box's name and a colon.
type BoxOrder struct {
	Box string `json:"box"`
	ReportedOrder
	restored int64
}

// summary has the fields that totals need, with the box as its source.
func (o BoxOrder) summary() views.OrderSummary {
	s := views.OrderSummary{Order: shop.Order{Amount: o.Amount, Currency: o.Currency, DecidedAt: o.DecidedAt}, Source: o.Box, State: o.State}
	for _, r := range o.Refunds {
		s.Refunds = append(s.Refunds, views.RefundSummary{Key: r.Key, Amount: r.Amount, Currency: r.Currency, Outcome: r.Outcome, At: r.At})
	}
	if c := o.Cancelled; c != nil {
		s.Refunds = append(s.Refunds, views.RefundSummary{Amount: c.Amount, Currency: o.Currency, Outcome: views.MoneyCancelled, At: c.At})
	}
	if r := o.Raised; r != nil {
		s.Refunds = append(s.Refunds, views.RefundSummary{Amount: r.Amount, Currency: o.Currency, Outcome: views.MoneyRaised, At: r.At})
	}
	return s
}

// Returned is the sum that has gone back to the customer, as decimal text.
func (o BoxOrder) Returned() string { return o.summary().Returned() }

const (
	fromBoxOrders = `SELECT box, restored, facts FROM box_orders`
	sqlBoxOrder   = fromBoxOrders + ` WHERE order_id = $1`

	// One statement for each index.
	boxOrdersPage       = ` AND (decided_at, order_id) < ($3, $4) ORDER BY decided_at DESC, order_id DESC LIMIT $5`
	sqlBoxOrders        = fromBoxOrders + ` WHERE $1 = '' AND $2 = ''` + boxOrdersPage
	sqlBoxOrdersOfBox   = fromBoxOrders + ` WHERE box = $1 AND $2 = ''` + boxOrdersPage
	sqlBoxOrdersInState = fromBoxOrders + ` WHERE ($1 = '' OR box = $1) AND state = $2` + boxOrdersPage
)

func scanBoxOrder(scan func(...any) error, o *BoxOrder) error {
	var facts []byte
	if err := scan(&o.Box, &o.restored, &facts); err != nil {
		return err
	}
	return json.Unmarshal(facts, &o.ReportedOrder)
}

// BoxOrder finds a forwarded order by its id at the centre.
func (tx *Tx) BoxOrder(id string) (BoxOrder, bool, error) {
	if !shop.IsPlain(id, 1, 200) {
		return BoxOrder{}, false, nil
	}
	return db.First(tx.sql, sqlBoxOrder, []any{id}, scanBoxOrder)
}

// BoxFilter chooses forwarded orders. Only Limit is required.
type BoxFilter struct {
	Box, State string
	ID         string // at the centre or at any box
	After      string // the id of the last order of the page before
	Limit      int
}

// BoxOrders lists forwarded orders, the last decided first.
func (tx *Tx) BoxOrders(f BoxFilter) ([]BoxOrder, error) {
	after, found, err := tx.BoxOrder(f.After)
	text := sqlBoxOrders
	switch {
	case err != nil || !shop.IsPlain(f.Box+f.State, 0, 100) || (f.After != "" && !found):
		return []BoxOrder{}, err
	case f.ID != "":
		return tx.boxOrdersByID(f)
	case f.State != "":
		text = sqlBoxOrdersInState
	case f.Box != "":
		text = sqlBoxOrdersOfBox
	}
	if !found {
		after.DecidedAt = mostExact
	}
	return db.Collect(tx.sql, text, []any{f.Box, f.State, after.DecidedAt, after.OrderID, f.Limit}, scanBoxOrder)
}

// boxOrdersByID lists in the order of the boxes.
func (tx *Tx) boxOrdersByID(f BoxFilter) ([]BoxOrder, error) {
	boxes, err := tx.Boxes()
	all, ids := []BoxOrder{}, []string{f.ID}
	for _, b := range boxes {
		ids = append(ids, b.Name+":"+f.ID)
	}
	for i := slices.Index(ids, f.After) + 1; i < len(ids) && len(all) < f.Limit && err == nil; i++ {
		o, found, readErr := tx.BoxOrder(ids[i])
		err = readErr
		if found && cmp.Or(f.Box, o.Box) == o.Box && cmp.Or(f.State, o.State) == o.State {
			all = append(all, o)
		}
	}
	return all, err
}

// BoxTotal is the money of one box, or with the Box "" of all, in one currency. Total describes the fields.
type BoxTotal struct {
	Box      string      `json:"box"`
	Currency string      `json:"currency"`
	Sold     views.Tally `json:"sold"`
	Returned views.Tally `json:"returned"`
	Waiting  views.Tally `json:"waiting"`
	Failed   views.Tally `json:"failed"`
	Net      string      `json:"net"`

	Cancelled views.Tally `json:"cancelled"`
}

// Chain is the boxes of a centre, and their money in a period.
type Chain struct {
	Boxes  []Box      `json:"boxes"`
	Totals []BoxTotal `json:"totals"` // those of all boxes first
}

const sqlSumBoxes = `SELECT box, currency, kind, sum(n), sum(high), sum(low) FROM box_totals WHERE quarter >= $1 AND quarter < $2 GROUP BY box, currency, kind`

// Chain reads the boxes and their totals between two times, which are as for Totals.
func (tx *Tx) Chain(from, to int64) (c Chain, err error) {
	if c.Boxes, err = tx.Boxes(); err != nil {
		return c, err
	}
	rows := shop.TotalRows{}
	err = tx.sql.Each(sqlSumBoxes, []any{shop.QuarterOf(from), shop.QuarterOf(to)}, func(scan func(...any) error) error {
		var key shop.TotalKey
		var sum shop.CountedSum
		err := scan(&key.Source, &key.Currency, &key.Kind, &sum.N, &sum.Sum.High, &sum.Sum.Low)
		rows[key] = sum
		return err
	})
	maps.DeleteFunc(rows, func(_ shop.TotalKey, sum shop.CountedSum) bool { return sum.N == 0 })
	c.Totals = []BoxTotal{}
	add := func(box string, t views.Total) {
		c.Totals = append(c.Totals, BoxTotal{box, t.Currency, t.Sold, t.Returned, t.Waiting, t.Failed, t.Net, t.Cancelled})
	}
	totals := views.TotalsOf(rows)
	for _, t := range totals.ByCurrency {
		add("", t)
	}
	for _, t := range totals.BySource {
		add(t.Source, t.Total)
	}
	return c, err
}
