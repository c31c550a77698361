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

// The scenes of --staff.
const (
	floatAgrees           scene = "staff: a float agrees with what was left"
	floatDiffers          scene = "staff: a float differs from what was left"
	floatMissing          scene = "staff: a shift without a float begins with what was left"
	floatTwice            scene = "staff: a drawer gets a further float"
	closingReleased       scene = "staff: a closing does not say what stays"
	theftBetweenFound     scene = "staff: a float shows a theft between two shifts"
	theftShared           scene = "staff: a theft stands with several people"
	openedTwiceToCount    scene = "staff: a drawer is opened twice for one count"
	correctedWhileOpen    scene = "staff: cash is corrected in an open drawer"
	correctedAfterClosing scene = "staff: cash is corrected after its closing"
	staysCorrected        scene = "staff: what stays is corrected after the next closing"
	chargeCorrected       scene = "staff: a charge is corrected"
	correctedAgain        scene = "staff: a correction is corrected"
	correctionTwice       scene = "staff: a correction is sent twice"
	correctionStale       scene = "staff: a correction names a figure that has changed"
	actApproved           scene = "staff: the owner approves an act"
	approvalMisused       scene = "staff: an approval is tried for another act or cashier"
	approvalExpired       scene = "staff: an approval expires"
	beyondOnlyTogether    scene = "staff: a price and a discount pass the limit only together"
	cashierReceives       scene = "staff: a cashier receives a delivery"
	countInTwoParts       scene = "staff: a count has two parts"
	soldCostCorrected     scene = "staff: a cost is corrected at which goods were sold"
	correctedBeforeCount  scene = "staff: a quantity is corrected that a count has followed"
	stockValued           scene = "staff: the stock's value is judged"
)

var staffScenes = []scene{floatAgrees, floatDiffers, floatMissing, floatTwice, closingReleased, theftBetweenFound, theftShared,
	openedTwiceToCount, correctedWhileOpen, correctedAfterClosing, staysCorrected, chargeCorrected, correctedAgain, correctionTwice,
	correctionStale, actApproved, approvalMisused, approvalExpired, beyondOnlyTogether, cashierReceives, countInTwoParts,
	soldCostCorrected, correctedBeforeCount, stockValued}

func (w *walk) note(s scene, happened bool) {
	if happened {
		w.counts.add(string(s))
	}
}
