package orders

import (
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/receipt"
	"comanda/store/views"
)

// receiptView is the audit trail of an order, to be printed.
type receiptView struct {
	Title         string
	OrderID       string
	Verdict       datedText
	VerdictCode   string
	Back          page.Offer
	Text          string
	Hash          string
	LooksLikeFlag bool // so the command needs "--" before OrderID
	Database      string
	SQL           []string
}

func newReceiptView(l *page.Language, story views.Story, database string) *receiptView {
	trail := receipt.Of(story)
	verdict := receipt.Judge(story)
	words := nounWordsOf(story)
	return &receiptView{
		Title:         l.Say(words.receiptTitle),
		OrderID:       trail.OrderID,
		Verdict:       verdictText(l, verdict),
		VerdictCode:   verdict.Code,
		Back:          page.Offer{Label: l.Say(words.receiptBack), Path: page.OrderPath(trail.OrderID)},
		Text:          trail.Text,
		Hash:          trail.SHA256,
		LooksLikeFlag: strings.HasPrefix(trail.OrderID, "-"),
		Database:      database,
		SQL:           trail.SQL,
	}
}
