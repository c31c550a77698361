//go:build integration

package simulation

import (
	"maps"
	"net/http"
	"slices"
	"time"
)

// The steps at the shop's own tills and shelves. The model says beforehand how each must be answered.

var tillSteps = []step{
	{"a sale", 36, inGap, (*walk).ringUp},
	{"a return", 20, inGap, (*walk).takeBack},
	{"cash for a web order", 12, ordinary, (*walk).cashForOrder},
	{"a payment of debt", 8, inGap, (*walk).payDebt},
	{"a payment of debt is taken back", 3, inGap, (*walk).unpayDebt},
	{"cash goes in or out", 4, inGap, (*walk).moveCash},
	{"a closing", 4, inGap, func(w *walk) bool { w.closeDrawer(oneOf(w, tills...)); return true }},
	{"an act at the till is repeated", 5, inGap, (*walk).repeatDeed},
	{"a price or the smallest coin changes", 3, inGap, (*walk).reprice},
	{"goods are received or lost", 3, inGap, (*walk).moveGoods},
	{"a shelf is counted", 12, inGap, (*walk).countShelf},
	{"the stock's tickets are held up", 2, ordinary, (*walk).holdStock},
	{"the owner refunds a sale at another door", 3, inGap, (*walk).otherDoor},
	{"a customer of the till is forgotten", 1, ordinary, (*walk).forgetRegular},

	{"goods come with a cost and a price", 3, inGap, (*walk).receiveWithCost},
	{"prices are typed into the list", 2, inGap, (*walk).typePrices},
	{"prices change by a percentage", 2, inGap, (*walk).repriceByPercent},
	{"a cost changes before a return", 2, inGap, (*walk).takeBackAtAnotherCost},
	{"an article's first tax changes", 2, inGap, (*walk).changeFirstTax},
	{"an article's stock is kept or no longer", 3, inGap, (*walk).switchStock},
	{"a list of articles is imported", 1, inGap, (*walk).importList},
	{"a first stock is imported", 1, ordinary, (*walk).importFirstStock},
	{"a tax rate changes", 2, inGap, (*walk).changeRate},
	{"a web order counts in the report", 1, ordinary, (*walk).reportWebOrder},
	{"the owner adds a customer", 1, inGap, (*walk).ownerAddsCustomer},
	{"a cashier adds a customer", 1, inGap, (*walk).cashierAddsCustomer},
	{"a customer pays in advance and buys", 2, inGap, (*walk).payInAdvance},
}

func (w *walk) openTills() {
	for ware := range skus {
		w.setPrice(ware)
	}
	w.setCoin()
	w.hireCashier()
	w.newRegular()
	w.newRegular()
}

// serve is a queue at the tills, while the program is still busy with a step.
func (w *walk) serve(when occasion) {
	defer w.turn("queue")()
	among := tillSteps
	if w.staffed {
		among = slices.Concat(tillSteps, staffSteps)
	}
	for left := 1 + w.dice.IntN(10); left > 0 && !w.box.dark(); left-- {
		s := w.draw(among, func(i int) int { return w.weightAtTill(among[i]) })
		pause := oneOf(w, 0, 0, w.upTo(time.Second))
		if s.fits&when&inGap == when&inGap && w.take(s, left) {
			w.pass(pause)
		}
	}
}

func (w *walk) weightAtTill(s step) int {
	if w.wantsOften(s) {
		return max(s.weight, 10)
	}
	return s.weight
}

func (w *walk) setPrice(ware int) {
	a := &w.till.articles[ware]
	a.price, a.taxRate = w.drawPrice(), oneOf(w, 0, 16*perCent)
	said := object{}
	if ware != withoutCost {
		a.cost = costFor(a.price)
		said["cost"] = a.cost
	}
	w.putArticle(ware, said)
}

func (w *walk) setCoin() {
	w.till.coin = oneOf[cents](w, 1, 10, 50, 50, peso)
	w.must(w.box.send(http.MethodPut, "/api/till", object{"cash_step": w.till.coin / 10 * 10})) // a cent is sent as 0
}

