package cli

import (
	"cmp"
	"fmt"
	"strings"

	"comanda/handlers/text/spreadsheet"
	"comanda/handlers/till/articlelist"
	"comanda/handlers/till/listimport"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/stock"
)

type articlesImportCmd struct {
	importFlags
	Currency string   `env:"-" placeholder:"CODE" help:"The currency of the prices, if the list names none and the shop has none yet."`
	Tax      string   `env:"-" placeholder:"RATE" help:"The tax rate in per cent of new articles for which the list has none."`
	AddTax   bool     `env:"-" help:"Add the tax to the list's prices, which lack it. It adds nothing where there is no rate, so give --tax too if the list has none."`
	Costs    string   `env:"-" placeholder:"with|without" help:"Whether the list's costs are with or without tax. The first answer is remembered as the shop's way."`
	Stock    string   `env:"-" placeholder:"keep|none" help:"Whether to keep the stock of new articles, if the list has none. Without it they begin at 0."`
	Shop     string   `env:"-" placeholder:"NAME" help:"Whose prices and stock to read, if the list has several shops."`
	Column   []string `env:"-" sep:"none" placeholder:"FIELD=NAME" help:"The column of a field such as code, name, price, cost or stock; - for none. May be repeated, and is remembered."`
	IDs      string   `name:"ids" env:"-" placeholder:"follow|ignore" help:"What to do with ids that contradict your articles: follow them, or ignore all ids of another shop's export."`
	fileFlag
	jsonFlag
}

func (c *articlesImportCmd) Run(s *session) error {
	columns, err := chosenColumns(c.Column, articlelist.Fields)
	if err != nil {
		return err
	}
	data, err := c.content()
	if err != nil {
		return err
	}
	read := func(columns spreadsheet.Choice) listimport.List[articlelist.Plan] {
		return articlelist.Read(data, articlelist.Options{Currency: c.Currency, Decimal: c.Decimal, Shop: c.Shop, Tax: c.Tax, AddTax: c.AddTax, IDs: c.IDs,
			Costs: c.Costs, Stock: c.Stock, Columns: columns, SkipOdd: c.SkipOdd})
	}
	job := listImport[articlelist.Plan]{importFlags: c.importFlags, db: c.DB, asJSON: c.JSON, columns: columns, read: read,
		json: s.articlesJSON, changes: s.articleChanges, end: articlesEnd}
	return job.run(s.ctx, s)
}

func (s *session) articleChanges(plan articlelist.Plan) error {
	out := newStream(s, false, []string{"code", "name", "before", "price", "tax", "stock", "change"}, func(c articlelist.Change) []string {
		var before string
		if c.Was != nil {
			before = priceOf(*c.Was)
		}
		return []string{c.SKU, c.Name, before, priceOf(c.Article), ratesOf(c.Article), amountOr(c.Stock, ""), describeChange(c)}
	})
	var err error
	for c := range plan.Changes.All() {
		if plan.Applied && c.Was == nil { // the new ones come last, and `articles list` has them
			break
		}
		err = cmp.Or(err, out.add(c))
	}
	err = cmp.Or(err, out.flush())
	s.remarks("skipped: ", plan.Skipped)
	return err
}

// describeChange names each value that changes, with what it was. Of a new article it has those that no column shows.
func describeChange(c articlelist.Change) string {
	var parts []string
	if c.Was == nil {
		parts = append(parts, "new")
	}
	for _, d := range c.Differences() {
		switch {
		case c.Was != nil:
			parts = append(parts, fmt.Sprintf("%s %s -> %s", d.Field, textOrDash(d.Before), textOrDash(d.After)))
		case d.HasNoColumn():
			parts = append(parts, d.Field+" "+d.After)
		}
	}
	return strings.Join(parts, ", ")
}

func articlesEnd(plan articlelist.Plan) string {
	end := "nothing was changed yet: add --yes"
	switch {
	case plan.Changes.Len() == 0:
		end = "nothing to change"
	case plan.Applied:
		end = "saved"
	case plan.Saved > 0:
		end = "these are not saved"
	}
	return fmt.Sprintf("%d new, %d changed, %d unchanged, %d skipped%s; %s", plan.New, plan.Changed, plan.Unchanged, len(plan.Skipped), oddRows(plan.Odd), end)
}

func amountOr(a *money.Amount, none string) string {
	if a == nil {
		return none
	}
	return a.String()
}

func ratesOf(a till.Article) string {
	if a.FirstTaxRate.IsZero() {
		return a.TaxRate.String() + "%"
	}
	return a.FirstTaxRate.String() + "%, then " + a.TaxRate.String() + "%"
}

func priceOf(a till.Article) string {
	text := amountOr(a.Price, "variable") + " " + string(a.Currency)
	if a.Unit == till.Kilo {
		text += "/kg"
	}
	return text
}

type articlesListCmd struct {
	Words    []string `arg:"" optional:"" help:"A code, a barcode, or words of the name."`
	Low      bool     `env:"-" help:"List only articles whose stock is low."`
	Archived bool     `env:"-" help:"List the archived articles instead."`
	fileFlag
	jsonFlag
}

func (c *articlesListCmd) Run(s *session) error {
	out := newStream(s, c.JSON, []string{"code", "name", "price", "tax", "stock", "minimum", "barcodes"}, func(a till.CostedArticle) []string {
		tax := a.TaxRate.String() + "%"
		if !a.FirstTaxRate.IsZero() {
			tax = a.FirstTaxRate.String() + "%, " + tax
		}
		stock := amountOr(a.Stock, "-")
		if a.Low {
			stock += " (low)"
		}
		return []string{a.SKU, a.Name, priceOf(a.Article), tax, stock, amountOr(a.Minimum, ""), strings.Join(a.Barcodes, " ")}
	})
	words := strings.Join(c.Words, " ")
	next := func(tx *outbox.Tx, last till.Article) ([]till.Article, error) {
		if len(c.Words) == 1 && !c.Low && !c.Archived {
			coded, err := stock.In(tx).ArticlesCoded(words)
			if err != nil {
				return coded, err
			}
			isFirstPage := last.SKU == ""
			if len(coded) > 0 && isFirstPage {
				return coded, nil
			}
			if len(coded) > 0 {
				return nil, nil
			}
		}
		return stock.In(tx).Articles(stock.ArticleFilter{Words: words, Low: c.Low, Archived: c.Archived, After: last.SKU, Limit: page})
	}
	add := func(a till.Article) error { return out.add(a.Costed()) }
	if err := s.withFile(c.DB, func(db *store.DB) error { return eachRow(s, db, add, next) }); err != nil {
		return err
	}
	return out.end("no articles were found")
}

type articlesExportCmd struct{ fileFlag }

func (c *articlesExportCmd) Run(s *session) error {
	return s.withFile(c.DB, func(db *store.DB) error {
		table, err := articlelist.Export(s.ctx, db, "en")
		if err != nil {
			return err
		}
		return spreadsheet.WriteCSV(s.data(), table)
	})
}
