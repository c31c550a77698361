package page

import (
	"slices"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/shop/uses"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

// ArticlePrice is "MXN 12.50", with "/kg" where that applies.
func (l *Language) ArticlePrice(a till.Article) string {
	if a.Price == nil {
		return l.Say("articles.open_price")
	}
	return l.Amount(a.Price.String(), string(a.Currency)) + map[till.Unit]string{till.Kilo: "/kg"}[a.Unit]
}

// Shelf writes a quantity with the region's decimal mark.
func (l *Language) Shelf(n money.Amount, unit till.Unit) string {
	return strings.Replace(l.Decimal(n.String()), "-", "−", 1) + map[till.Unit]string{till.Kilo: "\u00a0kg"}[unit]
}

// Owes says a balance in words, since its sign would be misread.
func (l *Language) Owes(balance, code string) string {
	word := []string{"customer.favour", "customer.even", "customer.owes"}[shop.SignOf(balance)+1]
	return l.Say(word, "Sum", l.Amount(strings.TrimPrefix(balance, "-"), code))
}

// CreditLeft says how much of a limit the next sale or order may take. The two can differ: where the shop's rule is a limit
// for each order, the till still holds the limit against the whole debt.
func (l *Language) CreditLeft(line shop.CreditLine, c shop.Customer, u uses.Set) string {
	forOrders := l.limitLeft(line, c.Account)
	tillDiffers := HasTill(u) && !c.Account && c.Mode != shop.ModeOrder
	if !tillDiffers {
		return forOrders
	}
	left, err := c.CreditAtTill(line.Limit, line.Balance)
	if err != nil { // the line has no limit that can be read
		return forOrders
	}
	line.Available = left.String()
	atTill := l.limitLeft(line, true)
	if !u.WebShop {
		return atTill
	}
	return l.Say("customer.till_and_web", "AtTill", atTill, "Limit", l.Amount(line.Limit, line.Currency))
}

// HasTill reports whether the box sells at a till, or is being set up to.
func HasTill(u uses.Set) bool { return u.Counter || u.Sells }

// limitLeft words a line's limit, as one that the debt uses up or as one for each order.
func (l *Language) limitLeft(line shop.CreditLine, account bool) string {
	word := "customer.available"
	switch {
	case line.Limit == "":
		word = "customer.no_limit"
	case !account:
		word = "customer.each_order"
	case shop.SignOf(line.Available) < 0:
		word = "customer.above"
	}
	return l.Say(word, "Limit", l.Amount(line.Limit, line.Currency), "Sum", l.Amount(strings.TrimPrefix(line.Available, "-"), line.Currency))
}

// Source names the source of an order.
func (l *Language) Source(name string) string {
	switch name {
	case "":
		return l.Say("orders.direct")
	case book.Till:
		return l.Say("orders.till")
	}
	return Visible(name)
}

// Buyer is a customer's label, with a word for the sales that name none.
func (l *Language) Buyer(label string) string {
	if label == till.WalkIn {
		return l.Say("orders.walk_in")
	}
	return Visible(label)
}

// PaperName is the number of the sale with an order's id. Any other reference stays as it is.
func PaperName(reference string) string {
	if n, is := till.NumberOf(reference); is {
		return n.String()
	}
	return reference
}

// IsSale reports whether an order's id is that of a sale at the till.
func IsSale(orderID string) bool {
	_, is := till.NumberOf(orderID)
	return is
}

// Papers are those on which a receipt can be printed.
var Papers = []string{shop.PaperPage, shop.PaperRoll, shop.PaperNarrowRoll}

func IsPaper(paper string) bool { return slices.Contains(Papers, paper) }

func IsWorkflow(t acts.Target) bool { return t.Address == outbox.InWorkflow }

// PartyAt is party for a caller that has the target, which may be a workflow.
func (l *Language) PartyAt(t acts.Target) string {
	if IsWorkflow(t) {
		return l.Say("party.workflow", "Name", Visible(t.Name))
	}
	return l.Party(t.Name)
}

// UsualCurrency is that of the articles, or else the one that the owner chose; "" if there is neither.
func UsualCurrency(tx *outbox.Tx) (string, error) {
	ofArticles, err := stock.In(tx).ArticlesCurrency()
	if err != nil || ofArticles != "" {
		return string(ofArticles), err
	}
	chosen, err := shop.In(tx).SetUp()
	return chosen.Currency, err
}
