package cli

import (
	"errors"
	"fmt"

	"comanda/handlers/settings"
	"comanda/handlers/text/terminal"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/stock"
)

type articlesUnmatchedCmd struct {
	State string `env:"-" enum:"open,matched,no_stock" default:"open" help:"Which lines to list: open, matched or no_stock."`
	fileFlag
	jsonFlag
}

func (c *articlesUnmatchedCmd) Run(s *session) error {
	last := "likely article"
	if c.State != string(stock.LineOpen) {
		last = "article"
	}
	out := newStream(s, c.JSON, []string{"line", "source", "sku", "name", "sold", "returned", last}, func(u stock.UnmatchedLine) []string {
		article := u.Article
		if u.State == stock.LineOpen {
			article = u.Proposed
		}
		return []string{u.ID, textOrDash(u.Source), u.SKU, textOrDash(u.Name), u.Sold.String(), u.Returned.String(), codeAndName(article)}
	})
	next := func(tx *outbox.Tx, last stock.UnmatchedLine) ([]stock.UnmatchedLine, error) {
		return stock.In(tx).UnmatchedLines(stock.LineState(c.State), last.Seq, 100)
	}
	if err := s.withFile(c.DB, func(db *store.DB) error { return eachRow(s, db, out.add, next) }); err != nil {
		return err
	}
	return out.end("there are no such lines")
}

func codeAndName(a *till.Article) string {
	if a == nil {
		return "-"
	}
	return a.SKU + " (" + a.Name + ")"
}

type articlesMatchCmd struct {
	Line    string `arg:"" help:"The line, as articles unmatched lists it."`
	Code    string `arg:"" optional:"" help:"The code or a barcode of its article."`
	NoStock bool   `env:"-" help:"Say that the line is no article of stock, such as a fee."`
	fileFlag
	jsonFlag
}

func (c *articlesMatchCmd) Run(s *session) error {
	if c.NoStock == (c.Code != "") {
		return settings.Usage(errors.New("give either the code of the line's article, or --no-stock"))
	}
	var matched stock.MatchedLine
	err := s.update(c.DB, func(tx *outbox.Tx) (err error) {
		matched, err = stock.In(tx).MatchLine(c.Line, stock.LineMatch{SKU: c.Code, NoStock: c.NoStock}, who())
		return err
	})
	if errors.Is(err, outbox.ErrNotFound) {
		return fmt.Errorf("no line has the id %.40q: see `comanda articles unmatched`", c.Line)
	}
	if err != nil {
		return err
	}
	if c.JSON {
		return s.json(matched)
	}
	sku := terminal.Visible(matched.SKU, true)
	if c.NoStock || matched.Article.Untracked {
		s.printf("%s is no article of stock\n", sku)
		return nil
	}
	s.printf("%s is %s; its stock has changed by %s, and is %s\n", sku, terminal.Visible(codeAndName(matched.Article), true), matched.Change, matched.Article.Stock)
	return nil
}
