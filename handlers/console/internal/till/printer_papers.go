package till

import (
	"cmp"
	"context"
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/uses"
	"comanda/handlers/till/escpos"
	"comanda/handlers/till/paper"
	"comanda/handlers/till/printing"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Document builds a paper for a receipt printer. It is a printing.Papers.
func (c *Pages) Document(ctx context.Context, subject printing.Subject) (doc paper.Document, err error) {
	err = c.DB.View(ctx, func(tx *outbox.Tx) error {
		shopUses, err := uses.Read(tx, c.LedgerTypes)
		if err != nil {
			return err
		}
		wordsOf := func(shop shop.Letterhead) *page.Language {
			return printerWords(cmp.Or(c.Languages()[shop.Language], c.LanguageOf(&http.Request{Header: subject.Header})), shopUses)
		}
		switch {
		case subject.IsTest:
			shop, err := shop.In(tx).Letterhead()
			if err != nil {
				return err
			}
			doc, err = testDocument(wordsOf(shop), shop)
			return err
		case subject.CustomerID != "":
			var facts accountFacts
			err := facts.read(tx, subject.CustomerID)
			if err != nil {
				return err
			}
			doc = accountDocument(wordsOf(facts.shop), facts, shopUses)
			return nil
		}
		var facts paperFacts
		err = facts.read(tx, subject.Number)
		if err != nil {
			return err
		}
		if subject.Cashier != "" {
			facts.Entry = facts.BlindFor(subject.Cashier)
		}
		doc, err = entryDocument(wordsOf(facts.shop), facts, subject.IsCopy)
		return err
	})
	return doc, err
}

// printerWords writes the shop's currency as its symbol, unless printers lack that.
func printerWords(words *page.Language, shopUses uses.Set) *page.Language {
	local := words.ForUses(shopUses)
	if escpos.CanPrint(local.CurrencySign(shopUses.Currency)) {
		return local
	}
	shopUses.Currency = ""
	return words.ForUses(shopUses)
}

// testDocument shows whether width, accents, logo and barcode come out right.
func testDocument(words *page.Language, shop shop.Letterhead) (paper.Document, error) {
	const scanned = "COMANDA"
	barcode, err := paper.NewBarcode(scanned, "")
	if err != nil {
		return paper.Document{}, err
	}
	doc := paper.Document{
		Head:    letterheadOf(shop),
		Title:   words.Say("printers.test.title"),
		Barcode: barcode,
		Foot:    []paper.Line{{Text: scanned}},
	}
	width := paper.TextBlock(words.Say("printers.test.width"))
	width.Add("<--", "-->")
	doc.Add(width)
	doc.Add(paper.TextBlock(words.Say("printers.test.accents")), paper.TextBlock("áéíóú ÁÉÍÓÚ ñÑ üÜ ¿¡"))
	return doc, nil
}
