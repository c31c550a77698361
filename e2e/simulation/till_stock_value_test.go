//go:build integration

package simulation

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
)

// Stock in money, in the shop of --staff. Two tins of their own have costs that are not round, and every movement of theirs
// can be corrected. The judge replays their history as if each figure had been typed right at once.

// The first is sold by the piece, and the second by whole kilos.
var valuedTins = []string{"TIN-V1", "TIN-V2"}

// stockMove is a delivery, a loss or a count, or the typing of a cost.
type stockMove struct {
	code     string
	kind     string // received, lost or counted; "" if only a cost is typed
	quantity grams
	joins    string // of a count: adds_to or replaces, if it belongs to the one before
	cost     micros // that it gives its article, or of a ware's loss that of its moment
	costBy   *deed  // has typed the cost of its moment
}

func (all corrections) quantityOf(d *deed) grams {
	if last := all[typedFigure{d, "quantity"}]; last != nil {
		return last.move.quantity
	}
	return d.move.quantity
}

func (all corrections) costOf(d *deed) micros {
	if last := all[typedFigure{d, "cost"}]; last != nil {
		return last.move.cost
	}
	return d.move.cost
}

// loss is a write-off, or the difference of a count with all its parts.
type loss struct {
	isCount bool
	change  grams
	cost    micros // of a unit; 0 is none
}

// replay returns a valued tin's level, and its losses by the seq of their movements.
func (c *counter) replay(code string) (level grams, losses map[int]loss) {
	all := c.corrections()
	losses = map[int]loss{}
	var firstCount, lastCount int
	for _, d := range c.deeds {
		for _, it := range those(d.items, func(it item) bool { return it.tin == code }) {
			if d.kind == "sale" {
				level -= it.quantity
			} else if d.restock {
				level += it.quantity
			}
		}
		if d.kind != "stock" || d.move.code != code {
			continue
		}
		change := all.quantityOf(d)
		switch d.move.kind {
		case "lost":
			change = -change
			losses[d.seq] = loss{change: change, cost: all.costOf(d.move.costBy)}
		case "counted":
			if d.move.joins != "adds_to" {
				change -= level
			}
			if d.move.joins == "" {
				lastCount = d.seq
				losses[lastCount] = loss{isCount: true, cost: all.costOf(d.move.costBy)}
			}
			if firstCount == 0 {
				firstCount = d.seq
			}
			l := losses[lastCount]
			l.change += change
			losses[lastCount] = l
		}
		level += change
	}
	if losses[firstCount].change > 0 { // it is the opening stock
		delete(losses, firstCount)
	}
	maps.DeleteFunc(losses, func(_ int, l loss) bool { return l.change == 0 })
	return level, losses
}

// followTin brings a valued tin in line with its history, and has the judge of the shelves read it.
func (c *counter) followTin(code string) {
	tin := c.tins[code]
	tin.level, _ = c.replay(code)
	tin.cost = c.corrections().costOf(tin.costBy)
	tin.ticketMayWait = true
	c.put(map[string]stocked{code: tin})
}

// beginCost is told of a deed that has typed a tin's cost.
func (c *counter) beginCost(d *deed) {
	tin := c.tins[d.move.code]
	tin.costBy = d
	c.put(map[string]stocked{d.move.code: tin})
}

func (w *walk) drawCost() micros { return (peso + cents(w.dice.IntN(3000))).micros() }

func (w *walk) addValuedTins() {
	for _, code := range valuedTins {
		w.till.put(map[string]stocked{code: {article: article{price: 35*peso + w.drawPrice(), department: "Valued"}}})
		w.editCost(code, w.drawCost())
	}
}

func (w *walk) editCost(code string, cost micros) {
	tin := w.till.tins[code]
	body := object{"name": "Tin " + code, "price": tin.price, "cost": cost, "currency": "MXN", "department": tin.department, "unit": "piece"}
	if code == valuedTins[1] {
		body["unit"] = "kilo"
	}
	w.tellTill("%s is saved with %v", code, body)
	w.must(w.box.send(http.MethodPut, "/api/articles/"+code, body))
	var costs struct{ Items [1]struct{ Seq int } }
	w.box.get("/api/articles/"+code+"/costs?limit=1", &costs)
	d := &deed{kind: "stock", seq: costs.Items[0].Seq, move: stockMove{code: code, cost: cost}}
	w.till.deeds = append(w.till.deeds, d)
	w.till.beginCost(d)
	w.till.followTin(code)
}

func (w *walk) tinQuantity(code string) grams {
	if code == valuedTins[1] {
		return w.quantity(firstByKilo)
	}
	return w.quantity(mug)
}

func (w *walk) sellValuedTin() bool {
	w.sellTin(oneOf(w, valuedTins...))
	return true
}

