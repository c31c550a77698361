//go:build integration

package simulation

import (
	"fmt"
	"maps"
	"slices"
)

// An import sets the stock of an article that has never moved. That stock is a count at the start of the import.

// stockHistory is what the model knows of an article's movements.
type stockHistory struct {
	hasMoved      bool  // for certain
	ticketMayWait bool  // of a sale or a return, which moves the stock only when it is carried out
	isCounted     bool  // a tin, by hand
	costBy        *deed // has typed the present cost of a valued tin
}

// stocked is a ware or a tin, with the level that it has once no ticket waits.
type stocked struct {
	article
	stockHistory
	level grams
}

func (s stocked) String() string { return fmt.Sprintf("%v with the level %v", s.article, s.level) }

func (c *counter) stocked(code string) (s stocked, known bool) {
	if ware := slices.Index(skus[:], code); ware >= 0 {
		return stocked{c.articles[ware], c.histories[ware], c.shelves[ware]}, true
	}
	s, known = c.tins[code]
	return s, known
}

func (c *counter) put(changed map[string]stocked) {
	tins := map[string]stocked{}
	for code, s := range changed {
		ware := slices.Index(skus[:], code)
		if ware < 0 {
			tins[code] = s
			continue
		}
		c.articles[ware] = s.article
		c.histories[ware] = s.stockHistory
		c.shelves[ware] = s.level
	}
	if len(tins) == 0 {
		return
	}
	all := map[string]stocked{} // a backup's copy of the counter keeps the old map
	maps.Copy(all, c.tins)
	maps.Copy(all, tins)
	c.tins = all
}

// noteRest is told that no ticket waits. It returns the codes of the tins that have moved since the last time.
func (c *counter) noteRest() (tins []string) {
	changed := map[string]stocked{}
	for code, tin := range c.tins {
		if tin.ticketMayWait {
			tins = append(tins, code)
		}
	}
	slices.Sort(tins)
	for _, code := range slices.Concat(skus[:], tins) {
		s, _ := c.stocked(code)
		s.hasMoved = s.hasMoved || s.ticketMayWait
		s.ticketMayWait = false
		changed[code] = s
	}
	c.put(changed)
	return tins
}

// planStock decides whether a row's article takes its stock. A known one takes no 0, which a download has for it.
//
// The cell is emptied if the relay's speed would decide, which is when the article's first ticket may be on its way.
func (w *walk) planStock(r *listRow) {
	was, known := w.till.stocked(r.code)
	mayBeMoving := (was.ticketMayWait && !r.salesAreHeld) || r.code == skus[mug]
	if mayBeMoving && !was.hasMoved {
		r.stock = nil
	}
	givesStock := w.settings.ownStock && r.stock != nil
	r.takesStock = givesStock && (!known || (!was.hasMoved && *r.stock != 0))
	r.levelAtPlan = was.level
	if ware := slices.Index(skus[:], r.code); ware >= 0 && r.takesStock {
		w.till.counting[ware] = nil // a count that was begun before another one is refused
	}
}

// apply returns an article as a row leaves it. It may have been sold or counted since the plan.
func (l articleList) apply(r listRow, was stocked, known bool) stocked {
	now := was
	now.article = r.then
	now.untracked = was.untracked || r.keepsNone
	if !known {
		now.untracked = l.hasStock && r.stock == nil
	}
	if !r.takesStock {
		return now
	}
	now.untracked = false
	now.hasMoved = true
	if !was.isCounted {
		now.level = *r.stock + was.level - r.levelAtPlan
	}
	return now
}

const freshTins = 5

// importFirstStock is an owner who has missed the column of the stock, and imports again while the shop is open.
func (w *walk) importFirstStock() bool {
	if !w.settings.ownStock || w.box.impaired() {
		return false
	}
	missed := newList()
	for range freshTins {
		code := w.newID("TIN-X") // after all other codes, and so in the last piece of a long list
		missed.rows = append(missed.rows, w.drawRow(code, "Tin "+code))
	}
	w.runImport(missed)

	holds := !w.calm && !w.paused["inventory"] && w.chance(50)
	if holds {
		w.must(w.box.post("/api/targets/inventory/pause", object{}))
		w.paused["inventory"] = true
		w.tellTill("inventory is paused")
	}
	trade := func() {
		for _, r := range missed.rows {
			if w.chance(30) {
				w.sellTin(r.code)
			} else if w.chance(25) {
				w.countTin(r.code)
			}
		}
	}
	if w.chance(60) {
		trade()
		w.settle()
	}

	l := w.drawList(oneOf(w, shortList, longList, longList))
	l.meanwhile = trade
	for _, r := range missed.rows {
		// The price stays, so a sale need not know whether the row is saved. The department tells the judge.
		r.then.department = "Tins"
		r.cells = r.code + ",,,," + r.then.department
		r.stock = w.drawStock()
		r.salesAreHeld = w.paused["inventory"]
		l.rows = append(l.rows, r)
	}
	w.runImport(l)

	if holds {
		w.must(w.box.post("/api/targets/inventory/resume", object{}))
		delete(w.paused, "inventory")
		w.tellTill("inventory goes on")
	}
	return true
}

func (w *walk) sellTin(code string) {
	it := w.till.tinItem(code, piece*oneOf[grams](w, 1, 2, 3))
	w.enterSale(saleByCard(it, object{"sku": code, "quantity": it.quantity}))
}

func (c *counter) tinItem(code string, quantity grams) item {
	tin := c.tins[code]
	return item{line: 1, ware: tinLine, tin: code, quantity: quantity, total: share(tin.price, quantity, piece), cost: tin.cost.cents(), costBy: tin.costBy}
}

func saleByCard(it item, asked object) *deed {
	d := &deed{kind: "sale", path: "/api/till/sales", items: []item{it}, total: it.total, card: it.total}
	d.body = object{
		"line_items": []object{asked},
		"payments":   []object{{"way": "card", "amount": d.card}},
		"total":      d.total,
	}
	return d
}

func (w *walk) enterSale(d *deed) {
	if w.enter(d, "") {
		d.order = "sale-" + d.number
		w.shelve(d.items, -1)
	}
}

func (w *walk) countTin(code string) {
	tin := w.till.tins[code]
	tin.level = piece * grams(w.dice.IntN(20))
	tin.hasMoved = true
	tin.isCounted = true
	w.enter(&deed{kind: "stock", path: "/api/articles/" + code + "/stock", body: object{"kind": "counted", "quantity": tin.level}}, "")
	w.till.put(map[string]stocked{code: tin})
}
