//go:build integration

package simulation

import (
	"fmt"
	"net/url"
	"slices"
	"time"
)

// What buyers and staff do at the web shop, in the program and at the counter. Those at the web shop do not wait for the
// program to hear of anything.

var buying = step{"a web order", 0, ordinary, (*walk).buy}

var shelfSteps = []step{
	{"an edit lowers a line", 30, ordinary, (*walk).lowerLine},
	{"an edit raises or adds a line", 25, ordinary, (*walk).raiseLine},
	{"an edit removes a line", 20, ordinary, (*walk).removeLine},
	{"a hold begins or ends", 25, ordinary, (*walk).switchHold},
	{"an order goes into the trash", 15, ordinary, (*walk).trash},
	{"an order comes back from the trash", 40, ordinary, (*walk).untrashOne},
	{"the shop cancels a paid order", 15, ordinary, func(w *walk) bool { return w.cancelAtStorefront(true) }},
	{"the shop cancels an unpaid order", 20, ordinary, func(w *walk) bool { return w.cancelAtStorefront(false) }},
	{"the shop reopens an order", 20, ordinary, (*walk).reopen},
	{"the shop's button refunds a line", 40, ordinary, (*walk).pressButton},
	{"refund an article again", 50, ordinary, (*walk).pressAgain},
	{"refund a line in two parts", 8, ordinary, (*walk).pressInParts},
	{"refund a line that the order lacks", 6, ordinary, (*walk).pressForStrangeLine},
	{"an order on credit is packed", 30, ordinary, (*walk).pack},
	{"an unpaid order is paid", 15, ordinary, (*walk).payLate},

	{"a line is refunded through the shop", 40, ordinary, func(w *walk) bool { return w.returnLine("gateway") }},
	{"a line is given back in cash", 35, ordinary, func(w *walk) bool { return w.returnLine("cash") }},
	{"a line comes off a debt", 20, ordinary, func(w *walk) bool { return w.returnLine("debt") }},
	{"an order is cancelled in the program", 15, ordinary, (*walk).callOff},
	{"the staff see to what is shown", 40, ordinary, (*walk).seeToShelf},

	{"a sale at the counter", 40, ordinary, (*walk).sellAtCounter},
	{"a return at the counter", 15, ordinary, (*walk).returnAtCounter},
	{"the till pays for a lowered order", 25, ordinary, (*walk).payDifference},
	{"a product gets a new SKU", 12, ordinary, (*walk).giveSKU},
	{"the shop's export is imported", 12, ordinary, (*walk).importProducts},
	{"a line is matched", 6, ordinary, (*walk).matchLine},
	{"a ware is counted", 15, ordinary, (*walk).countWare},

	{"a webhook of the storefront comes late", 40, ordinary, (*walk).lateHook},
	{"the storefront misbehaves", 8, ordinary, (*walk).upsetStorefront},
	{"the storefront is down", 4, ordinary, func(w *walk) bool { w.down, w.rough = true, true; return true }},
	{"the staff pause a target", 8, ordinary, (*walk).pause},
	{"outages and pauses end", 60, ordinary, (*walk).mend},
	{"kill", 5, ordinary, (*walk).kill},
	{"cut the power", 5, ordinary, (*walk).cutPower},
	{"a second relay comes or goes", 4, ordinary, (*walk).secondRelay},
}

func (w *walk) weightOf(s step) int {
	if w.wantsOften(s) {
		return 200
	}
	return s.weight
}

func (w *walk) upsetStorefront() bool {
	w.shelf.flaky, w.shelf.dice = oneOf(w, 1, 2, 3, 8), w.stream("mishaps", w.turnName)
	return true
}

// purchase chooses among the newest orders, so that much happens to each.
func (w *walk) purchase(fits func(*purchase) bool) *purchase {
	all := w.shelf.purchases
	return oneOf(w, those(all[max(0, len(all)-purchasesInPlay):], fits)...)
}

func (p *purchase) path(rest string) string { return "/api/orders/" + url.PathEscape(p.id) + rest }