func (w *walk) enterMove(m stockMove, more object) *deed {
	m.costBy = w.till.tins[m.code].costBy
	d := &deed{kind: "stock", path: "/api/articles/" + m.code + "/stock", body: object{"kind": m.kind, "quantity": m.quantity}, move: m}
	maps.Copy(d.body, more)
	w.enter(d, "")
	if m.cost != 0 {
		w.till.beginCost(d)
	}
	w.till.followTin(m.code)
	return d
}

func (w *walk) moveValuedTin() bool {
	code, cost := oneOf(w, valuedTins...), w.drawCost()
	quantity := w.tinQuantity(code)
	switch {
	case w.chance(45):
		w.enterMove(stockMove{code: code, kind: "lost", quantity: quantity}, nil)
	case w.chance(20) && cost != w.till.tins[code].cost:
		w.editCost(code, cost)
	case w.chance(30):
		w.enterMove(stockMove{code: code, kind: "received", quantity: 5 * quantity}, nil)
	default:
		w.enterMove(stockMove{code: code, kind: "received", quantity: 5 * quantity, cost: cost}, object{"cost": cost})
	}
	return true
}

// countValuedTin may go on in the back room, or be done again, while the till sells.
func (w *walk) countValuedTin() bool {
	code := oneOf(w, valuedTins...)
	count := func() stockMove {
		off := oneOf(w, 0, -1, -1, 1) * int(w.tinQuantity(code))
		return stockMove{code: code, kind: "counted", quantity: max(0, w.till.tins[code].level+grams(off))}
	}
	first := w.enterMove(count(), nil)
	if w.chance(45) {
		return true
	}
	if w.chance(50) {
		w.sellTin(code)
	}
	second := count()
	second.joins = oneOf(w, "adds_to", "adds_to", "replaces")
	if second.joins == "adds_to" {
		second.quantity = w.tinQuantity(code)
	}
	w.enterMove(second, object{second.joins: first.seq})
	w.note(countInTwoParts, second.joins == "adds_to")
	return true
}

// receiveAtTill is a cashier's delivery of a ware and a valued tin, which is whole or absent and leaves their costs alone.
func (w *walk) receiveAtTill() bool {
	ware, code := w.dice.IntN(len(skus)), oneOf(w, valuedTins...)
	wares, tins := 10*w.quantity(ware), 3*w.tinQuantity(code)
	lines := []object{{"sku": code, "quantity": tins}, {"sku": skus[ware], "quantity": wares}}
	d := &deed{kind: "delivery", path: "/api/till/deliveries", body: object{"line_items": lines, "note": "the van"}}
	var refusal string
	if w.till.articles[ware].untracked {
		refusal = "no_stock_kept"
	}
	if !w.enter(d, refusal) {
		return true
	}
	w.till.shelves[ware] += wares
	w.till.histories[ware].hasMoved = true
	type listedMove struct {
		Seq  int
		Note string
	}
	note := d.number + " · the van"
	moves := those(items[listedMove](w.box, "/api/articles/"+code+"/stock?"), func(m listedMove) bool { return m.Note == note })
	if len(moves) != 1 {
		w.tillFault(viewDiffers, "%s has moved %s %d times", d.number, code, len(moves))
	}
	w.till.deeds = append(w.till.deeds, &deed{kind: "stock", seq: moves[0].Seq, move: stockMove{code: code, kind: "received", quantity: tins}})
	w.till.followTin(code)
	w.note(cashierReceives, d.who != office)
	return true
}

func (w *walk) lateMoveOfTin(fits func(stockMove) bool) *deed {
	return w.lately(those(w.till.all("stock"), func(d *deed) bool { return slices.Contains(valuedTins, d.move.code) && fits(d.move) }))
}

// correctStock takes the figure as it stands, and the right one. right has that too.
func (w *walk) correctStock(wrong typedFigure, was, is any, right stockMove) bool {
	code := wrong.of.move.code
	d := &deed{kind: "correction", path: "/api/articles/" + code + "/corrections", corrects: wrong, move: right}
	d.body = object{"subject": wrong.subject, "seq": wrong.of.seq, "was": was, "is": is, "reason": "mistyped"}
	var refusal string
	if was == is {
		refusal = "same_figure"
	}
	booked := w.enterCorrection(d, refusal)
	w.till.followTin(code)
	return booked
}

func (w *walk) correctCost() bool {
	wrong := w.lateMoveOfTin(func(m stockMove) bool { return m.cost != 0 }) // each tin has a first one
	cost := w.drawCost()
	if !w.correctStock(typedFigure{wrong, "cost"}, w.till.corrections().costOf(wrong), cost, stockMove{cost: cost}) {
		return true
	}
	hadIt := func(it item) bool { return it.costBy == wrong }
	w.note(soldCostCorrected, slices.ContainsFunc(w.till.all("sale"), func(d *deed) bool { return slices.ContainsFunc(d.items, hadIt) }))
	return true
}

