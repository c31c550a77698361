package articlelist

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/text/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// pageSize is how many rows one transaction reads.
const pageSize = 2000

// each reads the articles for sale and then the archived ones, by name, each page in a transaction of its own.
func each(ctx context.Context, db *store.DB, do func(till.Article)) error {
	for _, archived := range []bool{false, true} {
		f := stock.ArticleFilter{Archived: archived, Limit: pageSize}
		for more := true; more; {
			var page []till.Article
			if err := db.View(ctx, func(tx *outbox.Tx) (err error) {
				page, err = stock.In(tx).Articles(f)
				return err
			}); err != nil {
				return err
			}
			for _, a := range page {
				f.After = a.SKU
				do(a)
			}
			more = len(page) == f.Limit
		}
	}
	return nil
}

// exportColumn is a column of the download. Its heading is the phrase "heading." and its name.
type exportColumn struct {
	name string
	cell func(a *till.Article, lang string) spreadsheet.Cell
}

func (c exportColumn) heading() spreadsheet.Phrase { return phrase("heading." + c.name) }

// exportColumns are an article's fields, with its stock after its currency.
func exportColumns() (all []exportColumn) {
	for _, f := range articleFields {
		all = append(all, exportColumn{f.Name, func(a *till.Article, lang string) spreadsheet.Cell { return cellOf(f, a, lang) }})
		if f.Name == till.FieldCurrency {
			all = append(all, exportColumn{Stock, func(a *till.Article, _ string) spreadsheet.Cell { return number(a.Stock) }})
		}
	}
	return all
}

// repeatedCost tells a later import which costs were edited. See costIsUntouched.
var repeatedCost = exportColumn{"downloaded_cost", func(a *till.Article, _ string) spreadsheet.Cell { return number(a.Cost) }}

// listSeparator stands between the items of a list in one cell.
const listSeparator = " | "

func cellOf(f till.ArticleField, a *till.Article, lang string) spreadsheet.Cell {
	value := shownText(f, a, listSeparator)
	yesOrNo := func(is bool) spreadsheet.Cell {
		if is {
			return spreadsheet.Text(exportYes.In(lang))
		}
		return spreadsheet.Text("no")
	}
	switch {
	case f.Name == till.FieldPrice && a.Price == nil:
		return spreadsheet.Text("variable")
	case f.Name == till.FieldUnit && a.Unit == till.Piece:
		return spreadsheet.Text(exportPiece.In(lang))
	case f.Name == till.FieldTaxRate || f.Name == till.FieldFirstTaxRate:
		return spreadsheet.Text(value + "%")
	case f.Name == till.FieldUntracked: // its heading asks whether a stock is kept
		return yesOrNo(!a.Untracked)
	case f.Kind == till.FlagField:
		return yesOrNo(value == "true")
	case f.Kind == till.NumberField:
		return decimal(value)
	}
	return text(value)
}

// Export is a table of all articles with their stock, in English or Spanish. Read finds the same articles in it.
func Export(ctx context.Context, db *store.DB, lang string) (t spreadsheet.Table, err error) {
	var shop till.Shop
	err = db.View(ctx, func(tx *outbox.Tx) (err error) {
		shop, err = journal.In(tx).TillShop()
		return err
	})
	if err != nil {
		return t, err
	}
	columns := exportColumns()
	if shop.CostsWithTax {
		columns = append(columns, repeatedCost)
	}
	for _, c := range columns {
		t.Header = append(t.Header, c.heading().In(lang))
	}
	err = each(ctx, db, func(a till.Article) {
		row := make([]spreadsheet.Cell, len(columns))
		for i, c := range columns {
			row[i] = c.cell(&a, lang)
		}
		t.Rows = append(t.Rows, row)
	})
	return t, err
}

// isOwnExport knows an export by the columns that every release has written.
func isOwnExport(header []string) bool {
	const always = 10
	beginsIn := func(lang string) bool {
		isHeading := func(heading string, c exportColumn) bool { return heading == c.heading().In(lang) }
		return slices.EqualFunc(header[:always], exportColumns()[:always], isHeading)
	}
	return len(header) >= always && (beginsIn("en") || beginsIn("es"))
}

// isOwnHeading reports whether a heading is the one that the download gives a field.
func isOwnHeading(heading, field string) bool {
	own := exportColumn{name: field}.heading()
	key := spreadsheet.Key(heading)
	return key == spreadsheet.Key(own.EN) || key == spreadsheet.Key(own.ES)
}

var (
	likeNumber  = regexp.MustCompile(`^(\d[-+\d.,/: %eE]*$|')`)
	keptAsTyped = regexp.MustCompile(`^[1-9]\d{0,10}$`)
)

// text puts an apostrophe before what a spreadsheet would round, cut or take for a date, such as a barcode.
func text(s string) spreadsheet.Cell {
	if likeNumber.MatchString(s) && !keptAsTyped.MatchString(s) {
		s = "'" + s
	}
	return spreadsheet.Text(s)
}

func number(a *money.Amount) spreadsheet.Cell { return decimal(string(typed(a))) }

// decimal writes no three decimals, which could be read as thousands.
func decimal(number string) spreadsheet.Cell {
	if _, decimals, _ := strings.Cut(number, "."); len(decimals) == 3 {
		number += "0"
	}
	return spreadsheet.Number(number)
}

func typed(a *money.Amount) till.Typed {
	if a == nil {
		return ""
	}
	return till.Typed(a.String())
}
