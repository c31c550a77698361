//go:build integration

package simulation

// scene is something that the counter's steps are there to bring about. A run prints each, also if it never came.
// Some need a shop without a warehouse, so a year may lack them. .ci/seeds has a run that must meet all.
type scene string

const (
	costReceived      scene = "counter: a delivery changes a cost"
	pricesRepeated    scene = "counter: new prices are confirmed twice"
	pricesOutdated    scene = "counter: new prices are refused, since one has changed meanwhile"
	backAtOldCost     scene = "counter: goods come back into stock after their cost has changed"
	twoTaxesSold      scene = "counter: a line with two taxes is sold"
	twoTaxesBack      scene = "counter: a line with two taxes comes back"
	untrackedSold     scene = "counter: an article is sold of which no stock is kept"
	levelRested       scene = "counter: a stock is kept again, and its level has stood still"
	importHalted      scene = "counter: an import is cut between two pieces"
	importStruck      scene = "counter: an import is cut while it writes"
	firstStockTaken   scene = "counter: an import gives a known article its first stock"
	firstStockSold    scene = "counter: an article is sold while its first stock is imported"
	firstStockCounted scene = "counter: an article is counted while its first stock is imported"
	firstStockCut     scene = "counter: an import is cut before it has saved a first stock"
	paidKeptByForm    scene = "counter: a rate in the article's form keeps the cost with tax"
	paidKeptByList    scene = "counter: a rate in a list keeps the cost with tax"
	paidKeptByExport  scene = "counter: a rate in an edited download keeps the cost with tax"
	paidKeptByPage    scene = "counter: a rate for a selection keeps the cost with tax"
	netKeptByAPI      scene = "counter: a rate by the API keeps the cost without tax, although the shop types it with tax"
	webOrderCounted   scene = "counter: a web order keeps its cost and taxes through a change and a return"
	shopsOrderCounted scene = "counter: a web order counts with its line's own price and tax"
	oldDebtEntered    scene = "counter: a new customer has an old debt"
	customerTwice     scene = "counter: a new customer is entered twice"
	saleInFavour      scene = "counter: a sale on account draws on a balance in the customer's favour"
	saleBeyondLimit   scene = "counter: a sale on account is above the limit, and a balance in favour covers the rest"
)

var allScenes = []scene{costReceived, pricesRepeated, pricesOutdated, backAtOldCost, twoTaxesSold, twoTaxesBack, untrackedSold, levelRested,
	importHalted, importStruck, firstStockTaken, firstStockSold, firstStockCounted, firstStockCut,
	paidKeptByForm, paidKeptByList, paidKeptByExport, paidKeptByPage, netKeptByAPI,
	webOrderCounted, shopsOrderCounted, oldDebtEntered, customerTwice, saleInFavour, saleBeyondLimit}

func (w *walk) note(s scene, happened bool) {
	if happened {
		w.counts.add(string(s))
	}
}