func (w *walk) correctQuantity() bool {
	wrong := w.lateMoveOfTin(func(m stockMove) bool { return m.kind != "" })
	if wrong == nil {
		return false
	}
	code := wrong.move.code
	level, quantity := w.till.tins[code].level, oneOf(w, 0, w.tinQuantity(code), 4*w.tinQuantity(code))
	if w.correctStock(typedFigure{wrong, "quantity"}, w.till.corrections().quantityOf(wrong), quantity, stockMove{quantity: quantity}) {
		w.note(correctedBeforeCount, w.till.tins[code].level == level)
	}
	return true
}

// readStockInMoney needs a program at rest, since a ticket that waits still changes a level and a count's difference.
func (w *walk) readStockInMoney() bool {
	w.traces.unseen = true
	w.settle()
	if w.traces.unseen {
		return false
	}
	w.judgeLosses()
	w.judgeStockValue()
	return true
}

func worth(cost micros, quantity grams) cents {
	return cents(share(cost, quantity, piece*microsInCent))
}

// listedLoss is a row of the list of losses.
type listedLoss struct {
	Kind     string
	Quantity grams
	UnitCost micros `json:"unit_cost"`
	Cost     cents
}

func (l loss) listed() listedLoss {
	row := listedLoss{Kind: "written_off", Quantity: -l.change, UnitCost: l.cost}
	if l.isCount {
		row.Kind = "missing"
	}
	if l.change > 0 {
		row.Kind = "surplus"
		row.Quantity = l.change
	}
	row.Cost = worth(l.cost, row.Quantity)
	return row
}

// judgeLosses holds every write-off and the valued tins' counts against the model, and each month's sums against its list.
func (w *walk) judgeLosses() {
	right := map[int]listedLoss{}
	for _, code := range valuedTins {
		_, losses := w.till.replay(code)
		for seq, l := range losses {
			right[seq] = l.listed()
		}
	}
	for _, d := range w.till.all("stock") {
		if d.move.kind == "lost" && slices.Contains(skus[:], d.move.code) {
			right[d.seq] = loss{change: -d.move.quantity, cost: d.move.cost}.listed()
		}
	}
	type row struct {
		listedLoss
		Seq int
		SKU string
	}
	f := figures{}
	for _, month := range w.months() {
		path := "/api/stock/losses?period=month&date=" + month + "&"
		costs := map[string]cents{}
		for _, l := range items[row](w.box, path) {
			costs[l.Kind] += l.Cost
			if l.Kind == "written_off" || slices.Contains(valuedTins, l.SKU) {
				f.same(fmt.Sprint("the movement ", l.Seq, " of ", l.SKU), l.listedLoss, right[l.Seq])
				delete(right, l.Seq)
			}
		}
		w.compareLossSums(&f, path+"limit=100", costs)
	}
	for _, seq := range slices.Sorted(maps.Keys(right)) {
		f = append(f, fmt.Sprintf("the movement %d is missing, with %v", seq, right[seq]))
	}
	w.tillAgrees("the losses", f)
}

func (w *walk) compareLossSums(f *figures, path string, costs map[string]cents) {
	type sum struct{ Cost cents }
	var page struct {
		Sums [1]struct {
			WrittenOff       sum `json:"written_off"`
			Missing, Surplus sum
			Profit           cents
			ProfitAfter      *cents `json:"profit_after_losses"`
		}
	}
	w.box.get(path, &page)
	said := page.Sums[0]
	f.same("the sum that is written off", said.WrittenOff.Cost, costs["written_off"])
	f.same("the sum that is missing", said.Missing.Cost, costs["missing"])
	f.same("the surplus", said.Surplus.Cost, costs["surplus"])
	if said.ProfitAfter != nil {
		f.same("the profit after losses", *said.ProfitAfter, said.Profit-costs["written_off"]-costs["missing"]+costs["surplus"])
	}
}

// heldStock is the value of the whole stock.
type heldStock struct {
	Articles    int
	AtCost      cents `json:"at_cost"`
	AtPrice     cents `json:"at_price"`
	WithoutCost int   `json:"without_cost"`
	BelowZero   int   `json:"below_zero"`
}

func (w *walk) judgeStockValue() {
	var said struct{ Values [1]heldStock }
	w.box.get("/api/stock/value", &said)
	w.readMugs() // a web order may have come while the losses were read
	if w.traces.unseen {
		return
	}
	var right heldStock
	for _, code := range slices.AppendSeq(slices.Clone(skus[:]), maps.Keys(w.till.tins)) {
		s, _ := w.till.stocked(code)
		switch {
		case s.untracked || s.level == 0:
		case s.level < 0:
			right.BelowZero++
		default:
			right.Articles++
			right.AtCost += worth(s.cost, s.level)
			right.AtPrice += worth(s.price.micros(), s.level)
			if s.cost == 0 {
				right.WithoutCost++
			}
		}
	}
	if said.Values[0] != right {
		w.tillFault(viewDiffers, "the stock's value is %+v, not %+v", said.Values[0], right)
	}
	w.note(stockValued, right.AtCost > 0)
}
