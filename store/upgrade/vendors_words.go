package upgrade

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/shop"
)

// The words in which the schemas before the book kept what a vendor had said. They are those of the released programs.
var (
	oldRise       = regexp.MustCompile(`^([0-9.]+) [A-Z]{3} given back at the shop$`)
	oldAllBack    = regexp.MustCompile(`^(refunded|refunded at the till, receipt .*|charged[ _]back)$`) // the presets' own reasons
	oldNewsFailed = regexp.MustCompile(`(?i)fail|cancel|reject|declin|refus|revers|false`)
	oldNewsDone   = regexp.MustCompile(`(?i)^(succeeded|success|completed|approved|refunded|done|refund true)$`)
)

const (
	oldVoided       = "voided"
	oldNeverDecided = "cancelled before it was decided" // of a sale's own deliveries
)

func knownAt(d shop.Delivery) int64 { return *cmp.Or(d.SettledAt, &d.ReceivedAt) }

// oldNews is the movement that a delivery of news tells of.
func oldNews(d shop.Delivery) book.Movement {
	var n struct{ Refund, Key, State, Is, Amount, Currency string }
	_ = json.Unmarshal([]byte(d.News), &n) // the movement then has no amount, and the statement says so
	m := book.Movement{Seq: d.Seq, OrderID: d.OrderID, Payment: d.PaymentID, Kind: book.Refunded, Teller: book.Gateway, Source: d.Source, Way: book.ByGateway,
		State: book.Pending, Amount: n.Amount, Currency: n.Currency, Key: n.Key, GatewayID: n.Refund, KnownAt: knownAt(d)}
	switch {
	case n.Is == "failed" || (n.Is == "" && oldNewsFailed.MatchString(n.State)):
		m.State = book.Failed
	case n.Is == "done" || (n.Is == "" && oldNewsDone.MatchString(n.State)):
		m.State = book.Done
	}
	if n.Refund+n.Key == "" {
		m.OwnID = "delivery " + shop.Digits(d.ID)
	}
	return m
}

func saysAllBack(d shop.Delivery) bool {
	return d.State == shop.DeliveryGone && (d.PaymentID != "" || oldAllBack.MatchString(d.Reason))
}

// carryGone adds a shop's word that an order has ended. cameBack says that the order was accepted, or waits, in spite of it.
func (c *carried) carryGone(d shop.Delivery, payment string, cameBack bool) {
	said := book.Remark{Says: book.Cancelled, Seq: d.Seq, At: knownAt(d)}
	switch {
	case d.Reason == oldNeverDecided:
		return
	case saysAllBack(d):
		c.move(book.Movement{Seq: d.Seq, OrderID: d.OrderID, Payment: cmp.Or(d.PaymentID, payment), Kind: book.Sum, Teller: book.Shop, Source: d.Source,
			State: book.Reported, OwnID: book.AllBack, KnownAt: said.At})
		return
	case d.Reason == oldVoided:
		said.Says = book.Released
	}
	c.remark(d.OrderID, said)
	if cameBack {
		c.remark(d.OrderID, book.Remark{Says: book.Reinstated, Seq: d.Seq + 1, At: said.At})
	}
}

const (
	sqlEndOfDeliveries = `SELECT coalesce(max(id), 0) FROM (SELECT id FROM deliveries WHERE id > $1 ORDER BY id LIMIT $2) AS slice`
	sqlOldDeliveries   = `SELECT ` + shop.ListedColumns + ` FROM deliveries WHERE id > $1 AND id <= $2 AND +state IN ('news', 'gone') ORDER BY id`
	sqlCameBack        = `SELECT 1 FROM orders WHERE order_id = $1 AND seq > $2 UNION ALL SELECT 1 FROM sales WHERE order_id = $1 AND +state = 'held'`
)

func (tx *transaction) carryDeliveries(after string) (string, error) {
	from, err := strconv.ParseInt(cmp.Or(after, "0"), 10, 64)
	if err != nil {
		return "", err
	}
	var upTo int64
	if _, err := tx.sql.Find(sqlEndOfDeliveries, []any{from, fillSlice}, &upTo); err != nil {
		return "", err
	}
	if upTo == 0 {
		return "", nil
	}
	all, err := db.Collect(tx.sql, sqlOldDeliveries, []any{from, upTo}, shop.ScanDelivery)
	if err != nil {
		return "", err
	}
	var rows carried
	for _, d := range all {
		if d.State == shop.DeliveryNews {
			err = tx.carryNews(&rows, oldNews(d))
		} else {
			err = tx.carryGone(&rows, d)
		}
		if err != nil {
			return "", err
		}
	}
	return shop.Digits(upTo), tx.writeCarried(rows)
}

func (tx *transaction) carryNews(c *carried, m book.Movement) error {
	if err := shop.PlaceMovement(tx.shop, &m); err != nil {
		return err
	}
	if m.OrderID != "" || m.Payment != "" { // any other stays news, for a ticket that may yet get its id
		c.move(m)
	}
	return nil
}