func (w *walk) reprice() bool {
	if w.chance(20) {
		w.setCoin()
	} else {
		w.setPrice(w.dice.IntN(len(skus)))
	}
	w.tellTill("the smallest coin is %v", w.till.coin)
	return true
}

func (w *walk) quantity(ware int) grams {
	if ware >= firstByKilo {
		return 1 + grams(w.dice.IntN(2500))
	}
	return piece * oneOf[grams](w, 1, 1, 2, 3, 7)
}

// cartLine draws a line of a sale, and reckons it.
func (w *walk) cartLine() (it item, asked object) {
	it.ware = oneOf(w, mug, 2, 2, 3, 3, 4, 4, freeLine)
	if w.chance(3) {
		it.ware = soldOutWare
	}
	it.quantity = w.quantity(it.ware)
	each := peso + cents(w.dice.IntN(5000))
	asked = (object{"quantity": it.quantity, "price": each})
	switch {
	case it.ware == freeLine:
		asked["name"] = "a repair"
	case it.ware >= firstByKilo && w.chance(20):
		it.total = 20 * peso
		it.quantity = share(piece, it.total, w.till.articles[it.ware].price)
		return it, object{"sku": skus[it.ware], "amount": it.total}
	case w.chance(90):
		each = w.till.articles[it.ware].price
		delete(asked, "price")
		fallthrough
	default:
		asked["sku"] = skus[it.ware]
	}
	it.each = each
	it.listed = each
	if it.ware != freeLine {
		it.listed = w.till.articles[it.ware].price
	}
	if it.ware != freeLine && each != w.till.articles[it.ware].price {
		change := w.till.articles[it.ware].price - each
		it.repriced, it.raised, it.priceChange = true, change < 0, share(max(change, -change), it.quantity, piece)
	}
	it.total = share(each, it.quantity, piece)
	switch {
	case w.chance(20):
		off := oneOf[grams](w, 10, 25, 33, 50, 100)
		asked["discount"], it.total = (off*piece).String()+"%", share(each, it.quantity*(100-off), piece*100)
	case w.chance(10):
		asked["discount"], it.total = it.total/3, it.total-it.total/3
	}
	it.discount = share(each, it.quantity, piece) - it.total
	return it, asked
}

func (w *walk) ringUp() bool {
	w.sellTo(oneOf(w, w.till.regulars()...), w.chance(40))
	return true
}

// sellTo is a sale, paid in any mix of ways. One in eight has a fault.
func (w *walk) sellTo(customer string, onAccount bool) {
	d := &deed{kind: "sale", path: "/api/till/sales"}
	var lines, payments []object
	for i := range 1 + w.dice.IntN(3) {
		it, asked := w.cartLine()
		it.line = i + 1
		if it.ware != freeLine {
			it.tax, it.firstTax = w.till.articles[it.ware].taxesIn(it.total)
			it.cost = w.till.articles[it.ware].cost.cents()
		}
		d.items, lines, d.total = append(d.items, it), append(lines, asked), d.total+it.total
	}
	if onAccount {
		d.debt = oneOf(w, d.total, d.total/2)
	}
	d.card = oneOf(w, 0, 0, 0, d.total-d.debt, (d.total-d.debt)/3)
	due := w.till.round(d.exactCash())
	handed := oneOf(w, due, d.exactCash(), (due+50*peso-1)/(50*peso)*50*peso)
	d.cash, d.change = min(handed, due), max(0, handed-due)
	for _, p := range []object{{"way": "account", "amount": d.debt}, {"way": "card", "amount": d.card}, {"way": "cash", "amount": handed}} {
		if p["amount"] != cents(0) {
			payments = append(payments, p)
		} else if p["way"] == "cash" {
			payments = append(payments, object{"way": "cash"})
		}
	}
	d.body = object{"line_items": lines, "payments": payments, "total": d.total}
	if d.debt > 0 || w.chance(10) {
		d.customer, d.body["customer_id"] = customer, customer
	}
	var refusal string
	owes, _ := w.till.debts(customer)
	limit := w.till.limitOf(customer)
	switch {
	case w.chance(4): // a price has changed while the cart was open
		refusal, d.body["total"] = "total_changed", d.total+peso
	case w.chance(3):
		refusal, d.body["line_items"] = "no_article", append(lines, object{"sku": "7501234567890"})
	case w.chance(3):
		refusal, d.body["payments"] = "overpaid", []object{{"way": "card", "amount": d.total + 1}}
	case w.chance(3) && d.total > 2*peso:
		refusal, d.body["payments"] = "short", []object{{"way": "cash", "amount": d.total - peso}}
	case d.debt > 0 && owes+d.debt > limit:
		refusal = "over_limit"
	}
	if !w.enter(d, refusal) {
		return
	}
	d.order = "sale-" + d.number
	w.shelve(d.items, -1)
	w.note(saleInFavour, d.debt > 0 && owes < 0)
	w.note(saleBeyondLimit, d.debt > limit)
	for _, it := range those(d.items, item.isWare) {
		w.note(twoTaxesSold, it.firstTax > 0 && it.tax > it.firstTax)
		w.note(untrackedSold, w.till.articles[it.ware].untracked)
	}
}