func (w *walk) buy() bool {
	s := w.shelf
	o := &webOrder{id: len(s.orders) + 1, method: oneOf(w, byCard, byCard, byCard, onDelivery, onAccount), createdAt: time.Now().UTC()}
	p := &purchase{web: o, id: fmt.Sprint("woo/", o.id), paid: o.method == byCard, sighted: map[string]bool{}}
	if p.paid && w.chance(20) {
		o.method = oneOf(w, plugIns...)
	}
	said := ""
	for _, i := range w.dice.Perm(len(s.wares))[:oneOf(w, 1, 2, 2, 3)] {
		b := &bought{ware: s.wares[i], quantity: oneOf(w, 1, 2, 3, 5)}
		p.items, o.lines = append(p.items, b), append(o.lines, &webLine{id: s.newID(), product: b.ware.product, quantity: b.quantity})
		said += fmt.Sprintf("%d %s, ", b.quantity, b.ware.name)
	}
	status := "processing"
	switch o.method {
	case byCard, byOpenpay, byConekta, byUnknown:
		o.customer, o.transaction = oneOf(w, 0, regular), fmt.Sprint("pi_", o.id)
		p.least, p.most = p.total(), p.total()
	case onAccount:
		o.customer, status = 100+o.id, "on-hold"
	}
	s.orders, s.purchases = append(s.orders, o), append(s.purchases, p)
	s.setStatus(o, status)
	w.counts.add("order")
	w.tellOf(p, "bought %sby %s", said, o.method)
	return true
}

// mayBeEdited reports whether the shop's page shows all that has come back. An edit might otherwise stand for a return.
func (p *purchase) mayBeEdited() bool {
	return p.goesOn() && p.offDebt == 0 && !p.oddlyRefunded && p.web.total()-p.web.refundable() == p.givenBack()
}

// editLine chooses a line to which quantity gives a new number of pieces, and reports whether there was one.
func (w *walk) editLine(quantity func(*purchase, *bought) int) bool {
	p := w.purchase((*purchase).mayBeEdited)
	if p == nil {
		return false
	}
	b := oneOf(w, p.items...)
	if ware := oneOf(w, w.shelf.wares...); p.item(ware) == nil && w.chance(30) {
		b = &bought{ware: ware}
	}
	now := quantity(p, b)
	total := p.total() + (now-b.quantity)*b.ware.price
	if now == b.quantity || now < b.returned || total <= p.givenBack() {
		return false
	}
	if p.item(b.ware) == nil {
		p.items = append(p.items, b)
	}
	w.tellOf(p, "an edit makes %d of the %d %s", now, b.quantity, b.ware.name)
	b.quantity, p.least, p.repriced = now, min(p.least, total), p.repriced || p.paid
	p.most = max(p.most, total)
	w.shelf.edit(p.web, b.ware.product, now)
	return true
}

func (w *walk) lowerLine() bool {
	return w.editLine(func(_ *purchase, b *bought) int { return min(b.quantity, max(1, b.quantity-oneOf(w, 1, 2))) })
}

func (w *walk) removeLine() bool { return w.editLine(func(*purchase, *bought) int { return 0 }) }

// raiseLine leaves orders on credit alone, whose debt only a person may raise.
func (w *walk) raiseLine() bool {
	return w.editLine(func(p *purchase, b *bought) int {
		if p.web.method == onAccount {
			return b.quantity
		}
		return b.quantity + oneOf(w, 1, 2)
	})
}

func (w *walk) switchHold() bool {
	p := w.purchase(func(p *purchase) bool {
		return p.goesOn() && (p.onHold || (p.web.status == "processing" && p.web.method != onAccount))
	})
	if p != nil {
		w.setHold(p, !p.onHold)
	}
	return p != nil
}

func (w *walk) setHold(p *purchase, onHold bool) {
	p.onHold = onHold
	w.tellOf(p, "on hold: %v", onHold)
	w.shelf.setStatus(p.web, map[bool]string{true: "on-hold", false: "processing"}[onHold])
}

// trash moves no goods.
func (w *walk) trash() bool {
	p := w.purchase(func(p *purchase) bool { return !p.trashed })
	if p != nil {
		p.trashed, p.wasTrashed = true, true
		w.tellOf(p, "it goes into the trash")
		w.shelf.setStatus(p.web, "trash")
	}
	return p != nil
}

