package orders

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/bojanz/currency"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/triage"
	"comanda/store/outbox"
	"comanda/store/views"
)

// Owed sums open tickets up as people and money.
type Owed struct {
	Customers   int               // with an open refund
	Sums        []currency.Amount // of those refunds
	Unconfirmed []currency.Amount // the part of Sums that the gateway may have paid
	Warehouse   int               // orders
	Others      int               // orders with other tickets only, or with some that may not be owed any more
	Tickets     int               // of an application, that belong to no order
	Partial     bool              // there are more tickets than were read
}

func SumOwed(tickets []views.OpenTicket) (o Owed) {
	customers, warehouse, named := map[string]bool{}, map[string]bool{}, map[string]bool{}
	orders := map[string]bool{}
	for _, t := range tickets {
		o.Partial = o.Partial || t.Partial
		if !t.OfOrder() {
			o.Tickets++
			continue
		}
		orders[t.OrderID] = true
		if t.Happened || t.TakenBack || t.Stopped() || (t.InDoubt && t.Outside) {
			continue
		}
		if number, code, ok := refundMoney(t.EffectType, t.Payload); ok {
			customers[cmp.Or(t.Customer, t.OrderID)], named[t.OrderID] = true, true
			o.Sums = triage.AddTo(o.Sums, number, code)
			if t.InDoubt {
				o.Unconfirmed = triage.AddTo(o.Unconfirmed, number, code)
			}
		} else if page.PartyOf(t.EffectType) == "warehouse" {
			warehouse[t.OrderID], named[t.OrderID] = true, true
		}
	}
	o.Customers, o.Warehouse, o.Others = len(customers), len(warehouse), len(orders)-len(named)
	return o
}

// refundMoney reads the amount of a whole or part refund.
func refundMoney(effectType, payload string) (number, code string, ok bool) {
	if !outbox.IsRefund(effectType) {
		return "", "", false
	}
	money, ok := acts.PayloadMoney(payload)
	return money.Number(), money.CurrencyCode(), ok
}

// OwedClauses says "5 customers have not got back MXN 20,941.00" and "10 orders wait for the warehouse". prefix begins the
// ids of the messages.
func OwedClauses(l *page.Language, prefix string, o Owed) (all []string) {
	if o.Customers > 0 {
		all = append(all, l.Say(prefix+"gateway", "N", o.Customers, "Sums", l.SumsText(o.Sums)))
		if len(o.Unconfirmed) > 0 {
			all[0] += " " + l.Say("say.unconfirmed", "Sums", l.SumsText(o.Unconfirmed))
		}
	}
	if o.Warehouse > 0 {
		all = append(all, l.Say(prefix+"warehouse", "N", o.Warehouse))
	}
	if o.Others > 0 {
		all = append(all, l.Say(prefix+"other", "N", o.Others))
	}
	if o.Tickets > 0 {
		all = append(all, l.Say(prefix+"tickets", "N", o.Tickets))
	}
	for i := 0; o.Partial && i < len(all); i++ {
		all[i] = l.Say("say.at_least", "Text", all[i])
	}
	return all
}

// OrderLine is an order in a list of items: its customer and an amount.
type OrderLine struct {
	OrderID  string
	Number   string // the shop's, or ""
	Customer string
	Amount   string // formatted, or ""
	Link     string
	Ticket   int64  // its number, shown where no customer heads the line; 0 if the line is of no ticket
	Run      string // the title of the run that the ticket is a step of, or ""
}

// TicketLine shows a refund with its own amount, and any other ticket with its article.
func TicketLine(v *page.Visit, tx *outbox.Tx, orderID, effectType, payload string) (OrderLine, error) {
	o, _, err := page.ReadNamed(tx, orderID)
	line := OrderLine{OrderID: orderID, Number: o.Number, Customer: v.Lang.Buyer(o.Customer), Link: page.OrderPath(orderID)}
	var article struct {
		SKU      string      `json:"sku"`
		Quantity json.Number `json:"quantity"`
	}
	if number, code, ok := refundMoney(effectType, payload); ok {
		line.Amount = v.Lang.Amount(number, code)
	} else if json.Unmarshal([]byte(payload), &article) == nil && article.SKU != "" {
		line.Amount = v.Lang.Decimal(article.Quantity.String()) + " × " + o.Articles.Of(article.SKU)
	}
	return line, err
}

// LineOfTicket is a TicketLine that knows its ticket. It leads there if the aggregate is shortened, since no page has that id.
func LineOfTicket(v *page.Visit, tx *outbox.Tx, id int64, orderID, effectType, payload string) (OrderLine, error) {
	line, err := TicketLine(v, tx, orderID, effectType, payload)
	line.Ticket = id
	if outbox.IsShortened(orderID) {
		line.Link = fmt.Sprint("/tickets/", id)
	}
	return line, err
}
