package cli

import (
	"comanda/handlers/shop/receipt"
	"comanda/store/outbox"
	"comanda/store/views"
)

type receiptCmd struct {
	Order string `arg:"" name:"order-id" help:"The order's id, or its number at the shop."`
	fileFlag
	jsonFlag
}

// receiptAnswer is a receipt as JSON. sha256 is that of the lines, each with its line break.
type receiptAnswer struct {
	OrderID string          `json:"order_id"`
	SHA256  string          `json:"sha256"`
	Lines   []string        `json:"lines"`
	SQL     []string        `json:"sql"`
	Verdict receipt.Verdict `json:"verdict"`
}

// Run prints the receipt's text and nothing else, so that its SHA-256 is that of the output.
func (c *receiptCmd) Run(s *session) error {
	var story views.Story
	err := s.viewOrder(c.DB, &c.Order, func(tx *outbox.Tx) (err error) {
		story, err = views.In(tx).Story(c.Order)
		return err
	})
	if err != nil {
		return err
	}
	r := receipt.Of(story)
	if c.JSON {
		return s.json(receiptAnswer{r.OrderID, r.SHA256, r.Lines, r.SQL, r.Verdict})
	}
	s.printf("%s", r.Text)
	return nil
}