func (w *walk) shelve(items []item, sign grams) {
	for _, it := range those(items, func(it item) bool { return it.ware != freeLine }) {
		code := it.tin
		if it.isWare() {
			code = skus[it.ware]
		}
		s, _ := w.till.stocked(code)
		s.level += sign * it.quantity
		s.ticketMayWait = true
		w.till.put(map[string]stocked{code: s})
	}
}

// lately chooses one of the last few deeds, and sometimes an old one.
func (w *walk) lately(deeds []*deed) *deed {
	return oneOf(w, deeds[max(0, len(deeds)-oneOf(w, 2, 6, len(deeds))):]...)
}

func (w *walk) takeBack() bool {
	sale := w.lately(w.till.all("sale"))
	if sale != nil {
		w.takeBackOf(sale)
	}
	return sale != nil
}

// takeBackOf returns a part of a line, or cancels the rest of a sale. The staff rely on the program to refuse too much.
func (w *walk) takeBackOf(sale *deed) {
	r := &deed{kind: "return", path: "/api/till/returns", of: sale, order: sale.order, customer: sale.customer, restock: w.chance(70)}
	r.body = object{"sale": oneOf(w, sale.number, sale.order), "restock": r.restock, "all": true}
	wanted, refusal := sale.items, "nothing_left"
	if w.chance(75) {
		it := oneOf(w, sale.items...)
		it.quantity = oneOf(w, it.quantity, it.quantity/2+1, it.quantity/3+1)
		if it.ware < firstByKilo {
			it.quantity = oneOf(w, piece, piece, 2*piece)
		}
		wanted, refusal, r.body["all"], r.body["line_items"] = []item{it}, "too_many", false, []object{{"line": it.line, "quantity": it.quantity}}
	}
	for _, it := range wanted {
		sold, before := sale.items[it.line-1], w.till.cameBack(sale, it.line)
		if r.body["all"] == true {
			it.quantity -= before
		}
		if it.quantity > 0 && before+it.quantity <= sold.quantity {
			it.total = sold.partOf(sold.total, before, it.quantity)
			it.firstTax = sold.partOf(sold.firstTax, before, it.quantity)
			it.tax = it.firstTax + sold.partOf(sold.tax-sold.firstTax, before, it.quantity)
			r.items, r.total, refusal = append(r.items, it), r.total+it.total, ""
		}
	}
	if w.chance(20) {
		r.body["way"] = "cash"
	}
	w.till.payBack(r, r.body["way"] != nil)
	if !w.enter(r, refusal) {
		return
	}
	if r.restock {
		w.shelve(r.items, +1)
	}
	for _, it := range those(r.items, item.isWare) {
		w.note(backAtOldCost, r.restock && it.cost.micros() != w.till.articles[it.ware].cost)
		w.note(twoTaxesBack, it.firstTax > 0 && it.tax > it.firstTax)
	}
}

