package journal

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/shop"
)

// BookReturn books goods that come back at a till, with their money and their stock. All that may refuse the return comes
// before its number, so a refusal uses none up.
func (tx *Tx) BookReturn(b till.Back, preview bool) (Outcome, error) {
	r := request{till.Return, b.Request, b.Digest()}
	p, err := tx.planUnlessRepeat(r, func() (plan, error) { return tx.planReturn(b) })
	if err != nil {
		return p.Outcome, err
	}
	if p.Repeat || preview {
		return p.Outcome, nil
	}
	if err := tx.number(&p.Entry, r.digest); err != nil {
		return p.Outcome, err
	}
	if err := tx.writeReturn(p.back, p.Entry); err != nil {
		return p.Outcome, err
	}
	err = tx.enter(&p.Entry)
	return p.Outcome, err
}

// givenBack is what a return at the till writes into its order's book. One of its fields is set.
type givenBack struct {
	ofSale *book.Return      // a return of a sale of the till
	paying *shop.MoneyAction // the payment of a return that another order has already
	part   *shop.NewPart     // a new return of another order
}

// writeReturn puts a return into its order's book, where its id is its number.
func (tx *Tx) writeReturn(back givenBack, e till.Entry) (err error) {
	switch {
	case back.ofSale != nil:
		err = shop.BookTillReturn(tx.shop, *back.ofSale, e)
	case back.paying != nil:
		back.paying.ID = e.Number.String()
		_, err = tx.shop.DoMoney(*back.paying)
	default:
		back.part.ID = e.Number.String()
		_, err = tx.shop.GiveBack(*back.part)
	}
	return err
}

// planReturn checks and reckons a return, be it of a sale of the till or of another order.
func (tx *Tx) planReturn(b till.Back) (p plan, err error) {
	sale, atTill, err := tx.TillEntry(b.Sale)
	if err != nil {
		return p, err
	}
	s, err := tx.TillShop()
	if err != nil {
		return p, err
	}
	if atTill && sale.Kind == till.Sale {
		p, err = tx.planSalesReturn(b, sale, s)
	} else {
		p, err = tx.planOrdersReturn(b, s)
	}
	if err == nil {
		err = shop.RefuseIfMoneyIsLost(tx.shop, p.OrderID)
	}
	return p, atTheTill(err)
}

// planSalesReturn gives back a part of a sale of the till, or all of it.
func (tx *Tx) planSalesReturn(b till.Back, sale till.Entry, s till.Shop) (p plan, err error) {
	earlier, err := tx.TillReturns(sale.OrderID)
	if err != nil {
		return p, err
	}
	its, err := shop.ReadBook(tx.shop, sale.OrderID)
	if err != nil {
		return p, err
	}
	var debt till.Debt
	if sale.CustomerID != shop.Forgotten { // such an account was settled first, and its payments are erased
		debt.Open = its.Owes
		if debt.Paid, err = tx.paidOnDebt(sale); err != nil {
			return p, err
		}
	}
	if p.Entry, err = b.Reckon(sale, earlier, debt, s); err != nil {
		return p, err
	}
	r, err := shop.PlanTillReturn(tx.shop, its, p.Entry, b.Restock)
	if err != nil {
		return p, err
	}
	p.back.ofSale = &r
	return p, nil
}

// planOrdersReturn pays cash for an order that was not sold at the till. Its book has that as paid another way, so no refund
// leaves for it.
func (tx *Tx) planOrdersReturn(b till.Back, s till.Shop) (p plan, err error) {
	o, found, err := tx.typedOrder(b.Sale)
	if err != nil {
		return p, err
	}
	if !found {
		return p, till.Refuse(till.NoSale, b.Sale, "", "no sale has the number %.100q: search for it by an article, its customer or its total", b.Sale)
	}
	if p.Entry, err = b.Begin(o.OrderID, till.Currency(o.Currency)); err != nil {
		return p, err
	}
	if err := cmp.Or(b.Way, till.Cash).Check(till.Cash); err != nil {
		return p, err
	}
	p.CustomerID = o.CustomerID
	var earlier []till.Entry
	err = tx.sql.Together(
		func() (err error) { earlier, err = tx.TillReturns(o.OrderID); return err },
		func() error { return tx.nameCustomer(&p.Entry) })
	if err != nil {
		return p, err
	}
	if b.Pays != "" {
		err = tx.planPaying(&p, b)
	} else {
		err = tx.planPart(&p, b, o)
	}
	if err != nil {
		return p, err
	}
	inCash := p.Total.Sub(p.By(till.Account))
	p.PayOutCash(inCash, till.Entry{}, earlier, s)
	p.OtherWay = inCash // no cash of this order has come into a drawer
	return p, nil
}

