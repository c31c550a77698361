package console

import (
	"cmp"
	"net/http"
	"net/url"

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

func (c *Console) order(v *visit) error {
	return c.orderOf(v, v.id())
}

func (c *Console) orderOf(v *visit, id string) error {
	s := orderSheet{ID: id}
	err := v.view(func(tx *store.Tx) (err error) {
		s.Now = tx.Now()
		s.Story, err = tx.BriefStory(s.ID)
		if err != nil {
			return err
		}
		if s.Story.Order != nil && s.Story.Money != nil {
			s.People, err = v.readForPeople(tx, s.Story)
			if err != nil {
				return err
			}
		}
		if s.Story.Money != nil {
			s.Money, err = v.readMoney(tx, s.Story, s.People)
			if err != nil {
				return err
			}
		}
		if s.Story.Sale == nil {
			return nil
		}
		s.Sale, s.Number = newMappedSale(*s.Story.Sale), s.Story.Sale.Number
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
	title := v.lang.say(s.Story.Noun()+".heading", "ID", visible(cmp.Or(s.Number, s.ID)))
	if sale := s.Story.AtTill(); sale != nil {
		title = v.lang.say("till.kind.sale") + " " + sale.Number.String()
	}
	return v.show(http.StatusOK, "order", sheet{Live: true, Every: 30, Title: title, Body: &s})
}

// receiptSheet is the proof receipt of an order, to be printed.
type receiptSheet struct {
	Receipt receipt.Receipt
	Verdict receipt.Verdict
	File    string
	Words   string // begins the ids of the messages that name an order or another aggregate
}

func (c *Console) receipt(v *visit) error { return c.receiptOf(v, v.id()) }

func (c *Console) receiptOf(v *visit, id string) error {
	var story store.Story
	err := v.view(func(tx *store.Tx) (err error) {
		story, err = tx.Story(id)
		return err
	})
	if err != nil {
		return err
	}
	s := receiptSheet{receipt.Of(story), receipt.Judge(story), c.opt.DB.Path(), "receipt."}
	if story.Noun() != "order" {
		s.Words = "aggregate.receipt."
	}
	return v.show(http.StatusOK, "receipt", sheet{Title: v.lang.say(s.Words+"heading", "ID", visible(id)), Body: &s})
}

// orderPath returns an order's address. The ids "." and ".." need care: browsers resolve them in a path, even encoded.
func orderPath(id string) string {
	if id == "." || id == ".." {
		return "/orders?" + url.Values{"id": {id}}.Encode()
	}
	return "/orders/" + url.PathEscape(id)
}

func receiptPath(id string) string {
	if id == "." || id == ".." {
		return orderPath(id) + "&receipt=1"
	}
	return orderPath(id) + "/receipt"
}