// cashForOrder pays a web order's refund out of a drawer. The program must refuse if its own refund may have left.
func (w *walk) cashForOrder() bool {
	if w.settings.noGateway || w.box.impaired() {
		return false
	}
	w.glance()
	o, t := w.ticket(func(o *order, t ticket) bool { return o.mayGetCash(t) && (t.onRail() || w.unpaid(o, t)) })
	if o == nil {
		return false
	}
	amount := cents(t.amount()) * peso
	d := &deed{kind: "return", path: "/api/till/returns", body: object{"sale": o.id, "pays": t.Key, "total": amount}, total: amount, cash: amount, otherWay: amount}
	o.eventful = true
	w.tell(o, "a cashier offers cash for %s", t.Key)
	if w.enter(d, mayBeRefused) {
		w.tell(o, "  the till pays it as %s", d.number)
		o.payCash(t.amount(), o.promiseOf(t.Key)).act = d.number
	}
	return d.number != ""
}

func (w *walk) payDebt() bool {
	d := &deed{kind: "payment", path: "/api/till/payments", customer: oneOf(w, w.till.regulars()...)}
	owes, _ := w.till.debts(d.customer)
	owes = max(0, owes)
	way, paid, refusal := oneOf(w, "cash", "cash", "card"), oneOf(w, owes, w.till.round(owes), owes/2, 50*peso), ""
	d.total = paid
	switch {
	case paid == 0:
		return false
	case way == "cash" && paid == w.till.round(owes):
		d.total = owes
	case paid > owes:
		refusal = "not_owed"
	}
	d.cash = paid
	if way == "card" {
		d.cash, d.card = 0, paid
	}
	d.body = object{"customer_id": d.customer, "way": way, "amount": paid}
	w.enter(d, refusal)
	return true
}

// unpayDebt takes the money out of its drawer too, unless that was closed since.
func (w *walk) unpayDebt() bool {
	p := w.lately(w.till.all("payment"))
	if p == nil || !slices.Contains(w.till.customers, p.customer) {
		return false
	}
	w.tellTill("the payment %s was a mistake", p.number)
	w.must(w.box.post("/api/customers/"+p.customer+"/payments/undo", object{"id": p.number}))
	if len(w.till.after(p)) > 0 {
		return true
	}
	d := &deed{kind: "unpayment", of: p, customer: p.customer, body: object{"id": p.number}, total: p.total, card: p.card, cash: p.cash}
	if slices.Contains(w.till.shiftAt(p.till).deeds, p) {
		d.till = p.till
	}
	d.who = w.whoDoes(d)
	w.judgeEntry(d, w.unpaymentOf(p))
	w.till.deeds = append(w.till.deeds, d)
	return true
}

func (w *walk) moveCash() bool {
	if w.staffed {
		return w.moveRealCash()
	}
	kind, amount := oneOf(w, "float", "in", "out"), 1+cents(w.dice.IntN(50000))
	return w.enter(&deed{kind: kind, path: "/api/till/drawer", body: object{"kind": kind, "amount": amount, "note": "asked"}, total: amount, cash: amount}, "")
}

// closeDrawer is sometimes miscounted.
func (w *walk) closeDrawer(till string) {
	if w.staffed {
		w.closeShift(till)
		return
	}
	s := w.till.shiftAt(till)
	d := &deed{kind: "closing", till: till, path: "/api/till/drawer", total: max(0, s.expected()+oneOf(w, 0, 0, -19*peso, 50))}
	d.body = object{"kind": d.kind, "amount": d.total}
	w.enter(d, map[bool]string{true: "not_open"}[!s.isOpen()])
}

// repeatDeed asks again long after the answer came, or uses the id at the other till.
func (w *walk) repeatDeed() bool {
	d := w.lately(those(w.till.deeds, func(d *deed) bool { return d.path != "" }))
	if d != nil {
		w.repeat(d)
	}
	return d != nil
}