// typedOrder finds an order by what a cashier has typed. A text that can be no order's id is not sent to the database.
func (tx *Tx) typedOrder(id string) (shop.Order, bool, error) {
	if !shop.IsPlain(id, 1, 100) {
		return shop.Order{}, false, nil
	}
	return tx.shop.Order(id)
}

// plannedID stands for the number of a return until it has one.
const plannedID = "the next return at the till"

// planPaying pays a return of the order that waits, was rejected or has failed.
func (tx *Tx) planPaying(p *plan, b till.Back) error {
	if len(b.Lines) > 0 || b.All {
		return till.Refuse(till.BadRequest, "", "", "a return that exists has its lines already: name none")
	}
	act := shop.MoneyAction{OrderID: p.OrderID, ID: plannedID, Do: book.ActPaid, Return: b.Pays, Way: book.ByCash, Who: whoAt(p.Entry), Reason: p.Note}
	if b.Total != "" {
		amount, err := b.Total.Money(p.Currency)
		if err != nil {
			return err
		}
		act.Amount = amount.String()
	}
	r, err := tx.shop.PlanMoney(act)
	if err != nil {
		return err
	}
	p.Total = r.Amount
	if !r.Overpays.IsZero() {
		left := r.Amount.Less(r.Overpays)
		return till.Refuse(till.TooMuch, "", left.String(), "only %s %s of this order can still go back: the rest has gone back already", left, p.Currency)
	}
	if err := asksOwner(r.Statement); err != nil {
		return err
	}
	owed, _ := r.Statement.Return(b.Pays) // by key or by id; PlanMoney has refused an unknown name
	// The rest of a return has no ticket, so the gate's objections to it are not among the open questions.
	objection := r.Statement.Gate(owed.Key)
	if objection != nil && stopsCash(*objection) {
		return till.Refuse(till.NotAtTill, "", "", "the owner must settle this refund on the order's page: %s", objection.Text)
	}
	p.back.paying = &act
	return nil
}

// stopsCash holds the rule that what keeps a refund from being sent also keeps it from being paid in cash. AskUncovered is the
// exception: the gate weighs the whole return, and cash may pay a part.
func stopsCash(objection book.Question) bool {
	needsAnswer := objection.Topic != "" && objection.Topic != book.AskUncovered
	return needsAnswer || objection.Waits
}

// planPart makes a new return of the order.
func (tx *Tx) planPart(p *plan, b till.Back, o shop.Order) error {
	namesNothing := len(b.Lines) == 0 && b.Total == ""
	if b.All || namesNothing {
		return errNoArticles()
	}
	part, err := askedPart(p, b)
	if err != nil {
		return err
	}
	its, err := tx.shop.Statement(o.OrderID)
	if err != nil {
		return err
	}
	if len(part.Lines) == 0 {
		if err := mayGoWithoutGoods(its, p.Total); err != nil {
			return err
		}
	}
	r, err := tx.shop.PlanPart(part)
	if b.Total == "" && refusesAmount(err) {
		return till.Refuse(till.BadLines, "", strconv.Itoa(till.MostLines), "this order's prices don't say what goes back for these articles: give the total")
	}
	if err != nil {
		return err
	}
	if r.Proposal != nil {
		p.Total = r.Proposal.Amount()
	}
	if err := asksOwner(its); err != nil {
		return err
	}
	offDebt, _ := money.Parse(r.Part.ToAccount) // an empty text gives 0
	if !offDebt.IsZero() {
		p.Payments = append(p.Payments, till.Paid{Way: till.Account, Amount: offDebt})
	}
	p.back.part = &part
	return tx.noteGoods(p, part.Lines)
}

