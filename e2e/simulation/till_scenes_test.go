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
	webOrderCounted   scene = "counter: a web order keeps its cost and taxes through a change and a return"
	shopsOrderCounted scene = "counter: a web order counts with its line's own price and tax"
	oldDebtEntered    scene = "counter: a new customer has an old debt"
	customerTwice     scene = "counter: a new customer is entered twice"
	saleInFavour      scene = "counter: a sale on account draws on a balance in the customer's favour"
	saleBeyondLimit   scene = "counter: a sale on account is above the limit, and a balance in favour covers the rest"
)

var allScenes = []scene{costReceived, pricesRepeated, pricesOutdated, backAtOldCost, twoTaxesSold, twoTaxesBack, untrackedSold, levelRested,
	importHalted, importStruck, webOrderCounted, shopsOrderCounted, oldDebtEntered, customerTwice, saleInFavour, saleBeyondLimit}

func (w *walk) note(s scene, happened bool) {
	if happened {
		w.counts.add(string(s))
	}
}
