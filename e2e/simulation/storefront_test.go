//go:build integration

package simulation

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// storefront is a WooCommerce with a stock, which refunds through a gateway of its own. It moves its stock as
// wc-stock-functions.php does, by the count of pieces out that each line of an order carries. It knows no keys.
type storefront struct {
	*service
	world    *world
	products []*product
	orders   []*webOrder // by their numbers, from 1
	ids      int         // of lines and refunds
	hooks    []*hook     // that are not delivered

	carriedOut map[string]int     // by Idempotency-Key: the id of a refund or a product. Staff find that in the shop's notes.
	listedAt   map[bool]time.Time // the last whole read of the trash (true), and of the other orders
	refunded   func(*webOrder)    // is called when the program has made a refund or a record
}

// product is a simple product, a variation, or the parent of variations.
type product struct {
	id        int
	parent    *product
	variable  bool
	sku, name string
	price     int
	unmanaged bool
	stock     int
}

type webOrder struct {
	id, customer        int
	status, beforeTrash string
	method, transaction string
	lines               []*webLine
	refunds             []*webRefund
	createdAt, paidAt   time.Time
	changedAt           time.Time
	heardAt             time.Time // the newest changedAt that the program has
}

type webLine struct {
	id        int
	product   *product
	quantity  int
	counted   bool // it has _reduced_stock
	reduced   int
	restocked int // _restock_refunded_items
}

type webRefund struct {
	id, amount int
	paidOut    bool
	byProgram  bool
	lines      []refundedLine
	meta       []object
	at         time.Time
	shown      bool // the program has read it in the list, with its lines and its date
	evidence        // of the program's send
}

type refundedLine struct {
	line             *webLine
	quantity, amount int
}

// hook is a webhook with one version of an order.
type hook struct {
	order     *webOrder
	changedAt time.Time
	body      []byte
	late      bool
}

func (s *storefront) open(w *world) {
	s.world, s.carriedOut, s.listedAt = w, map[string]int{}, map[bool]time.Time{}
	s.service = w.add(&service{name: "storefront", mishaps: plainMishaps, answer: s.respond})
}

func (s *storefront) newID() int {
	s.ids++
	return 5000 + s.ids
}

// save writes an order's webhook. The shop's times have whole seconds, and no two versions share one.
func (s *storefront) save(o *webOrder) {
	o.changedAt = later(o.changedAt.Add(time.Second), time.Now().UTC().Truncate(time.Second))
	body, _ := json.Marshal(o.object(s.clock))
	s.hooks = append(s.hooks, &hook{order: o, changedAt: o.changedAt, body: body})
}

// setStatus moves the stock as a status does. The trash moves none.
func (s *storefront) setStatus(o *webOrder, status string) {
	takesStock := o.status == "" || (o.status == "cancelled" && status != "trash")
	for _, l := range o.lines {
		if status == "cancelled" {
			l.product.stock += l.reduced
			l.counted, l.reduced = false, 0
		} else if takesStock {
			l.takeOut(l.quantity)
		}
	}
	goesAhead := status == "completed" || (status == "processing" && o.method != "cod")
	if goesAhead && o.paidAt.IsZero() {
		o.paidAt = time.Now().UTC()
	}
	o.beforeTrash, o.status = o.status, status
	s.save(o)
}

// takeOut has so many pieces of a line out of the stock.
func (l *webLine) takeOut(pieces int) {
	if !l.product.unmanaged {
		l.product.stock -= pieces - l.reduced
		l.counted, l.reduced = true, pieces
	}
}

// edit gives an order so many pieces of a product. With 0 the line goes.
func (s *storefront) edit(o *webOrder, p *product, quantity int) {
	l := o.lineOf(p)
	if l == nil {
		l = &webLine{id: s.newID(), product: p}
		o.lines = append(o.lines, l)
	}
	l.quantity = quantity
	l.takeOut(max(0, quantity-l.restocked))
	o.lines = those(o.lines, func(l *webLine) bool { return l.quantity > 0 })
	s.save(o)
}

// refund restocks only the lines that count pieces as out.
func (s *storefront) refund(o *webOrder, r *webRefund, restock bool) {
	r.id, r.at = s.newID(), time.Now().UTC()
	for _, back := range r.lines {
		if restock && back.line.reduced != 0 {
			back.line.takeOut(back.line.reduced - back.quantity)
			back.line.restocked += back.quantity
		}
	}
	o.refunds = append(o.refunds, r)
	if o.refundable() == 0 {
		o.status = "refunded"
	}
	s.save(o)
}

func (o *webOrder) lineOf(p *product) *webLine {
	return firstOf(o.lines, func(l *webLine) bool { return l.product == p })
}

