//go:build integration

package simulation

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// Day, Reports, profit and stock agree, no matter who made a return. Each is compared with the world's own books, which allow for
// the differences that the manual defines: shipping, lines without a price, edits and the trash.

// bounds hold a figure that the world's books may leave open. For most orders both ends are the same.
type bounds struct{ least, most cents }

func exactly(amount cents) bounds { return bounds{amount, amount} }

func (b bounds) plus(other bounds) bounds { return bounds{b.least + other.least, b.most + other.most} }

func (f *figures) within(name string, said cents, right bounds) {
	if said < right.least || said > right.most {
		*f = append(*f, fmt.Sprintf("%s is %v, not from %v to %v", name, said, right.least, right.most))
	}
}

// webSums are the reports' figures over the shop's whole life.
type webSums struct {
	net, sales, cost cents            // of the web orders
	costs            map[string]cents // by the article's code, with the counter's sales
}

func (w *walk) readWebSums() webSums {
	said := webSums{costs: map[string]cents{}}
	for _, month := range w.months() {
		var report struct {
			BySource []struct {
				Source string
				Net    cents
			} `json:"by_source"`
			Sales []struct {
				reportedSales
				Articles []struct {
					SKU  string
					Cost cents
				}
			}
		}
		w.box.decode([]byte(w.box.mustRun("report", "month", month, "--json")), &report)
		for _, source := range report.BySource {
			if source.Source != "(till)" {
				said.net += source.Net
			}
		}
		for _, sales := range report.Sales {
			for _, a := range sales.Articles {
				said.costs[a.SKU] += a.Cost
			}
			for _, c := range sales.Cashiers {
				if c.Web {
					said.sales += c.Total
					said.cost += c.Cost
				}
			}
		}
	}
	return said
}

// noteMugCost remembers what a mug has cost while an order may have been decided. A restore can have it decided again.
func (w *walk) noteMugCost() {
	cost := w.till.articles[mug].cost.cents()
	for _, o := range w.orders {
		undecided := !o.arrived || o.standing == held || len(o.tickets) == 0
		mayBeDecided := undecided || o.compared || w.gap != nil
		if mayBeDecided && !slices.Contains(o.mugCosts, cost) {
			o.mugCosts = append(o.mugCosts, cost)
		}
	}
}

// judgeAgreement holds once the faults have stopped. The audit compares Day's figures with the same books.
func (w *walk) judgeAgreement() {
	var sales, cost bounds
	var shares []string
	for _, o := range slices.Concat(w.past, w.orders) {
		hasPrice := o.door == "woo" || len(o.lines()) == 1
		if !hasPrice || !w.wasAccepted(o) {
			continue
		}
		itsSales, itsCost := o.rightSales(), o.rightCost()
		if w.lostBook(o.id) {
			itsSales = bounds{0, price * peso}
		}
		if w.hasLost(o.id, "returns") { // they say which mugs came back
			itsCost.most = mugs * slices.Max(o.mugCosts)
		}
		sales = sales.plus(itsSales)
		cost = cost.plus(itsCost)
		shares = append(shares, fmt.Sprintf("%s: sales %v to %v, cost %v to %v", o.id, itsSales.least, itsSales.most, itsCost.least, itsCost.most))
		if itsSales.least == itsSales.most && itsCost.least == itsCost.most {
			w.counts.add("an order's sales and cost are judged exactly")
		} else {
			w.counts.add("an order's sales or cost are judged within bounds")
		}
	}
	f, said := figures{}, w.readWebSums()
	f.within("the web's sales less returns", said.sales, sales)
	f.within("the web's cost", said.cost, cost)
	if len(f) > 0 {
		w.giveUpRun(viewDiffers, "%s\n%s", strings.Join(f, "; "), strings.Join(shares, "\n"))
	}
}

// wasAccepted takes the program's word for an order that the world does not follow.
func (w *walk) wasAccepted(o *order) bool {
	if o.judged() {
		return o.standing == accepted
	}
	var story struct{ Decision string }
	w.box.get(o.path(""), &story)
	return story.Decision == "inventory"
}

func (o *order) saleEnded() bool { return o.cancelled || o.takenBack || o.cancelledAtShop() }