func (tx *transaction) carryGone(c *carried, d shop.Delivery) error {
	payment, err := shop.PaymentOf(tx.shop, d.OrderID)
	if err != nil {
		return err
	}
	cameBack, err := tx.sql.Find(sqlCameBack, []any{d.OrderID, d.Seq}, new(int64))
	if err != nil {
		return err
	}
	c.carryGone(d, payment, cameBack)
	return nil
}

// backAt is how much had been reported as refunded at a sequence number.
type backAt struct {
	seq    int64
	amount money.Amount
}

// newsSums is the sum of the refunds in the vendors' news after each, and all the money after a word that it is back.
func (o *oldOrder) newsSums() (all []backAt) {
	amounts, failed := map[string]money.Amount{}, map[string]bool{}
	for _, d := range o.told {
		var sum money.Amount
		if d.State == shop.DeliveryNews {
			m := oldNews(d)
			id := cmp.Or(m.GatewayID, "delivery "+shop.Digits(d.ID))
			if amount, readable := o.amountOf(m); readable {
				amounts[id] = amount
			}
			failed[id] = failed[id] || m.State == book.Failed
		}
		for id, amount := range amounts {
			if !failed[id] {
				sum = sum.Add(amount)
			}
		}
		if oldMoneyIsBack(d) {
			sum = o.sale.Amount
		}
		all = append(all, backAt{d.Seq, sum})
	}
	return all
}

// amountOf reads the amount of a movement in the order's currency.
func (o *oldOrder) amountOf(m book.Movement) (amount money.Amount, readable bool) {
	if m.Currency != o.Currency {
		return amount, false
	}
	amount, err := money.Parse(m.Amount)
	return amount, err == nil
}

// highestBy is the most that had been reported up to a sequence number.
func highestBy(all []backAt, seq int64) (highest money.Amount) {
	for _, b := range all {
		if b.seq <= seq {
			highest = money.Max(highest, b.amount)
		}
	}
	return highest
}

// carrySums adds each rise of the shop's own sum of refunds, and returns all reports of refunded money. The stored sum also
// rose by news, which has rows of its own.
func (o *oldOrder) carrySums(c *carried) []backAt {
	if o.sale.GivenBack.IsZero() || o.sale.Currency != o.Currency {
		return nil
	}
	back := o.newsSums()
	rise := func(amount money.Amount, seq, at int64) {
		if amount.Above(highestBy(back, seq)) {
			c.move(book.Movement{Seq: seq, OrderID: o.ID, Payment: o.payment, Kind: book.Sum, Teller: book.Shop, Source: o.source, State: book.Reported,
				Amount: amount.String(), Currency: o.Currency, KnownAt: at})
			back = append(back, backAt{seq, amount})
		}
	}
	rise(o.netted, o.seq, o.decidedAt)
	if !o.netted.IsZero() {
		c.remark(o.ID, book.Remark{Says: book.Netted, Amount: o.netted, Seq: o.seq, At: o.decidedAt})
	}
	var unsaid *shop.Delivery // a delivery that changed more than the sum has no rise in its reason
	for _, d := range o.told {
		if d.State != shop.DeliveryKnown || d.OrderID != o.ID {
			continue
		}
		if said := oldRise.FindStringSubmatch(d.Reason); said != nil {
			if amount, err := money.Parse(said[1]); err == nil {
				rise(amount, d.Seq, knownAt(d))
			}
			unsaid = nil
		} else if d.Reason != "" {
			unsaid = cmp.Or(unsaid, &d)
		}
	}
	explained := slices.ContainsFunc(back, func(b backAt) bool { return !o.sale.GivenBack.Above(b.amount) })
	if !explained { // no report has reached the stored sum, so it rose with such a delivery, or with the order itself
		last := cmp.Or(unsaid, &shop.Delivery{Seq: o.seq, ReceivedAt: o.decidedAt})
		rise(o.sale.GivenBack, last.Seq, knownAt(*last))
	}
	return back
}

// carryTotals adds the changes of the order's total. The log has each amount that the shop still asked for an unpaid order,
// which is its total less its refunds.
func (o *oldOrder) carryTotals(c *carried, back []backAt) {
	total := o.Amount
	for _, a := range o.acts {
		asked, is := loweredDebt(a)
		if !is {
			continue
		}
		ended := slices.ContainsFunc(o.told, func(d shop.Delivery) bool { return d.State == shop.DeliveryGone && o.seq < d.Seq && d.Seq < a.Seq })
		if ended { // the debt fell by the cancellation, and the total stayed
			continue
		}
		now := asked.Add(highestBy(back, a.Seq).Less(o.netted))
		if total.Above(now) {
			total = now
			c.remark(o.ID, book.Remark{Says: book.NewTotal, Amount: total, Seq: a.Seq, At: a.At})
		}
	}
	if o.sale.Currency != o.Currency || o.sale.Amount.Equal(total.Add(o.netted)) {
		return
	}
	said := book.Remark{Says: book.NewTotal, Amount: o.sale.Amount, Seq: o.seq, At: o.decidedAt}
	for _, d := range o.told {
		if d.State == shop.DeliveryKnown && strings.Contains(d.Reason, "amount") {
			said.Seq, said.At = d.Seq, knownAt(d)
		}
	}
	c.remark(o.ID, said)
}
