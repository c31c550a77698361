// Package stock knows the shop's articles and their levels. A level is the sum of an article's movements, which are only
// added to.
//
// It writes only its own tables. Of the outbox it uses the operator log, and asks whether a real warehouse keeps the stock.
// It knows no order: package shop tells it of each ticket that has moved goods, in the transaction of the ledger's row.
//
// An article has several names, and find in names.go leads from a line to its article. The tickets of lines that name none
// wait in missed_moves until a person, an import or a later order gives the name (match.go).
//
// A count stays right while sales go on and tickets wait: see count in moves.go, and TestCountWhileTicketsWait.
//
// # Movements
//
// Without a real warehouse, the hook Done adds a movement for each ticket of a known article, and that moves the level. A
// movement also has the sequence number at which the goods left the shelf, which may be long before its ticket was done. A
// count sets the level to what was counted and all that has happened since its mark. A ticket from before the mark is set off
// when it is done (TestCountWhileTicketsWait). The movements of an untracked article have the change 0.
//
// # Fields
//
// till.ArticleFields is the one list of an article's fields, and till.ArticlePatch the one way to change them. The columns of
// a row follow that list, so a new field needs only its migration and its name in fieldColumns.
//
// # Costs
//
// They are stored without tax, on the article and on each line in the journal. The JSON of till.Article and till.Line has none,
// so an answer tells a cost only where one is added for a visitor who may see it (TestCashierSeesNoCost).
//
// Each typed cost holds from its sequence number up to the next (costs.go). A correction replaces it for all orders and
// movements between the two, and overwrites none of them: readers look it up (corrections.go).
//
// # Differences
//
// A loss and a count also write a row of stock_differences with the cost of their moment. Whatever changes the difference
// later adds a row with the same origin, so it lands on the day of the loss or count (differences.go).
//
// # Codes
//
// They are stored under till.IndexKey, which never changes, and compared by till.CodeKey. So shelvesCoded reads the rows of a
// key and sifts them.
//
// # An article's names
//
// Movements and vendors' ids are kept under articles.id, which a new code does not change. Tickets keep the SKU of their order,
// and find in store/stock/names.go leads from it to the article when the ticket is done. A return goes to the article
// that its line was taken from. Ids that orders teach count for their source alone, and an imported id of WooCommerce counts
// only for a line with a like name (TestAnotherShopsIDs). The ticket of a line that names no article waits in missed_moves
// under its own key, so a match books it once (TestMatchBooksWhatWasMissed).
//
// # Corrections and costs
//
//   - A corrected cost changes the profit and the losses of the days that had it. If the article was counted after a wrong
//     quantity, its stock stays, and that count's difference changes.
//   - If you type costs with tax, a new tax rate keeps what you pay: a pack that costs 104.40 still does at 16 %, and its cost
//     without tax becomes 90.00.
//   - The API always takes and keeps the cost without tax. Its PUT replaces the article, so send the price, the rate and the
//     barcodes each time.
package stock

import (
	"comanda/store/db"
	"comanda/store/outbox"
)

// The outbox is embedded under an unexported name, so that callers get only the methods.
type outboxTx = outbox.Tx

// Tx is this layer's side of one transaction.
type Tx struct {
	*outboxTx
	sql *db.Tx
}

// In returns this layer's side of a transaction.
func In(tx *outbox.Tx) *Tx { return &Tx{outboxTx: tx, sql: outbox.SQL(tx)} }