// firstOf is the zero value if none fits.
func firstOf[T any](all []T, fits func(T) bool) (found T) {
	if i := slices.IndexFunc(all, fits); i >= 0 {
		found = all[i]
	}
	return found
}

func (o *webOrder) total() (sum int) {
	for _, l := range o.lines {
		sum += l.quantity * l.product.price
	}
	return sum
}

func (o *webOrder) sumOf(fits func(*webRefund) bool) (sum int) {
	for _, r := range those(o.refunds, fits) {
		sum += r.amount
	}
	return sum
}

func (o *webOrder) refundable() int {
	return o.total() - o.sumOf(func(*webRefund) bool { return true })
}

// respond carries out half of the writes whose answers it spoils.
func (s *storefront) respond(r *http.Request, body []byte, m mishap) reply {
	if s.world.down {
		return reply{mishap: errs}
	}
	if m != "" && (r.Method == http.MethodGet || s.dice.IntN(2) == 0) {
		return reply{mishap: m}
	}
	a := s.route(r, body)
	a.mishap = m
	return a
}

func (s *storefront) route(r *http.Request, body []byte) reply {
	path := strings.Split(strings.TrimPrefix(r.URL.Path, "/wp-json/wc/v3/"), "/")
	if path[0] == "products" {
		return s.answerOfProducts(r, path[1:], body)
	}
	if len(path) == 1 {
		return s.page(r)
	}
	number, _ := strconv.Atoi(path[1])
	if number < 1 || number > len(s.orders) {
		return nowhere
	}
	o := s.orders[number-1]
	switch {
	case len(path) == 2:
		return ok(o.object(s.clock))
	case r.Method == http.MethodPost:
		return s.takeRefund(o, r.Header.Get("Idempotency-Key"), body)
	}
	rows := []object{}
	for _, refund := range slices.Backward(o.refunds) {
		rows = append(rows, refund.object(s.clock))
	}
	listed := o.refunds
	a := ok(rows)
	a.given = func() {
		for _, refund := range listed {
			refund.shown = true
		}
	}
	return a
}

// page lists the orders that have changed since a time. Those in the trash are a list of their own.
func (s *storefront) page(r *http.Request) reply {
	query, at := r.URL.Query(), time.Now()
	since := s.clock.parse(query.Get("modified_after"))
	ofTrash, rows := query.Get("status") == "trash", []object{}
	for _, o := range s.orders {
		if o.changedAt.After(since) && (o.status == "trash") == ofTrash {
			rows = append(rows, o.object(s.clock))
		}
	}
	a := ok(rows)
	a.given = func() { s.listedAt[ofTrash] = at }
	return a
}

func (s *storefront) takeRefund(o *webOrder, key string, body []byte) reply {
	var asked struct {
		Amount  pesos
		PaysOut bool     `json:"api_refund"`
		Restock bool     `json:"api_restock"`
		Meta    []object `json:"meta_data"`
		Lines   []struct {
			ID, Quantity int
			Total        pesos `json:"refund_total"`
		} `json:"line_items"`
	}
	err := json.Unmarshal(body, &asked)
	if err != nil {
		return reply{status: http.StatusBadRequest, body: object{"code": "rest_invalid_param", "message": err.Error()}}
	}
	if int(asked.Amount) > o.refundable() || (asked.PaysOut && o.method != byCard) {
		return reply{status: http.StatusInternalServerError, body: object{"code": "woocommerce_rest_cannot_create_order_refund", "message": "Invalid refund amount."}}
	}
	r := &webRefund{amount: int(asked.Amount), paidOut: asked.PaysOut, byProgram: true, meta: asked.Meta}
	for _, named := range asked.Lines {
		l := firstOf(o.lines, func(l *webLine) bool { return l.id == named.ID })
		if l != nil {
			r.lines = append(r.lines, refundedLine{l, named.Quantity, int(named.Total)})
		}
	}
	s.refund(o, r, asked.Restock)
	s.carriedOut[key] = r.id
	s.refunded(o)
	if r.paidOut {
		s.world.counts.add(refundMade)
	}
	r.evidence = evidence{sentAt: r.at, dated: s.clock.flaw != undatedRefund}
	return reply{status: http.StatusCreated, body: s.clock.refund(r.object(s.clock)), given: func() { r.respondedAt = time.Now() }}
}