// rightSales is the money that the shop keeps, without the shipping. Money that names no mug comes off the shipping first.
func (o *order) rightSales() bounds {
	switch {
	case o.faulty:
		return bounds{0, price * peso}
	case o.twin: // it counts as sold, as it does in Day
		return exactly(price * peso)
	case o.saleEnded():
		return exactly(0)
	}
	back := o.asShown().got() + o.offDebt()
	kept := max(0, price-o.edited-back)
	if o.door != "woo" {
		return exactly(cents(kept) * peso)
	}
	goods := min(mugs*mugPrice, price-o.edited-o.payment.sale.lowered)
	right := exactly(cents(min(goods, kept)) * peso)
	if o.refundsMayNameMugs() {
		right.least = cents(max(0, goods-back)) * peso
	}
	return right
}

func (o *order) refundsMayNameMugs() bool {
	byShopsAdmin := slices.ContainsFunc(o.records(), func(rec *record) bool { return rec.sent })
	return byShopsAdmin || o.mugsBack+o.mugsKept > 0
}

// rightCost is that of the mugs which are out of the warehouse.
func (o *order) rightCost() bounds {
	cheapest, dearest := slices.Min(o.mugCosts), slices.Max(o.mugCosts)
	stockLeftToStaff := !o.taken && !o.stopped && !o.saleEnded()
	if !o.judged() || o.decisionLost || stockLeftToStaff {
		return bounds{0, mugs * dearest}
	}
	out := cents(o.out - o.mugsAtShop)
	return bounds{out * cheapest, out * dearest}
}

// cost differs for each ware, so that two mistakes don't cancel out.
func (w *ware) cost() cents { return cents(w.id) * peso }

func (w *walk) giveWaresCosts() {
	articles := items[shownArticle](w.box, "/api/articles?")
	for _, ware := range w.shelf.wares {
		body := object{"name": ware.among(articles).Name, "price": decimal(ware.price), "currency": "MXN", "cost": ware.cost()}
		w.must(w.box.send(http.MethodPut, "/api/articles/"+ware.code, body))
	}
}

// judgeShelfAgreement holds once the faults have stopped. A line that waits for a match counts in no report yet.
func (w *walk) judgeShelfAgreement() {
	if len(w.broken) > 0 {
		return
	}
	s := w.shelf
	var net, sales int
	var shares []string
	out := map[*ware]int{}
	for _, p := range s.purchases {
		page, decided := w.pageOf(p)
		if !decided {
			continue
		}
		itsNet, itsSales := p.rightSums(int(page.Paid))
		net += itsNet
		sales += itsSales
		shares = append(shares, fmt.Sprintf("%s: net %d, sales %d", p.id, itsNet, itsSales))
		for _, b := range p.items {
			if p.cancelled {
				out[b.ware] += b.damaged
			} else {
				out[b.ware] += b.quantity - b.restocked
			}
		}
	}
	f, said := figures{}, w.readWebSums()
	f.same("the web's net in Day", said.net, cents(net)*peso)
	allMatched := len(items[unmatchedLine](w.box, "/api/unmatched-lines?")) == 0
	if allMatched {
		f.same("the web's sales less returns", said.sales, cents(sales)*peso)
	}
	articles := items[shownArticle](w.box, "/api/articles?")
	for _, ware := range s.wares {
		if allMatched || !ware.typed {
			f.same("the cost of "+ware.name, said.costs[ware.among(articles).SKU], cents(out[ware]+ware.atCounter)*ware.cost())
		}
	}
	if len(f) > 0 {
		w.shelfFault(viewDiffers, "%s\n%s", strings.Join(f, "; "), strings.Join(shares, "\n"))
	}
	w.counts.add("the reports agree with the shelf")
}

// rightSums are an order's shares of Day's net and of the sales. WooCommerce does not say which total of an edited order was
// paid, so for such an order that is the one which the program heard of first.
func (p *purchase) rightSums(heardPaid int) (net, sales int) {
	if p.cancelled || p.calledOff {
		return 0, 0
	}
	paid := p.total()
	if p.repriced {
		paid = heardPaid
	}
	back := p.givenBack() + p.offDebt
	net = paid - back

	var kept int
	for _, b := range p.items {
		kept += (b.quantity - b.returned) * b.ware.price
	}
	unreportedRaise := max(0, p.total()-paid)
	sales = max(0, min(kept, net+unreportedRaise))
	if p.trashed {
		net = 0
	}
	return net, sales
}
