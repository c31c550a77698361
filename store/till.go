package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"comanda/schema/till"
	"comanda/store/internal/journal"
	"comanda/store/internal/shop"
	"comanda/store/internal/stock"
)

// The types of the packages journal, shop and stock. They are documented there.
type (
	ArticleChange = stock.ArticleChange
	ArticlesPiece = stock.ArticlesPiece
	SoldLine      = shop.SoldLine
	ArticleFilter = stock.ArticleFilter
	TypedPrice    = stock.TypedPrice
	JournalFilter = journal.JournalFilter
	TillOutcome   = journal.Outcome
	TillPrinter   = journal.Printer
	ArticleLabel  = stock.ArticleLabel
	Debtor        = shop.Debtor
	Debt          = shop.Debt
	ArticleID     = stock.ArticleID
	UnmatchedLine = stock.UnmatchedLine
	LineState     = stock.LineState
	LineMatch     = stock.LineMatch
	MatchedLine   = stock.MatchedLine
)

// The types of the stock's value. They are documented in package stock.
type (
	ArticleCost = stock.ArticleCost
	Holding     = stock.Holding
)

// MostPrices is how many prices may change at once.
const MostPrices = stock.MostPrices

// The states of an UnmatchedLine.
const (
	LineOpen    = stock.LineOpen
	LineMatched = stock.LineMatched
	LineNoStock = stock.LineNoStock
)

// TakeBackPayment takes back, once, the payment that was noted for a customer under an id. See [journal.TakeBackPayment].
func (tx *Tx) TakeBackPayment(customerID, id, note, who string) (_ Entry, added bool, err error) {
	return journal.TakeBackPayment(tx.journalTx, customerID, id, note, who)
}

// tillTries is how many busy timeouts an act waits for another process. The largest import of articles takes about one.
const tillTries = 6

// AtTill runs an act of the till, on its articles or on their stock, as Accept does. A *till.Refusal comes before any
// write, so it is returned without undoing the other functions of the commit. A repeat is answered on a full disk too, or
// a cashier would take the act for lost.
func (db *DB) AtTill(ctx context.Context, act func(*Tx) error) error {
	return db.atTill(ctx, db.Accept, act)
}

// SellAtTill is AtTill for a sale, which a server gets as a draft.
func (db *DB) SellAtTill(ctx context.Context, sell func(*Tx) (TillOutcome, error)) (out TillOutcome, err error) {
	accept := func(ctx context.Context, fn func(*Tx) error) error {
		return db.AcceptDraft(ctx, []string{"the next sale"}, fn)
	}
	err = db.atTill(ctx, accept, func(tx *Tx) (err error) { out, err = sell(tx); return err })
	if err != nil || out.Repeat || !db.Drafts() {
		return out, err
	}
	kind, id := out.Kind, out.ID // a draft does not know its sequence numbers
	var found bool
	if err := db.ViewDraft(ctx, func(tx *Tx) (err error) { out.Entry, found, err = tx.TillEntryByID(kind, id); return err }); err != nil {
		return out, fmt.Errorf("%w: the sale is booked, and could not be read back: %w", ErrUnknownOutcome, err)
	}
	if !found {
		return out, fmt.Errorf("%w: the sale was booked, and the database no longer has it", ErrUnknownOutcome)
	}
	return out, nil
}

func (db *DB) atTill(ctx context.Context, accept func(context.Context, func(*Tx) error) error, act func(*Tx) error) error {
	var refused, err error
	for range tillTries {
		err = accept(ctx, func(tx *Tx) error {
			if refused = act(tx); errors.As(refused, new(*till.Refusal)) {
				return nil
			}
			return refused
		})
		if !errors.Is(err, ErrBusy) || errors.Is(err, ErrAway) || errors.Is(err, ErrUnknownOutcome) {
			break
		}
	}
	if errors.Is(err, ErrFull) && !errors.Is(err, ErrUnknownOutcome) && db.ReadsAreDurable() && db.View(ctx, act) == nil { // only a repeat writes nothing
		return nil
	}
	return cmp.Or(err, refused)
}