// answerOfProducts finds products by their SKU or their ids, or changes the stock of one.
func (s *storefront) answerOfProducts(r *http.Request, path []string, body []byte) reply {
	if len(path) == 0 {
		query, rows := r.URL.Query(), []object{}
		for _, p := range s.products {
			if (p.sku != "" && p.sku == query.Get("sku")) || slices.Contains(strings.Split(query.Get("include"), ","), fmt.Sprint(p.id)) {
				rows = append(rows, p.object())
			}
		}
		return ok(rows)
	}
	p := firstOf(s.products, func(p *product) bool { return fmt.Sprint(p.id) == path[len(path)-1] })
	if p == nil {
		return nowhere
	}
	if r.Method != http.MethodGet && !p.unmanaged {
		var asked struct {
			Delta int `json:"inventory_delta"`
		}
		check(json.Unmarshal(body, &asked))
		p.stock += asked.Delta
		s.carriedOut[r.Header.Get("Idempotency-Key")] = p.id
	}
	return ok(p.object())
}

// shownSKU is that of the parent for a variation without one.
func (p *product) shownSKU() string {
	if p.parent == nil {
		return p.sku
	}
	return cmp.Or(p.sku, p.parent.sku)
}

func (p *product) kind() string {
	switch {
	case p.variable:
		return "variable"
	case p.parent != nil:
		return "variation"
	}
	return "simple"
}

func (p *product) object() object {
	said := object{"id": p.id, "parent_id": 0, "type": p.kind(), "status": "publish", "sku": p.shownSKU(), "name": p.name,
		"manage_stock": !p.unmanaged, "stock_quantity": p.stock}
	if p.parent != nil {
		said["parent_id"] = p.parent.id
	}
	return said
}

// object has the product's SKU of today, as WooCommerce keeps none in a line.
func (l *webLine) object(id, quantity, amount int, meta []object) object {
	said := object{"id": id, "name": l.product.name, "sku": l.product.shownSKU(), "product_id": l.product.id, "variation_id": 0, "quantity": quantity,
		"subtotal": decimal(amount), "subtotal_tax": "0.00", "total": decimal(amount), "total_tax": "0.00", "taxes": []object{}, "meta_data": meta}
	if l.product.parent != nil {
		said["product_id"], said["variation_id"] = l.product.parent.id, l.product.id
	}
	return said
}

func (o *webOrder) object(clock vendorClock) object {
	lines, refunds := []object{}, []object{}
	for _, l := range o.lines {
		meta := []object{}
		if l.counted {
			meta = append(meta, object{"key": "_reduced_stock", "value": fmt.Sprint(l.reduced)})
		}
		if l.restocked > 0 {
			meta = append(meta, object{"key": "_restock_refunded_items", "value": fmt.Sprint(l.restocked)})
		}
		lines = append(lines, l.object(l.id, l.quantity, l.quantity*l.product.price, meta))
	}
	for _, r := range slices.Backward(o.refunds) {
		refunds = append(refunds, object{"id": r.id, "reason": "", "total": "-" + decimal(r.amount)})
	}
	said := object{"id": o.id, "status": o.status, "customer_id": o.customer, "total": decimal(o.total()), "currency": "MXN",
		"date_created_gmt": clock.format(o.createdAt), "date_paid_gmt": nil, "date_modified_gmt": clock.format(o.changedAt),
		"payment_method": o.method, "transaction_id": o.transaction, "line_items": lines, "refunds": refunds,
		"shipping": object{"first_name": "Ana", "address_1": "Calle 1"}}
	if o.status == "trash" {
		said["meta_data"] = []object{{"key": "_wp_trash_meta_status", "value": "wc-" + o.beforeTrash}}
	}
	if !o.paidAt.IsZero() {
		said["date_paid_gmt"] = clock.format(o.paidAt)
	}
	return said
}

func (r *webRefund) object(clock vendorClock) object {
	lines := []object{}
	for i, back := range r.lines {
		meta := []object{{"key": "_refunded_item_id", "value": fmt.Sprint(back.line.id)}}
		lines = append(lines, back.line.object(100*r.id+i, -back.quantity, -back.amount, meta))
	}
	return object{"id": r.id, "date_created_gmt": clock.format(r.at), "amount": decimal(r.amount), "reason": "", "refunded_payment": r.paidOut,
		"meta_data": append([]object{}, r.meta...), "line_items": lines, "shipping_lines": []object{}, "fee_lines": []object{}}
}

// export is the shop's list of some of its products.
func export(products []*product) string {
	text := "ID,Type,SKU,Name,Stock,Regular price,Parent\n"
	for _, p := range products {
		stock, parent := fmt.Sprint(p.stock), ""
		if p.variable {
			stock = ""
		}
		if p.parent != nil {
			parent = p.parent.sku
		}
		text += fmt.Sprintf("%d,%s,%s,%s,%s,%d,%s\n", p.id, p.kind(), p.sku, p.name, stock, p.price, parent)
	}
	return text
}
