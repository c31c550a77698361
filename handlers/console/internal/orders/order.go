package orders

import (
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/receipt"
	"comanda/store/outbox"
	"comanda/store/views"
)

// orderSheet is the story of an order.
type orderSheet struct {
	ID      string
	Number  string // the shop's, or ""
	Story   views.Story
	Verdict receipt.Verdict // none if the story is cut
	Hash    string          // of the receipt; "" if the story lacks something that the hash covers
	Begun   bool            // the order has rows besides its source's sale

	Sale     *mappedSale // the source's sale, or nil
	SamePaid []*mappedSale
	People   *orderForPeople // nil unless it was decided
	Money    *orderMoney     // nil unless it was decided or is held
	Lost     []string        // see readLostMoney
}

func (c *Pages) order(v *page.Visit) error {
	return c.orderOf(v, v.ID())
}

func (c *Pages) orderOf(v *page.Visit, id string) error {
	s := orderSheet{ID: id}
	err := v.View(func(tx *outbox.Tx) (err error) {
		s.Story, err = views.In(tx).BriefStory(s.ID)
		if err != nil {
			return err
		}
		s.Lost, err = readLostMoney(v, tx, s.ID)
		if err != nil {
			return err
		}
		if s.Story.Order != nil && s.Story.Money != nil {
			s.People, err = readForPeople(v, tx, s.Story)
			if err != nil {
				return err
			}
		}
		if s.Story.Money != nil {
			s.Money, err = readMoney(v, tx, s.Story, s.People)
			if err != nil {
				return err
			}
		}
		if s.Story.Sale == nil {
			return nil
		}
		s.Sale, s.Number = NewMappedSale(*s.Story.Sale), s.Story.Sale.Number
		s.SamePaid, err = samePaid(tx, *s.Story.Sale)
		return err
	})
	if err != nil {
		return err
	}
	s.Begun = s.Story.Order != nil || len(s.Story.Events)+len(s.Story.Tickets)+len(s.Story.Ledger)+len(s.Story.Effects) > 0
	if !s.Story.IsCut() {
		s.Verdict = receipt.Judge(s.Story)
	}
	if s.Story.IsWhole() {
		s.Hash = receipt.Of(s.Story).SHA256
	}
	view := newOrderView(v, &s)
	return v.Show(http.StatusOK, "order", page.Sheet{Live: true, Every: 30, Title: orderTitle(v.Lang, &s), Body: view})
}

func (c *Pages) receipt(v *page.Visit) error { return c.receiptOf(v, v.ID()) }

func (c *Pages) receiptOf(v *page.Visit, id string) error {
	var story views.Story
	err := v.View(func(tx *outbox.Tx) (err error) {
		story, err = views.In(tx).Story(id)
		return err
	})
	if err != nil {
		return err
	}
	title := v.Lang.Say(nounWordsOf(story).receiptHeading, "ID", page.Visible(id))
	return v.Show(http.StatusOK, "receipt", page.Sheet{Title: title, Body: newReceiptView(v.Lang, story, c.DB.Path())})
}
