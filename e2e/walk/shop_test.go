package walk

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// shop is a web shop in WooCommerce's words, paid through the gateway, and a kiosk in words of its own.
type shop struct {
	world   *world
	sales   []*sale
	records int
}

// sale is an order at the shop.
type sale struct {
	payment   *payment
	customer  int
	lines     []line
	kiosk     bool
	lowered   int  // off its total, with no money moved
	copies    bool // the gateway's plug-in copies each refund as a manual record
	names     bool // and notes the gateway's id in it
	cancelled bool
	records   []*record
	paidAt    time.Time
	changedAt time.Time
}

// record is a refund as the shop has written it down.
type record struct {
	id      int
	amount  int
	money   *payout // nil if none moved
	named   bool    // it carries the gateway's id
	sent    bool    // the shop itself had the gateway make it
	later   bool    // it is dated hours after all refunds so far
	deleted bool
	at      time.Time

	told    bool      // the program has heard of it
	vouched bool      // and of its money, while that stood
	apart   []*payout // had failed for all to see before it was made, or were sent by the program after it was told
}

type line struct {
	SKU      string `json:"sku"`
	Quantity int    `json:"quantity"`
}

const shopTime = "2006-01-02T15:04:05"

func (s *shop) sell(o *sale) {
	o.payment.sale, o.paidAt = o, time.Now().Add(time.Second).UTC()
	s.sales = append(s.sales, o)
	s.change(o)
}

// change sends the order's webhook. The shop's times have whole seconds, and no two versions share one.
func (s *shop) change(o *sale) {
	o.changedAt = slices.MaxFunc([]time.Time{o.changedAt.Add(time.Second), time.Now().UTC()}, time.Time.Compare)
	if o.kiosk {
		back := o.payment.charged - o.unrecorded()
		body := object{"id": o.payment.n, "total": decimal(o.payment.charged), "payment": o.payment.intent(), "lines": o.lines, "back": decimal(back)}
		s.world.write(o.payment, "kiosk", fmt.Sprintf("the kiosk's order, with %d given back", back), body).records = o.listed()
		return
	}
	body := o.object()
	s.world.write(o.payment, "woo", fmt.Sprint("the shop's order, ", body["status"], " ", body["refunds"]), body).records = o.listed()
}

func (o *sale) listed() []*record {
	return slices.DeleteFunc(slices.Clone(o.records), func(r *record) bool { return r.deleted })
}

// unrecorded is the most that another record may have.
func (o *sale) unrecorded() int {
	left := o.payment.charged
	for _, r := range o.listed() {
		left -= r.amount
	}
	return left
}

func (s *shop) record(o *sale, r *record) {
	s.records++
	if r.id, r.at = 9000+s.records, time.Now().UTC(); r.later {
		r.at = r.at.Add(2 * time.Hour)
	}
	r.apart = slices.DeleteFunc(slices.Clone(o.payment.payouts), func(p *payout) bool { return !p.buried })
	o.records = append(o.records, r)
	s.change(o)
}

// hear is the plug-in: it copies a refund of the gateway, and deletes the copy of one that has failed.
func (s *shop) hear(r *payout) {
	o := r.payment.sale
	switch i := slices.IndexFunc(o.records, func(rec *record) bool { return rec.money == r }); {
	case i < 0 && r.stands() && r.amount <= o.unrecorded():
		s.record(o, &record{amount: r.amount, money: r, named: o.names})
	case i >= 0 && !r.stands() && !o.records[i].deleted:
		o.records[i].deleted = true
		s.change(o)
	}
}

func (s *shop) answer(r *http.Request) reply {
	rows := []object{}
	for _, o := range those(s.sales, func(o *sale) bool { return !o.kiosk }) {
		switch strings.TrimPrefix(r.URL.Path, "/wp-json/wc/v3/orders") {
		case "":
			rows = append(rows, o.object())
		case fmt.Sprintf("/%d/refunds", o.payment.n):
			for _, rec := range slices.Backward(o.listed()) {
				rows = append(rows, rec.object())
			}
		}
	}
	return ok(rows)
}

func (o *sale) object() object {
	status, refunds, lines := "processing", []object{}, []object{}
	if o.cancelled {
		status = "cancelled"
	} else if o.unrecorded() == 0 {
		status = "refunded"
	}
	for _, r := range slices.Backward(o.listed()) {
		refunds = append(refunds, object{"id": r.id, "reason": "", "total": "-" + decimal(r.amount)})
	}
	for i, l := range o.lines {
		lines = append(lines, object{"id": i + 1, "sku": l.SKU, "quantity": l.Quantity, "product_id": i + 1, "variation_id": 0})
	}
	return object{"id": o.payment.n, "status": status, "customer_id": o.customer, "total": decimal(o.payment.charged - o.lowered), "currency": "MXN",
		"date_created_gmt": o.paidAt.Format(shopTime), "date_paid_gmt": o.paidAt.Format(shopTime), "date_modified_gmt": o.changedAt.Format(shopTime),
		"payment_method": "stripe", "transaction_id": o.payment.charge(), "line_items": lines, "refunds": refunds}
}

func (r *record) object() object {
	meta := []object{}
	if r.named {
		meta = append(meta, object{"key": "_stripe_refund_id", "value": r.money.id})
	}
	return object{"id": r.id, "date_created_gmt": r.at.Format(shopTime), "amount": decimal(r.amount), "reason": "",
		"refunded_payment": r.sent, "meta_data": meta, "line_items": []object{}}
}

func decimal(pesos int) string { return fmt.Sprintf("%d.00", pesos) }
