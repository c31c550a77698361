package orders

import (
	"cmp"
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/receipt"
	"comanda/store"
)

// orderSheet is the story of an order.
type orderSheet struct {
	ID      string
	Number  string // the shop's, or ""
	Story   store.Story
	Verdict receipt.Verdict // none if the story is cut
	Hash    string          // of the receipt; "" if the story lacks something that the hash covers
	Now     int64
	Begun   bool // the order has rows besides its source's sale

	Sale     *mappedSale // the source's sale, or nil
	SamePaid []*mappedSale
	People   *orderForPeople // nil unless it was decided
	Money    *orderMoney     // nil unless it was decided or is held
}

func (c *Pages) order(v *page.Visit) error {
	return c.orderOf(v, v.ID())
}

func (c *Pages) orderOf(v *page.Visit, id string) error {
	s := orderSheet{ID: id}
	err := v.View(func(tx *store.Tx) (err error) {
		s.Now = tx.Now()
		s.Story, err = tx.BriefStory(s.ID)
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
	title := v.Lang.Say(s.Story.Noun()+".heading", "ID", page.Visible(cmp.Or(s.Number, s.ID)))
	if sale := s.Story.AtTill(); sale != nil {
		title = v.Lang.Say("till.kind.sale") + " " + sale.Number.String()
	}
	return v.Show(http.StatusOK, "order", page.Sheet{Live: true, Every: 30, Title: title, Body: &s})
}

// receiptSheet is the proof receipt of an order, to be printed.
type receiptSheet struct {
	Receipt receipt.Receipt
	Verdict receipt.Verdict
	File    string
	Words   string // begins the ids of the messages that name an order or another aggregate
}

func (c *Pages) receipt(v *page.Visit) error { return c.receiptOf(v, v.ID()) }

func (c *Pages) receiptOf(v *page.Visit, id string) error {
	var story store.Story
	err := v.View(func(tx *store.Tx) (err error) {
		story, err = tx.Story(id)
		return err
	})
	if err != nil {
		return err
	}
	s := receiptSheet{receipt.Of(story), receipt.Judge(story), c.DB.Path(), "receipt."}
	if story.Noun() != "order" {
		s.Words = "aggregate.receipt."
	}
	return v.Show(http.StatusOK, "receipt", page.Sheet{Title: v.Lang.Say(s.Words+"heading", "ID", page.Visible(id)), Body: &s})
}