func (w *walk) untrashOne() bool {
	p := w.purchase(func(p *purchase) bool { return p.trashed })
	if p != nil {
		w.untrash(p)
	}
	return p != nil
}

func (w *walk) untrash(p *purchase) {
	p.trashed = false
	w.tellOf(p, "it comes back from the trash")
	w.shelf.setStatus(p.web, p.web.beforeTrash)
}

// cancelAtStorefront also cancels orders that are refunded, or cancelled in the program.
func (w *walk) cancelAtStorefront(paid bool) bool {
	p := w.purchase(func(p *purchase) bool { return p.paid == paid && !p.cancelled && !p.trashed })
	if p != nil {
		p.cancelled, p.wasCancelled, p.onHold = true, true, false
		w.tellOf(p, "the shop cancels it")
		w.shelf.setStatus(p.web, "cancelled")
	}
	return p != nil
}

// reopen has WooCommerce take all pieces again, also those that had come back.
func (w *walk) reopen() bool {
	p := w.purchase(func(p *purchase) bool { return p.cancelled && !p.trashed && !p.calledOff && p.web.refundable() > 0 })
	if p != nil {
		p.cancelled, p.retaken = false, p.retaken || p.hasReturns()
		w.tellOf(p, "the shop reopens it")
		w.shelf.setStatus(p.web, "processing")
	}
	return p != nil
}

// pack has WooCommerce write a date of payment, although nobody has paid.
func (w *walk) pack() bool {
	p := w.purchase(func(p *purchase) bool {
		return p.web.method == onAccount && p.goesOn() && p.web.status != "completed"
	})
	if p != nil {
		w.tellOf(p, "it is packed")
		w.shelf.setStatus(p.web, oneOf(w, "processing", "completed"))
	}
	return p != nil
}

func (w *walk) payLate() bool {
	p := w.purchase(func(p *purchase) bool { return !p.paid && p.goesOn() && !p.onHold && p.offDebt == 0 })
	if p == nil {
		return false
	}
	p.paid, p.least = true, p.total()
	p.most = max(p.most, p.total())
	if p.web.method == onAccount {
		p.web.transaction = fmt.Sprint("cheque_", p.web.id)
	}
	w.tellOf(p, "it is paid")
	w.shelf.setStatus(p.web, "completed")
	return true
}

// comesBack chooses pieces that the customer has, and has paid or owes. It is nil if there are none.
func (w *walk) comesBack(p *purchase) (b *bought, pieces int) {
	b = oneOf(w, those(p.items, func(b *bought) bool { return b.returned < b.quantity })...)
	if b == nil {
		return nil, 0
	}
	pieces = min(oneOf(w, 1, 1, 2), b.quantity-b.returned)
	if p.paid && p.givenBack()+pieces*b.ware.price > p.least {
		return nil, 0
	}
	return b, pieces
}

func (b *bought) comeBack(pieces int, restock bool) {
	b.returned += pieces
	if restock {
		b.restocked += pieces
	}
}

// pressButton has no choice of restocking for a product whose stock the shop does not manage.
func (w *walk) pressButton() bool {
	p := w.purchase(func(p *purchase) bool { return p.web.method == byCard && p.goesOn() })
	if p == nil {
		return false
	}
	b, pieces := w.comesBack(p)
	if b == nil {
		return false
	}
	amount, restock := pieces*b.ware.price, w.chance(75) || b.ware.unmanaged
	b.comeBack(pieces, restock)
	p.byButton += amount
	w.tellOf(p, "the shop's button refunds %d %s for %d, restocking: %v", pieces, b.ware.name, amount, restock)
	w.shelf.refund(p.web, &webRefund{amount: amount, paidOut: true, lines: []refundedLine{{p.web.lineOf(b.ware.product), pieces, amount}}}, restock)
	return true
}

