package orders

import (
	"errors"
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/settings/setup"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// copiesOf words the reports that the sums take for another refund. Their buttons part them, and lead back to the page back.
func copiesOf(v *page.Visit, s book.Statement, shown []book.News, back string) (all []news) {
	for _, n := range shown {
		one := news{Refund: n.Refund, Text: takenForCopy(v.Lang, n, s.Currency), Reference: n.Reference}
		if v.MayOperate() && !s.AtTill {
			one.Offers = []page.Offer{{Label: v.Lang.Say("money.offer.part"), Path: MoneyPath(s.OrderID, book.ActPart, "refund", n.Refund, "back", back)}}
		}
		all = append(all, one)
	}
	return all
}

func takenForCopy(l *page.Language, n book.News, currency string) string {
	return reportedText(l, n, currency) + " " + l.Say("news.copy", "Original", originalOf(l, n))
}

// copySetting offers to set a source to copy nothing.
type copySetting struct {
	Source string
	Path   string // of its form; "" if the console may not write the settings
	File   string // into which a person writes it then
}

// readCopy says which copy the act parts. If that is a record of the order's source, it offers the setting that makes all
// its later records count.
func (s *moneySheet) readCopy(v *page.Visit, c *Pages) error {
	copies, record := s.Copies(), page.RowID(s.Fields.Get("refund"))
	i := slices.IndexFunc(copies, func(n book.News) bool { return n.Refund == record })
	if i < 0 {
		return nil
	}
	s.Copy = takenForCopy(v.Lang, copies[i], s.Currency)
	if copies[i].Teller != book.Shop {
		return nil
	}
	var sale shop.Sale
	err := v.View(func(tx *outbox.Tx) (err error) {
		sale, _, err = shop.In(tx).Sale(s.OrderID)
		return err
	})
	if err != nil {
		return err
	}
	if sale.Source != "" {
		s.Setting = c.copySetting(sale.Source)
	}
	return nil
}

// copySetting returns nil if the source is gone, or copies nothing already.
func (c *Pages) copySetting(source string) *copySetting {
	offered := &copySetting{Source: source, File: "comanda.toml"}
	if c.Setup == nil {
		return offered
	}
	form, err := c.Setup.Form(setup.Ref{Kind: setup.Source, Name: source})
	if errors.Is(err, outbox.ErrNotFound) {
		return nil
	}
	if err != nil { // a file that can't be read must not keep a person from parting two refunds
		return offered
	}
	isOff := func(f setup.Field) bool { return f.Key == setup.CopiesNothing && f.Value != "true" }
	if !slices.ContainsFunc(form.Fields, isOff) {
		return nil
	}
	offered.File = form.Path
	if form.State == setup.Managed {
		offered.Path = "/settings/edit?" + string(page.QueryWith("kind", setup.Source, "name", source, "show", setup.CopiesNothing)) + "#f-" + setup.CopiesNothing
	}
	return offered
}