func errNoArticles() error {
	return till.Refuse(till.BadLines, "", strconv.Itoa(till.MostLines), "this order was not sold at the till: name the articles that come back by their sku")
}

// askedPart reads a return's articles, and its total if it has one.
func askedPart(p *plan, b till.Back) (part shop.NewPart, err error) {
	part = shop.NewPart{OrderID: p.OrderID, ID: plannedID, Restock: b.Restock, Way: book.ByCash, Who: whoAt(p.Entry), Reason: p.Note}
	if b.Total != "" {
		p.Total, err = b.Total.Money(p.Currency)
		if err != nil {
			return part, err
		}
		part.Amount = p.Total.String()
	}
	for _, l := range b.Lines {
		quantity, err := l.Some()
		if err != nil {
			return part, err
		}
		part.Lines = append(part.Lines, shop.PartLine{SKU: l.SKU, Quantity: json.Number(quantity.String())})
	}
	return part, nil
}

// mayGoWithoutGoods holds the rule that a cashier pays out money alone only if the shop has lowered the order by that much.
// The articles are off the order then, and to name them would put them back twice.
func mayGoWithoutGoods(its book.Statement, amount money.Amount) error {
	difference := its.OpenDifference()
	if difference.IsZero() {
		return errNoArticles()
	}
	if amount.Above(difference) {
		return till.Refuse(till.TooMuch, "", difference.String(), "only %s %s were paid beyond this order's new total: name the articles for which more goes back", difference, its.Currency)
	}
	return nil
}

// noteGoods begins a return's note with its articles. The entry has no lines, since a web order may lack their prices and tax.
func (tx *Tx) noteGoods(p *plan, lines []shop.PartLine) error {
	if len(lines) == 0 {
		return nil
	}
	goods := make([]string, len(lines))
	for i, l := range lines {
		name, err := shop.NameInCatalogue(tx.shop, p.OrderID, l.SKU) // the order's own name may be personal, and a note is never erased
		if err != nil {
			return err
		}
		goods[i] = string(l.Quantity) + " × " + cmp.Or(name, l.SKU)
	}
	p.Note = strings.TrimSuffix(strings.Join(goods, ", ")+". "+p.Note, ". ")
	return nil
}

// refusesAmount reports whether the book has refused a part for its amount.
func refusesAmount(err error) bool {
	refused, is := errors.AsType[*shop.PartRefusal](err)
	return is && refused.Code == "amount"
}

// harmlessTopics are the questions that leave no doubt about how much money has gone back.
var harmlessTopics = []book.Topic{book.AskRest, book.AskFailed, book.AskStopped, book.AskOnHold, book.AskCheaper, book.AskDearer, book.AskRecord, book.AskUnrecord,
	shop.AskUnchecked, shop.AskUnfinished}

// asksOwner refuses cash for an order whose money may have gone back elsewhere, or is held. A cashier can't look into that.
func asksOwner(s book.Statement) error {
	for _, q := range s.Questions {
		if !slices.Contains(harmlessTopics, q.Topic) || q.Maybe {
			return till.Refuse(till.NotAtTill, "", "", "the owner must look at this order first: %s", q.Text)
		}
	}
	if !s.InDoubt.IsZero() {
		return till.Refuse(till.NotAtTill, "", "", "the owner must look at this order first: %s %s of it may have gone back already", s.InDoubt, s.Currency)
	}
	return nil
}

// whoAt is the name of an entry's cashier in the operator log and on accounts.
func whoAt(e till.Entry) string { return strings.TrimSpace(e.Who + " at till " + e.Till) }

// tillCodes are the till's codes for the book's refusals of a part.
var tillCodes = map[string]till.Code{
	"too_many":     till.TooMany,
	"too_much":     till.TooMuch,
	"article":      till.NotInSale,
	"no_warehouse": till.NoRestocking,
	"amount":       till.BadAmount,
	"no_price":     till.BadAmount,
}

// atTheTill words a refusal of the book for a cashier.
func atTheTill(err error) error {
	refused, is := errors.AsType[*shop.PartRefusal](err)
	if !is {
		return err
	}
	code := cmp.Or(tillCodes[refused.Code], till.NotAtTill)
	return till.Refuse(code, refused.SKU, refused.Left, "%s", refused.Why)
}