// returnLine gives pieces back in the program, under the name that its page shows. The program may refuse only while it
// lacks news. Staff who want a debt lowered, or pay cash for an order that was paid late, first see that the page is up to date.
func (w *walk) returnLine(way string) bool {
	p := w.purchase(func(p *purchase) bool {
		fits := map[string]bool{"gateway": p.web.method == byCard, "cash": p.paid, "debt": p.debt() > 0}[way]
		return fits && p.goesOn() && (p.web.method == byCard || w.upToDate(p))
	})
	if p == nil {
		return false
	}
	b, pieces := w.comesBack(p)
	page, decided := w.pageOf(p)
	if b == nil || !decided || page.article(b.ware).SKU == "" {
		return false
	}
	if page.Cancelled && !page.Trashed { // staff wait until the page shows that the order was reopened
		return false
	}
	amount, restock, upToDate := pieces*b.ware.price, w.chance(75), w.upToDate(p)
	body := object{"id": w.newID("R"), "amount": decimal(amount), "restock": restock, "line_items": []line{{page.article(b.ware).SKU, pieces}}}
	sum := map[string]*int{"gateway": &p.promised, "cash": &p.cash, "debt": &p.offDebt}[way]
	if way == "cash" {
		body["way"] = way
	}
	*sum += amount // the shop may be asked before the answer comes
	a := w.box.post(p.path("/refunds"), body)
	w.tellOf(p, "the staff give back %v: %d", body, a.status)
	if !a.taken() {
		*sum -= amount
		if upToDate {
			w.faultOf(p, refusesWork, "the return gets %v", a)
		}
		return true
	}
	b.comeBack(pieces, restock)
	if restock && (way == "debt" || p.web.mayPayOnRecord()) {
		b.untold += pieces
	}
	if !restock {
		b.damaged += pieces
	}
	return true
}

// payDifference has a cashier pay out what the till offers for an order that was lowered. No goods come back with that.
func (w *walk) payDifference() bool {
	p := w.purchase(func(p *purchase) bool { return p.repriced && p.goesOn() && w.upToDate(p) })
	if p == nil {
		return false
	}
	page, _ := w.pageOf(p)
	amount := int(page.Beyond)
	othersAreOpen := slices.ContainsFunc(page.Questions, func(q question) bool { return q.Topic != "cheaper" })
	if len(page.Questions) == 0 || othersAreOpen || p.givenBack()+amount >= p.least { // the shop records no more than its new total
		return false
	}
	if amount > p.mostBeyond() {
		w.faultOf(p, wrongSum, "the till offers %d, and only %d can have been paid beyond the goods", amount, p.mostBeyond())
	}
	p.cash += amount
	w.tellOf(p, "the till pays the difference of %d", amount)
	w.must(w.box.post("/api/till/returns", object{"id": w.newID("C"), "sale": p.id, "total": decimal(amount), "restock": true}))
	return true
}

// upToDate reports whether the program has read an order's newest version.
func (w *walk) upToDate(p *purchase) bool {
	return p.heard() && len(items[delivery](w.box, "/api/deliveries?state=waiting&")) == 0
}

// callOff puts back all that the customer still has, and gives back the rest of what was paid by card.
func (w *walk) callOff() bool {
	p := w.purchase(func(p *purchase) bool {
		return p.goesOn() && (!p.paid || (p.web.method == byCard && !p.repriced)) && w.upToDate(p)
	})
	if p == nil {
		return false
	}
	if _, decided := w.pageOf(p); !decided {
		return false
	}
	if p.paid {
		p.promised += p.total() - p.givenBack()
	}
	p.calledOff = true
	for _, b := range p.items {
		rest := b.quantity - b.returned
		b.comeBack(rest, true)
		if !p.paid {
			b.untold += rest
		}
	}
	w.tellOf(p, "the staff cancel it in the program")
	w.must(w.box.post(p.path("/acts"), object{"id": w.newID("A"), "do": "cancel", "reason": "asked"}))
	return true
}

