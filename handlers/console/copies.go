package console

import (
	"errors"
	"slices"

	"comanda/handlers/setup"
	"comanda/schema/book"
	"comanda/store"
)

// copies words the reports that the sums take for another refund. Their buttons part them, and lead back to the page back.
func (v *visit) copies(s book.Statement, shown []book.News, back string) (all []news) {
	for _, n := range shown {
		one := news{Refund: n.Refund, Text: v.lang.takenForCopy(n, s.Currency), Reference: n.Reference}
		if v.mayOperate() && !s.AtTill {
			one.Offers = []offer{{v.lang.say("money.offer.part"), moneyPath(s.OrderID, book.ActPart, "refund", n.Refund, "back", back)}}
		}
		all = append(all, one)
	}
	return all
}

func (l *language) takenForCopy(n book.News, currency string) string {
	return l.reported(n, currency) + " " + l.say("news.copy", "Original", l.original(n))
}

// copySetting offers to set a source to copy nothing.
type copySetting struct {
	Source string
	Path   string // of its form; "" if the console may not write the settings
	File   string // into which a person writes it then
}

// readCopy says which copy the act parts. If that is a record of the order's source, it offers the setting that makes all
// its later records count.
func (s *moneySheet) readCopy(v *visit) error {
	copies, record := s.Copies(), rowID(s.Fields.Get("refund"))
	i := slices.IndexFunc(copies, func(n book.News) bool { return n.Refund == record })
	if i < 0 {
		return nil
	}
	s.Copy = v.lang.takenForCopy(copies[i], s.Currency)
	if copies[i].Teller != book.Shop {
		return nil
	}
	var sale store.Sale
	err := v.view(func(tx *store.Tx) (err error) {
		sale, _, err = tx.Sale(s.OrderID)
		return err
	})
	if err != nil {
		return err
	}
	if sale.Source != "" {
		s.Setting = v.console.copySetting(sale.Source)
	}
	return nil
}

// copySetting returns nil if the source is gone, or copies nothing already.
func (c *Console) copySetting(source string) *copySetting {
	offered := &copySetting{Source: source, File: "comanda.toml"}
	if c.opt.Setup == nil {
		return offered
	}
	form, err := c.opt.Setup.Form(setup.Ref{Kind: setup.Source, Name: source})
	if errors.Is(err, store.ErrNotFound) {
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
		offered.Path = "/settings/edit?" + string(queryWith("kind", setup.Source, "name", source, "show", setup.CopiesNothing)) + "#f-" + setup.CopiesNothing
	}
	return offered
}
