//go:build integration

package simulation

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// shop is a web shop in WooCommerce's words, paid through the gateway, and a kiosk in words of its own.
type shop struct {
	*service
	world   *world
	sales   map[string]*sale // by their paths
	changed []*sale          // the last change last
	records int

	failures      int    // of its webhook, in a row
	outage        mishap // its answer while the vendors are down
	leftAloneTill time.Time
	hurried       func() // is called if its list is asked for before that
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
	collect   bool // it is not paid yet
	house     int  // in its address
	records   []*record
	paidAt    time.Time
	changedAt time.Time
	readAt    time.Time // the program was last given it by itself
	unreadAt  time.Time // or has last asked in vain
	toldSum   int       // in the kiosk's letter that came last
	fellAt    time.Time // that was lower than in the one before
	letters   []*letter
}

// record is a refund as the shop has written it down.
type record struct {
	id      int
	amount  int
	money   *payout // nil if none moved
	named   bool    // it carries the gateway's id
	sent    bool    // the shop itself had the gateway make it
	deleted bool
	line    line // zero unless it was made by a line
	at      time.Time

	shown     bool      // the program has read it in the list, which alone has the gateway's id
	dated     bool      // and with its date
	heardAt   time.Time // the program was first told of it
	heardIn   *letter
	restedAt  time.Time // and was first at rest with all news of its order
	vouched   bool      // its money stood then
	explained bool      // a person has told the program what it is
	apart     []*payout // had failed for all to see before it was made, or were sent by the program after it was told
}

type line struct {
	SKU      string `json:"sku"`
	Quantity int    `json:"quantity"`
}

const shopTime = "2006-01-02T15:04:05"

func (s *shop) open(w *world) {
	s.world, s.sales, s.outage = w, map[string]*sale{}, errs
	s.service = w.add(&service{name: "shop", mishaps: append(slices.Clone(plainMishaps), throttles, throttles, frozen, locked), answer: s.respond})
}

func (s *shop) sell(o *sale) *letter {
	o.payment.sale, o.paidAt = o, time.Now().UTC()
	s.sales[fmt.Sprint("/", o.payment.n)] = o
	return s.change(o)
}