func (w *walk) sellAtCounter() bool {
	sale := &counterSale{ware: oneOf(w, w.shelf.wares...), left: oneOf(w, 1, 2, 3)}
	a := w.box.post("/api/till/sales", object{"id": w.newID("C"), "line_items": []line{{sale.ware.code, sale.left}}, "payments": []object{{"way": "cash"}}})
	w.must(a)
	var e entry
	w.box.decode(a.body, &e)
	sale.number, sale.ware.atCounter = e.Number, sale.ware.atCounter+sale.left
	w.shelf.sales = append(w.shelf.sales, sale)
	w.tellShelf("the counter sells %d %s as %s", sale.left, sale.ware.code, sale.number)
	return true
}

func (w *walk) returnAtCounter() bool {
	sale := oneOf(w, those(w.shelf.sales, func(sale *counterSale) bool { return sale.left > 0 })...)
	if sale == nil {
		return false
	}
	restock := w.chance(75)
	w.must(w.box.post("/api/till/returns", object{"id": w.newID("C"), "sale": sale.number, "restock": restock, "line_items": []object{{"line": 1, "quantity": 1}}}))
	sale.left--
	if restock {
		sale.ware.atCounter--
	}
	w.tellShelf("the counter takes one %s of %s back, restocking: %v", sale.ware.name, sale.number, restock)
	return true
}

// giveSKU renames a product, or names one for the first time. The program learns of it by an import or an order.
func (w *walk) giveSKU() bool {
	ware := oneOf(w, w.shelf.wares...)
	ware.sku = w.newID("NEW-")
	ware.names = append(ware.names, ware.sku)
	w.tellShelf("%s gets the SKU %s", ware.name, ware.sku)
	return true
}

// importProducts must leave one article for each ware. Half of the cashiers go on using its old code.
func (w *walk) importProducts() bool {
	s := w.shelf
	imported := those(s.products, func(p *product) bool {
		return !slices.ContainsFunc(s.wares, func(ware *ware) bool { return ware.product == p && ware.typed })
	})
	w.box.save("export.csv", export(imported))
	w.box.mustRun("articles", "import", w.box.path("export.csv"), "--currency", "MXN", "--yes")
	w.tellShelf("the shop's export is imported")
	articles := items[shownArticle](w.box, "/api/articles?")
	if len(articles) != len(s.wares) {
		w.shelfFault(doubled, "the program has the articles %v", articles)
	}
	for _, ware := range those(s.wares, func(ware *ware) bool { return !ware.typed }) {
		a := ware.among(articles)
		if a.SKU == "" || (ware.sku != "" && a.SKU != ware.sku) {
			w.shelfFault(viewDiffers, "%s has the SKU %q, and the program has the articles %v", ware.name, ware.sku, articles)
		}
		if ware.code == "" || w.chance(50) {
			ware.code = a.SKU
		}
	}
	return true
}

func (w *walk) matchLine() bool {
	l := oneOf(w, items[unmatchedLine](w.box, "/api/unmatched-lines?")...)
	if l.ID == "" {
		return false
	}
	ware := firstOf(w.shelf.wares, func(ware *ware) bool { return ware.typed && slices.Contains(ware.names, l.SKU) })
	if ware == nil {
		w.shelfFault(needlessQuestion, "the line %+v waits for a match, although its product was imported", l)
	}
	w.countQuestion("a line names no article", true)
	w.tellShelf("the staff match the line %s with %s", l.SKU, ware.code)
	w.must(w.box.send("PUT", "/api/unmatched-lines/"+url.PathEscape(l.ID), object{"sku": ware.code}))
	ware.matched = true
	return true
}

// countWare finds a piece missing now and then. A count would hide a wrong level, so the judge takes stock before it.
func (w *walk) countWare() bool {
	s := w.shelf
	if s.shopKeeps || !w.restAtShelf() || !w.takeStock() {
		return false
	}
	ware := oneOf(w, append(those(s.wares, func(ware *ware) bool { return s.missed(ware) != 0 }), oneOf(w, s.wares...))...)
	ware.lost += oneOf(w, 0, 1)
	ware.outAtCount = s.webOut(ware)
	w.tellShelf("%d of %s are counted", s.onShelf(ware), ware.code)
	w.must(w.box.post("/api/articles/"+ware.code+"/stock", object{"id": w.newID("C"), "kind": "counted", "quantity": s.onShelf(ware)}))
	return true
}
