//go:build integration

package simulation

import (
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// A new tax rate keeps an article's price, and its cost as the shop types it. The API alone always keeps the cost without tax.

var taxRates = []rate{0, 8 * perCent, 16 * perCent}

const wholeRate = 100 * perCent

// paidFor is a cost with an article's taxes.
func (a article) paidFor(cost micros) micros {
	return share(cost, (wholeRate+a.firstTaxRate)*(wholeRate+a.taxRate), wholeRate*wholeRate)
}

// costOf takes an article's taxes out of what the owner pays.
func (a article) costOf(paid micros) micros {
	return share(paid, wholeRate*wholeRate, (wholeRate+a.firstTaxRate)*(wholeRate+a.taxRate))
}

// rateDoor is a way to give a ware the rate of then. typed is its cost as the shop types it.
type rateDoor struct {
	scene scene
	enter func(w *walk, ware int, then article, typed micros)
}

var rateDoors = []rateDoor{
	{paidKeptByForm, (*walk).rateByForm},
	{paidKeptByList, (*walk).rateByList},
	{paidKeptByExport, (*walk).rateByDownload},
	{paidKeptByPage, (*walk).rateBySelection},
}

func (w *walk) otherRate(r rate) rate {
	return oneOf(w, those(taxRates, func(other rate) bool { return other != r })...)
}

// changeRate gives a ware a new rate by the API, or one through each other door in turn. Mugs are left out, since a web
// order may take their cost at any moment.
func (w *walk) changeRate() bool {
	if w.box.impaired() {
		return false
	}
	if !w.till.costsSaid || w.chance(20) {
		w.sayCostsWay()
	}
	ware := oneOf(w, 2, 3)
	a := &w.till.articles[ware]
	if w.chance(35) {
		a.taxRate = w.otherRate(a.taxRate)
		w.putArticle(ware, nil)
		w.judgeWares()
		w.note(netKeptByAPI, w.till.costsWithTax)
		return true
	}

	var rates []rate
	last := a.taxRate
	for range rateDoors {
		last = w.otherRate(last)
		rates = append(rates, last)
	}
	typed := a.cost
	if w.till.costsWithTax {
		// She pays so much that the cost is round again at the last rate, as the sales that follow need it.
		atLast := *a
		atLast.taxRate = last
		typed = atLast.paidFor(w.otherCost(a.cost))
		w.typeCost(ware, typed)
	}
	for i, n := range w.dice.Perm(len(rateDoors)) {
		door := rateDoors[n]
		then := *a
		then.taxRate = rates[i]
		if w.till.costsWithTax {
			then.cost = then.costOf(typed)
		}
		w.tellTill("%s costs %v as it is typed, and gets the rate %v", skus[ware], typed, then.taxRate)
		door.enter(w, ware, then, typed)
		*a = then
		w.judgeWares()
		w.note(door.scene, w.till.costsWithTax)
	}
	return true
}

func (w *walk) sayCostsWay() {
	w.till.costsSaid = true
	w.till.costsWithTax = w.chance(80)
	w.must(w.box.send(http.MethodPut, "/api/till", object{"costs_with_tax": w.till.costsWithTax}))
	w.tellTill("costs are typed with tax: %v", w.till.costsWithTax)
}

func (w *walk) typeCost(ware int, paid micros) {
	form := w.openArticleForm(ware)
	form.Set("cost", paid.String())
	w.submit("/article", form, http.StatusOK)
	a := &w.till.articles[ware]
	a.cost = a.costOf(paid)
	w.judgeWares()
}

var (
	articleForm    = regexp.MustCompile(`(?s)<form method="post" action="/article".*?</form>`)
	inputField     = regexp.MustCompile(`<input (?:type="(\w+)" )?name="([^"]+)"(?: value="([^"]*)")?([^>]*)>`)
	selectedOption = regexp.MustCompile(`(?s)<select name="([^"]+)">.*?<option value="([^"]*)" selected`)
)

// openArticleForm returns what a browser would send of a ware's form, which has no barcodes.
func (w *walk) openArticleForm(ware int) url.Values {
	page := w.box.request(http.MethodGet, "/article?sku="+skus[ware], nil, nil)
	w.must(page)
	markup := string(articleForm.Find(page.body))
	form := url.Values{"barcodes": {""}}
	for _, input := range inputField.FindAllStringSubmatch(markup, -1) {
		isChoice := input[1] == "radio" || input[1] == "checkbox"
		if !isChoice || strings.Contains(input[4], "checked") {
			form.Add(input[2], html.UnescapeString(input[3]))
		}
	}
	for _, option := range selectedOption.FindAllStringSubmatch(markup, -1) {
		form.Add(option[1], option[2])
	}
	return form
}

func (w *walk) rateByForm(ware int, then article, typed micros) {
	form := w.openArticleForm(ware)
	var shown micros
	err := shown.UnmarshalJSON([]byte(form.Get("cost")))
	if err != nil || shown != typed {
		w.tillFault(viewDiffers, "the form of %s shows the cost %q, not %v", skus[ware], form.Get("cost"), typed)
	}
	form.Set("tax", then.taxRate.String())
	w.submit("/article", form, http.StatusOK)
}

func (w *walk) rateByList(ware int, then article, _ micros) {
	row := listRow{code: skus[ware], cells: fmt.Sprintf("%s,%v", skus[ware], then.taxRate), then: then}
	w.runImport(articleList{heading: "Code,Tax", rows: []listRow{row}})
}

// rateByDownload edits one cell of the ware's row, which also has its cost at the old rate.
func (w *walk) rateByDownload(ware int, then article, _ micros) {
	lines := strings.Split(strings.ReplaceAll(w.box.mustRun("articles", "export"), "\r", ""), "\n")
	column := slices.Index(strings.Split(lines[0], ","), "tax")
	line := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, skus[ware]+",") })
	if column < 0 || line < 0 {
		w.tillFault(viewDiffers, "the download has no rate of %s: %s", skus[ware], lines[0])
	}
	cells := strings.Split(lines[line], ",")
	cells[column] = then.taxRate.String() + "%"
	row := listRow{code: skus[ware], cells: strings.Join(cells, ","), then: then}
	w.runImport(articleList{heading: lines[0], rows: []listRow{row}})
}

// rateBySelection also picks the ware without a cost. Sometimes another person changes that one after the preview, and the
// confirmation must then change neither.
func (w *walk) rateBySelection(ware int, then article, _ micros) {
	const path = "/articles/tax"
	form := url.Values{"pick": {skus[ware], skus[withoutCost]}, "rate": {then.taxRate.String()}}
	other := &w.till.articles[withoutCost]
	w.preview(path, form)
	if w.chance(30) {
		other.taxRate = w.otherRate(other.taxRate)
		w.putArticle(withoutCost, nil)
		w.submit(path, form, http.StatusConflict)
		w.judgeWares()
		w.preview(path, form)
	}
	w.submit(path, form, http.StatusOK)
	other.taxRate = then.taxRate
}
