package articles

import (
	"cmp"
	"errors"
	"net/url"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
)

// deliveryForm is what the page for a delivery asks beside the quantity. Its fields begin empty, and an empty one leaves
// the article's, so an old page undoes no later change.
type deliveryForm struct {
	Cost     costField
	Price    till.Typed
	LossSeen string // the figures of which the person has been told that they make a loss
}

func readDeliveryForm(f url.Values) deliveryForm {
	return deliveryForm{Cost: readCostField(f), Price: till.Typed(strings.TrimSpace(f.Get("price"))), LossSeen: f.Get("loss")}
}

func (d deliveryForm) isEmpty() bool { return d.Cost.Typed == "" && d.Price == "" }

// show fills in what the form tells of the shop and the article.
func (d *deliveryForm) show(tx *outbox.Tx, a till.Article) error {
	shop, err := journal.In(tx).TillShop()
	if err != nil {
		return err
	}
	const keepTyped = true
	d.Cost.show(shop, &a, keepTyped)
	d.Cost.Way = cmp.Or(d.Cost.Way, d.Cost.Shops)
	return nil
}

// objection is what the page asks a person to put right or to confirm. Nothing is booked.
type objection struct {
	sentence string
	loss     string // see deliveryForm.LossSeen
}

// addTo gives an act the cost without tax, and the price. A cost above the price is often that of a whole box, and sales
// would keep it for good. So the person is asked first.
func (d deliveryForm) addTo(act *till.StockAction, l *page.Language, a till.Article) (objection, error) {
	if d.isEmpty() {
		return objection{}, nil
	}
	cost, err := d.Cost.net(a)
	if errors.Is(err, errCostsUnsaid) {
		return objection{sentence: l.Say("article.costs_unsaid")}, nil
	}
	if _, code := articleRefusal(l, err); code == till.BadAmount {
		return objection{sentence: l.Say("receive.bad_cost", "Cost", string(d.Cost.Typed))}, nil
	}
	if err != nil {
		return objection{}, err
	}
	price, err := a.NewPrice(d.Price)
	if err != nil {
		return objection{}, err
	}
	act.Price = d.Price
	if d.Cost.Typed != "" {
		act.Cost = till.Typed(cost.String())
	}

	a.Cost, a.Price = cost, cmp.Or(price, a.Price)
	if !a.SellsAtLoss() {
		return objection{}, nil
	}
	loss := a.Cost.String() + " " + a.Price.String()
	if d.LossSeen == loss {
		return objection{}, nil
	}
	withTax := l.Amount(a.WithTax(*a.Cost).String(), string(a.Currency))
	return objection{sentence: l.Say("receive.at_loss", "Cost", plainSpaces(withTax), "Price", plainSpaces(l.ArticlePrice(a))), loss: loss}, nil
}

// result says what the article costs and earns after a delivery that has changed one of them.
func (d deliveryForm) result(l *page.Language, a till.Article) (notes []string) {
	if d.isEmpty() {
		return nil
	}
	var sentences []string
	if d.Cost.Typed != "" && a.Cost != nil {
		sentences = append(sentences, l.Say("receive.cost_now", "Cost", typedCost(l, till.Shop{CostsWithTax: d.Cost.Way == costsWithTax}, a)))
	}
	if a.Price != nil {
		sentences = append(sentences, l.Say("receive.price_now", "Price", l.ArticlePrice(a)))
	}
	if margin := a.Margin(); margin != nil {
		sentences = append(sentences, l.Say("receive.margin_now", "Margin", l.Shelf(*margin, "")))
	}
	return []string{strings.Join(sentences, " ")}
}