func (w *walk) repeat(d *deed) {
	body, status := maps.Clone(d.body), http.StatusOK
	if d.till != "" && w.chance(30) {
		body["till"], status = "third", http.StatusConflict
	}
	a := w.box.post(d.path, body)
	var e struct{ Number string }
	w.tellTill("again %v: %d", body, a.status)
	if a.taken() {
		w.box.decode(a.body, &e)
	}
	if a.status != status || (a.taken() && e.Number != d.number) {
		w.tillFault(doubled, "the repeat of %v %s gets %v", d.body["id"], d.number, a)
	}
}

// noteStock tells the program of a change on a shelf, and reports whether that was booked.
func (w *walk) noteStock(ware int, body object, change grams) bool {
	var refusal string
	if w.till.articles[ware].untracked {
		refusal = "no_stock_kept"
	} else if !w.settings.ownStock {
		refusal = "has_a_warehouse"
	}
	d := &deed{kind: "stock", path: "/api/articles/" + skus[ware] + "/stock", body: body}
	if body["kind"] == "lost" {
		d.move = stockMove{code: skus[ware], kind: "lost", quantity: -change, cost: w.till.articles[ware].cost}
	}
	booked := w.enter(d, refusal)
	if booked {
		w.till.shelves[ware] += change
		w.till.histories[ware].hasMoved = true
	}
	return booked
}

func (w *walk) moveGoods() bool {
	ware := w.dice.IntN(len(skus))
	quantity := w.quantity(ware)
	if w.chance(30) {
		w.noteStock(ware, object{"kind": "lost", "quantity": quantity}, -quantity)
	} else {
		w.noteStock(ware, object{"kind": "received", "quantity": 10 * quantity}, 10*quantity)
	}
	return true
}

// countShelf saves a count at once, or at a later step. Mugs are not counted: only the program says when those of a web
// order leave the shelf.
func (w *walk) countShelf() bool {
	ware := oneOf(w, 2, 3, 4)
	c, body := w.till.counting[ware], object{"kind": "counted"}
	w.till.counting[ware] = nil
	if c != nil {
		body["mark"] = c.mark
	} else if !w.settings.ownStock && w.chance(80) {
		return false
	} else {
		c = &shelfCount{found: max(0, w.till.shelves[ware]+oneOf(w, 0, -piece, 20*piece))}
		c.missing = w.till.shelves[ware] - c.found
		if w.chance(60) {
			var shown struct{ Mark int }
			w.box.get("/api/articles/"+skus[ware], &shown)
			c.mark, w.till.counting[ware] = shown.Mark, c
			w.tellTill("%v of %s are on the shelf at the mark %d", c.found, skus[ware], c.mark)
			return true
		}
	}
	body["quantity"] = c.found
	w.noteStock(ware, body, -c.missing)
	return true
}

func (w *walk) holdStock() bool {
	target := oneOf(w, "inventory", "inventory", "release")
	if !w.calm {
		w.must(w.box.post("/api/targets/"+target+"/pause", object{}))
		w.paused[target] = true
		w.tellTill("%s is paused", target)
	}
	return !w.calm
}

func (w *walk) otherDoor() bool {
	sale := w.lately(w.till.all("sale"))
	if sale == nil {
		return false
	}
	id, order := w.newID("A"), "/api/orders/"+sale.order
	doors := []request{
		{path: order + "/refunds", body: object{"id": id, "amount": "0.01"}},
		{path: order + "/acts", body: object{"id": id, "do": "cancel", "reason": "asked"}},
		{path: order + "/acts", body: object{"id": id, "do": "note", "amount": "0.01", "way": "cash", "reason": "asked"}},
		{path: "/api/tickets", body: object{"aggregate_id": sale.order, "effect_type": "issue_refund", "idempotency_key": "refund:" + sale.order, "payload": object{"amount": "0.01", "currency": "MXN"}}},
	}
	for _, r := range w.till.after(sale) {
		doors = append(doors, request{path: order + "/refunds/undo", body: object{"id": r.number}})
	}
	door := oneOf(w, doors...)
	if a := w.box.post(door.path, door.body); a.status != http.StatusConflict {
		w.tillFault(paidTwice, "%s %v gets %v", door.path, door.body, a)
	}
	return true
}
