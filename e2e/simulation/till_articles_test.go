//go:build integration

package simulation

import (
	"fmt"
	"html"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
)

// The owner's steps on prices, costs, taxes and the keeping of stock. The list of articles must follow at once, and later
// receipts and reports show whether the tills have.

// articleRow is a row of the list of articles.
type articleRow struct {
	SKU, Department, Stock string
	Price                  cents
	Cost                   micros
	TaxRate                rate `json:"tax_rate"`
	FirstTaxRate           rate `json:"first_tax_rate"`
	Untracked              bool
}

func (s articleRow) article() article {
	return article{price: s.Price, cost: s.Cost, taxRate: s.TaxRate, firstTaxRate: s.FirstTaxRate, department: s.Department, untracked: s.Untracked}
}

func (a article) String() string {
	return fmt.Sprintf("{price %v, cost %v, taxes %v and %v, department %q, untracked %v}", a.price, a.cost, a.firstTaxRate, a.taxRate, a.department, a.untracked)
}

func bySKU(all []articleRow) map[string]articleRow {
	shown := map[string]articleRow{}
	for _, a := range all {
		shown[a.SKU] = a
	}
	return shown
}

// readWares reads the head of the list. The names of the tins come after theirs.
func (w *walk) readWares() map[string]articleRow {
	var page struct{ Items []articleRow }
	w.box.get(fmt.Sprint("/api/articles?limit=", len(skus)), &page)
	return bySKU(page.Items)
}

// levelShown is "" where the program keeps no stock.
func (w *walk) levelShown(a article, level grams) string {
	if a.untracked || !w.settings.ownStock {
		return ""
	}
	return level.String()
}

func (w *walk) judgeWares() {
	f, shown := figures{}, w.readWares()
	for ware, sku := range skus {
		f.same(sku, shown[sku].article().String(), w.till.articles[ware].String())
	}
	w.tillAgrees("the articles", f)
}

func (w *walk) drawPrice() cents { return 5*peso + cents(w.dice.IntN(9000)) }

// costStep divides every cost, so that a gram costs whole cents.
const costStep = 10 * peso

func costFor(price cents) micros { return (max(1, price/(12*peso)) * costStep).micros() }

// otherCost is never the same.
func (w *walk) otherCost(cost micros) micros {
	step := costStep.micros()
	return oneOf(w, cost+step, cost%(7*step)+2*step)
}

// putArticle saves a ware as the model has it. Its cost, department, first tax and keeping of stock must stay unless they are said.
func (w *walk) putArticle(ware int, said object) answer {
	a := w.till.articles[ware]
	body := object{"price": a.price, "currency": "MXN", "tax_rate": a.taxRate, "unit": "piece"}
	if ware >= firstByKilo {
		body["unit"] = "kilo"
	}
	maps.Copy(body, said)
	w.tellTill("%s is saved with %v", skus[ware], body)
	saved := w.box.send(http.MethodPut, "/api/articles/"+skus[ware], body)
	w.must(saved)
	return saved
}

func (w *walk) changeCost(ware int) {
	a := &w.till.articles[ware]
	a.cost = w.otherCost(a.cost)
	w.putArticle(ware, object{"cost": a.cost})
}

func (w *walk) receiveWithCost() bool {
	ware := w.dice.IntN(len(skus))
	quantity, then := 10*w.quantity(ware), w.till.articles[ware]
	body := object{"kind": "received", "quantity": quantity}
	if ware != withoutCost && w.chance(80) {
		then.cost = w.otherCost(then.cost)
		body["cost"] = then.cost
	}
	if w.chance(60) {
		then.price = w.drawPrice()
		body["price"] = then.price
	}
	if w.noteStock(ware, body, quantity) {
		w.note(costReceived, body["cost"] != nil)
		w.till.articles[ware] = then
	}
	w.judgeWares()
	return true
}

func (w *walk) takeBackAtAnotherCost() bool {
	hasCost := func(it item) bool { return it.isWare() && it.cost > 0 }
	sale := w.lately(those(w.till.all("sale"), func(d *deed) bool { return slices.ContainsFunc(d.items, hasCost) }))
	if sale == nil {
		return false
	}
	for _, it := range those(sale.items, hasCost) {
		w.changeCost(it.ware)
	}
	w.takeBackOf(sale)
	return true
}

// twoWares are one by the piece and one by the kilo.
func (w *walk) twoWares() []int {
	return []int{w.dice.IntN(firstByKilo), firstByKilo + w.dice.IntN(len(skus)-firstByKilo)}
}

// submit posts a form until it is answered, and wants a status. One that is saved leads to a page with the status 200.
func (w *walk) submit(path string, form url.Values, status int) (first, last answer) {
	first, last = w.insist(path, []byte(form.Encode()), map[string]string{"Content-Type": "application/x-www-form-urlencoded"}, 40)
	if last.status != status {
		w.tillFault(viewDiffers, "%s gets %d, not %d: %.600s", path, last.status, status, tags.ReplaceAll(last.body, []byte(" ")))
	}
	return first, last
}