// change writes the order's webhook. The shop's times have whole seconds, and no two versions share one.
func (s *shop) change(o *sale) (l *letter) {
	o.changedAt = slices.MaxFunc([]time.Time{o.changedAt.Add(time.Second), time.Now().UTC()}, time.Time.Compare)
	if o.kiosk {
		back := o.payment.charged - o.unrecorded()
		body := object{"id": o.payment.n, "total": decimal(o.payment.charged), "payment": o.payment.id, "lines": o.lines, "back": decimal(back), "collect": o.collect,
			"changed": s.clock.format(o.changedAt)}
		l = s.world.write(o.payment, "kiosk", fmt.Sprintf("the kiosk's order, with %d given back", back), body)
	} else {
		body := o.object()
		l = s.world.write(o.payment, "woo", fmt.Sprint("the shop's order, ", body["status"], " ", body["refunds"]), body)
		s.changed = append(slices.DeleteFunc(s.changed, func(other *sale) bool { return other == o }), o)
	}
	l.records, l.sum, o.letters = o.listed(), o.payment.charged-o.unrecorded(), append(o.letters, l)
	return l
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
	r.id, r.at = 9000+s.records, time.Now().UTC()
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

func (s *shop) respond(r *http.Request, _ []byte, m mishap) reply {
	if s.world.down {
		m = s.outage
	}
	path, ofRefunds := strings.CutSuffix(r.URL.Path, "/refunds")
	o := s.sales[strings.TrimPrefix(path, "/wp-json/wc/v3/orders")]
	if o != nil && !ofRefunds && m != "" {
		o.unreadAt = time.Now()
	}
	if o == nil && time.Now().Before(s.leftAloneTill) {
		s.hurried()
	}
	switch {
	case m == throttles && o == nil:
		return s.throttle()
	case m != "":
		return reply{mishap: m}
	case o == nil && r.URL.Query().Get("status") == "trash":
		return ok([]object{})
	case o == nil:
		return s.page(r)
	case !ofRefunds:
		return s.order(o)
	}
	rows := []object{}
	for _, rec := range slices.Backward(o.listed()) {
		rows = append(rows, s.clock.refund(rec.object(s.clock)))
		rec.shown = true
		rec.dated = s.clock.flaw != undatedRefund
	}
	s.world.stirred = true
	return ok(rows)
}

// order answers the read before a send.
func (s *shop) order(o *sale) reply {
	a, at := ok(o.object()), time.Now()
	a.given = func() {
		o.readAt, s.world.stirred, s.world.broughtAt = at, true, time.Now()
		o.payment.order.changed = true
	}
	return a
}

// page lists the orders that have changed since a time, by their numbers.
func (s *shop) page(r *http.Request) reply {
	query := r.URL.Query()
	since := s.clock.parse(query.Get("modified_after"))
	var fit []*sale
	for _, o := range slices.Backward(s.changed) {
		if o.changedAt.Before(since.Add(-time.Minute)) {
			break
		} else if o.changedAt.Truncate(time.Second).After(since) {
			fit = append(fit, o)
		}
	}
	slices.SortFunc(fit, func(a, b *sale) int { return a.payment.n - b.payment.n })
	number, _ := strconv.Atoi(cmp.Or(query.Get("page"), "1"))
	fit = fit[min(len(fit), (number-1)*listPage):]
	rows, letters := []object{}, []*letter{}
	for _, o := range fit[:min(len(fit), listPage)] {
		rows, letters = append(rows, o.object()), append(letters, o.letters...)
	}
	a := ok(rows)
	a.given = s.world.listing("woo", letters, len(fit) <= listPage)
	if len(fit) > listPage {
		query.Set("page", strconv.Itoa(number+1))
		a.header = map[string]string{"Link": fmt.Sprintf(`<%s%s?%s>; rel="next"`, s.url(), r.URL.Path, query.Encode())}
	}
	return a
}

func (o *sale) object() object {
	clock := o.payment.gateway.world.shop.clock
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
		total := map[string]int{"MUG": mugs * mugPrice}[l.SKU]
		lines = append(lines, object{"id": i + 1, "sku": l.SKU, "quantity": l.Quantity, "product_id": i + 1, "variation_id": 0,
			"total": decimal(total - total/10), "total_tax": decimal(total / 10)})
	}
	if o.payment.order.refundedByLine() { // the shop has not restocked them
		lines[0]["meta_data"] = []object{{"key": "_reduced_stock", "value": fmt.Sprint(mugs)}}
	}
	said := object{"id": o.payment.n, "status": status, "customer_id": o.customer, "total": decimal(price - o.payment.order.edited - o.lowered), "currency": "MXN",
		"date_created_gmt": clock.format(o.paidAt), "date_paid_gmt": clock.format(o.paidAt), "date_modified_gmt": clock.format(o.changedAt),
		"payment_method": "stripe", "transaction_id": otherName(o.payment.id), "line_items": lines, "refunds": refunds,
		"shipping": object{"first_name": "Ana", "address_1": o.street()}}
	if o.collect {
		said["date_paid_gmt"], said["transaction_id"] = nil, ""
	}
	return said
}

func (r *record) object(clock vendorClock) object {
	lines := []object{}
	if r.line.SKU != "" {
		id := map[string]int{"MUG": 1, strangeSKU: 99}[r.line.SKU]
		tax := r.amount / 10
		lines = append(lines, object{"id": 100 * r.id, "sku": r.line.SKU, "quantity": -r.line.Quantity, "product_id": id, "variation_id": 0,
			"total": decimal(tax - r.amount), "total_tax": decimal(-tax), "meta_data": []object{{"key": "_refunded_item_id", "value": fmt.Sprint(id)}}})
	}
	meta := []object{}
	if r.named {
		meta = append(meta, object{"key": "_stripe_refund_id", "value": r.money.id})
	}
	return object{"id": r.id, "date_created_gmt": clock.format(r.at), "amount": decimal(r.amount), "reason": "",
		"refunded_payment": r.sent, "meta_data": meta, "line_items": lines}
}

func decimal(pesos int) string { return fmt.Sprintf("%d.00", pesos) }
