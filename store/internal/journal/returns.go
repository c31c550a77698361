package journal

import (
	"cmp"
	"encoding/json"
	"errors"
	"strconv"
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/internal/shop"
)

// BookReturn books goods that come back at a till, with their money and their stock.
func (tx *Tx) BookReturn(b till.Back, preview bool) (Outcome, error) {
	return tx.act(request{till.Return, b.Request, b.Digest(), preview}, func() (p plan, err error) {
		sale, atTill, err := tx.TillEntry(b.Sale)
		s, unread := tx.TillShop()
		if err = cmp.Or(err, unread); err != nil {
			return p, err
		}
		if atTill && sale.Kind == till.Sale {
			p, err = tx.planReturn(b, sale, s)
		} else {
			p, err = tx.planOrdersReturn(b, s)
		}
		return p, atTheTill(err)
	})
}

func (tx *Tx) planReturn(b till.Back, sale till.Entry, s till.Shop) (p plan, err error) {
	earlier, err := tx.TillReturns(sale.OrderID)
	if err != nil {
		return p, err
	}
	its, err := shop.ReadBook(tx.shopTx, sale.OrderID)
	if err != nil {
		return p, err
	}
	if sale.CustomerID == shop.Forgotten { // the account was settled first, and its payments are erased
		its.Owes = money.Amount{}
	}
	if p.Entry, err = b.Reckon(sale, earlier, its.Owes, s); err != nil {
		return p, err
	}
	write, err := shop.PlanTillReturn(tx.shopTx, its, p.Entry, b.Restock)
	p.write = func(e *till.Entry) error { return write(*e) }
	return p, err
}

// planOrdersReturn pays cash for an order that was not sold at the till. Its book has that as paid another way, so no refund
// leaves for it.
func (tx *Tx) planOrdersReturn(b till.Back, s till.Shop) (p plan, err error) {
	var o shop.Order
	var found bool
	if shop.IsPlain(b.Sale, 1, 100) {
		o, found, err = tx.Order(b.Sale)
	}
	if err != nil || !found {
		return p, cmp.Or[error](err, till.Refuse(till.NoSale, b.Sale, "", "no sale has the number %.100q: search for it by an article, its customer or its total", b.Sale))
	}
	if p.Entry, err = b.Begin(o.OrderID, till.Currency(o.Currency)); err != nil {
		return p, err
	}
	if err := cmp.Or(b.Way, till.Cash).Check(till.Cash); err != nil {
		return p, err
	}
	p.CustomerID = o.CustomerID
	earlier, err := tx.TillReturns(o.OrderID)
	if err != nil {
		return p, err
	}
	if b.Pays != "" {
		err = tx.planPaying(&p, b)
	} else {
		err = tx.planPart(&p, b, o)
	}
	p.PayOutCash(p.Total.Sub(p.By(till.Account)), till.Entry{}, earlier, s)
	return p, err
}

// plannedID stands for the number of a return until it has one.
const plannedID = "the next return at the till"

// planPaying pays a return of the order that waits, was rejected or has failed.
func (tx *Tx) planPaying(p *plan, b till.Back) (err error) {
	act := shop.MoneyAct{OrderID: p.OrderID, ID: plannedID, Do: book.ActPaid, Return: b.Pays, Way: book.ByCash, Who: whoAt(p.Entry), Reason: p.Note}
	if len(b.Lines) > 0 || b.All {
		return till.Refuse(till.BadRequest, "", "", "a return that exists has its lines already: name none")
	}
	if b.Total != "" {
		amount, err := b.Total.Money(p.Currency)
		act.Amount = amount.String()
		if err != nil {
			return err
		}
	}
	r, err := tx.PlanMoney(act)
	p.Total = r.Amount
	if err == nil && !r.Overpays.IsZero() {
		left := r.Amount.Less(r.Overpays)
		err = till.Refuse(till.TooMuch, "", left.String(), "only %s %s of this order can still go back: the rest has gone back already", left, p.Currency)
	}
	if err == nil {
		err = asksOwner(r.Statement)
	}
	p.write = func(e *till.Entry) error {
		act.ID = e.Number.String()
		_, err := tx.DoMoney(act)
		return err
	}
	return err
}

// planPart makes a new return of the order.
func (tx *Tx) planPart(p *plan, b till.Back, o shop.Order) (err error) {
	if b.All || len(b.Lines) == 0 {
		return till.Refuse(till.BadLines, "", strconv.Itoa(till.MostLines), "this order was not sold at the till: name the articles that come back by their sku")
	}
	part := shop.NewPart{OrderID: o.OrderID, ID: plannedID, Restock: b.Restock, Way: book.ByCash, Who: whoAt(p.Entry), Reason: p.Note}
	if b.Total != "" {
		if p.Total, err = b.Total.Money(p.Currency); err != nil {
			return err
		}
		part.Amount = p.Total.String()
	}
	var goods []string
	for _, l := range b.Lines {
		quantity, err := l.Some()
		if err != nil {
			return err
		}
		part.Lines = append(part.Lines, shop.PartLine{SKU: l.SKU, Quantity: json.Number(quantity.String())})
		goods = append(goods, quantity.String()+" × "+l.SKU)
	}
	p.Note = strings.TrimSuffix(strings.Join(goods, ", ")+". "+p.Note, ". ") // the entry has no lines, since a web order may lack their prices and tax
	r, err := tx.PlanPart(part)
	if refused := new(shop.PartRefusal); b.Total == "" && errors.As(err, &refused) && refused.Code == "amount" {
		return till.Refuse(till.BadLines, "", strconv.Itoa(till.MostLines), "this order's prices don't say what goes back for these articles: give the total")
	} else if err != nil {
		return err
	}
	if r.Proposal != nil {
		p.Total = r.Proposal.Amount()
	}
	its, err := tx.Statement(o.OrderID)
	if err == nil {
		err = asksOwner(its)
	}
	if err != nil {
		return err
	}
	if offDebt, err := money.Parse(r.Part.ToAccount); err == nil && !offDebt.IsZero() {
		p.Payments = append(p.Payments, till.Paid{Way: till.Account, Amount: offDebt})
	}
	p.write = func(e *till.Entry) error {
		part.ID = e.Number.String()
		_, err := tx.GiveBack(part)
		return err
	}
	return nil
}

// asksOwner refuses cash for an order whose money may have gone back elsewhere, or is held. A cashier can't look into that.
func asksOwner(s book.Statement) error {
	for _, q := range s.Questions {
		harmless := q.Topic == book.AskRest || q.Topic == book.AskFailed || q.Topic == book.AskStopped
		if !harmless || q.Maybe {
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

// atTheTill words a refusal of the book for a cashier.
func atTheTill(err error) error {
	var refused *shop.PartRefusal
	if !errors.As(err, &refused) {
		return err
	}
	code := map[string]till.Code{"too_many": till.TooMany, "too_much": till.TooMuch, "article": till.NotInSale, "no_warehouse": till.NoRestocking, "amount": till.BadAmount, "no_price": till.BadAmount}[refused.Code]
	return till.Refuse(cmp.Or(code, till.NotAtTill), refused.SKU, refused.Left, "%s", refused.Why)
}