// confirmPrices sends a form that gives two wares new prices. Sometimes another person has changed the second since the
// form was shown, and it must then get the status outdated and change neither.
func (w *walk) confirmPrices(path string, form url.Values, wares []int, prices []cents, outdated int) {
	status := http.StatusOK // of the list, to which it leads
	if w.chance(20) {
		w.till.articles[wares[1]].price = max(prices[1], w.till.articles[wares[1]].price) + 5*peso
		w.putArticle(wares[1], nil)
		status = outdated
	}
	first, a := w.submit(path, form, status)
	if a.taken() {
		for i, ware := range wares {
			w.till.articles[ware].price = prices[i]
		}
	}
	w.note(pricesRepeated, first.taken())
	w.note(pricesOutdated, !a.taken())
	w.judgeWares()
}

func (w *walk) typePrices() bool {
	wares, prices, form := w.twoWares(), []cents{w.drawPrice(), w.drawPrice()}, url.Values{}
	for i, ware := range wares {
		if prices[i] == w.till.articles[ware].price {
			return false
		}
		form.Add("sku", skus[ware])
		form.Add("shown", w.till.articles[ware].price.String())
		form.Add("price", prices[i].String())
	}
	w.confirmPrices("/articles", form, wares, prices, http.StatusUnprocessableEntity)
	return true
}

var hiddenField = regexp.MustCompile(`type="hidden" name="(id|digest)" value="([^"]*)"`)

// preview opens the preview of a form, and adds to the form what its confirmation needs.
func (w *walk) preview(path string, form url.Values) {
	page := w.box.request(http.MethodGet, path+"?"+form.Encode(), nil, nil)
	w.must(page)
	for _, field := range hiddenField.FindAllSubmatch(page.body, -1) {
		form.Set(string(field[1]), html.UnescapeString(string(field[2])))
	}
}

func (w *walk) repriceByPercent() bool {
	by, step := oneOf(w, -10*perCent, 15*perCent/2, 25*perCent), oneOf[cents](w, 1, 10, 50)
	form := url.Values{"percent": {by.String()}, "step": {step.String()}}
	wares := w.twoWares()
	var prices []cents
	for _, ware := range wares {
		old := w.till.articles[ware].price
		if old < 5*peso { // the rounding could eat the percentage up
			return false
		}
		prices = append(prices, share(old, 100*perCent+by, 100*perCent*rate(step))*step)
		form.Add("pick", skus[ware])
	}
	w.preview("/articles/prices", form)
	w.confirmPrices("/articles/prices", form, wares, prices, http.StatusConflict)
	return true
}

func (w *walk) changeFirstTax() bool {
	ware := oneOf(w, mug, 2, 3, 4)
	a := &w.till.articles[ware]
	a.firstTaxRate, a.taxRate = oneOf(w, 0, 8*perCent, 53*perCent/2, 53*perCent/2), 16*perCent
	w.putArticle(ware, object{"first_tax_rate": a.firstTaxRate})
	w.judgeWares()
	return true
}

// switchStock mostly keeps a stock again, if there is one that is not kept. Mugs are left out, as they are of counts.
func (w *walk) switchStock() bool {
	ware := oneOf(w, 2, 3, 4)
	untracked := slices.IndexFunc(w.till.articles[:], func(a article) bool { return a.untracked })
	if untracked >= 0 && w.chance(70) {
		ware = untracked
	}
	if w.till.articles[ware].untracked {
		w.keepStockAgain(ware)
	} else {
		w.keepNoStock(ware)
	}
	w.judgeWares()
	return true
}

func (w *walk) keepNoStock(ware int) {
	if w.chance(60) {
		w.settle()
	}
	w.till.resting[ware] = nil
	if !w.traces.unseen {
		w.till.resting[ware] = new(w.till.shelves[ware])
	}
	w.till.articles[ware].untracked = true
	w.putArticle(ware, object{"untracked": true})
}

// keepStockAgain counts the shelf, as the manual asks. A count that was begun before is dropped.
func (w *walk) keepStockAgain(ware int) {
	w.till.articles[ware].untracked, w.till.counting[ware] = false, nil
	saved := w.putArticle(ware, object{"untracked": false})
	if !w.settings.ownStock {
		return
	}
	// After an earlier try, tickets that waited may have moved the level.
	if level := w.till.resting[ware]; level != nil && !saved.repeated {
		var shown articleRow
		w.box.decode(saved.body, &shown)
		if shown.Stock != level.String() {
			w.tillFault(viewDiffers, "the level of %s has gone from %v to %s while no stock was kept", skus[ware], *level, shown.Stock)
		}
		w.note(levelRested, *level != w.till.shelves[ware])
	}
	found := max(0, w.till.shelves[ware])
	w.noteStock(ware, object{"kind": "counted", "quantity": found}, found-w.till.shelves[ware])
}
