package articlelist

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/spreadsheet"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store"
)

// each reads the articles for sale and then the archived ones, by name, each page in a transaction of its own.
func each(ctx context.Context, db *store.DB, do func(till.Article)) error {
	for _, archived := range []bool{false, true} {
		f := store.ArticleFilter{Archived: archived, Limit: 2000}
		for more := true; more; {
			var page []till.Article
			if err := db.View(ctx, func(tx *store.Tx) (err error) {
				page, err = tx.Articles(f)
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

// Export is a table of all articles with their stock, in English or Spanish. Read finds the same articles in it.
func Export(ctx context.Context, db *store.DB, lang string) (spreadsheet.Table, error) {
	t := spreadsheet.Table{Header: strings.Split(exportHeader.In(lang), ",")}
	units := map[till.Unit]string{till.Piece: exportPiece.In(lang), till.Kilo: "kilo"}
	flags := map[bool]string{true: exportYes.In(lang), false: "no"}
	err := each(ctx, db, func(a till.Article) {
		price := spreadsheet.Text("variable")
		if a.Price != nil {
			price = number(a.Price)
		}
		t.Rows = append(t.Rows, []spreadsheet.Cell{text(a.SKU), text(a.Name), price, spreadsheet.Text(string(a.Currency)), number(a.Stock), number(a.Minimum),
			spreadsheet.Text(units[a.Unit]), spreadsheet.Text(a.TaxRate.String() + "%"), text(strings.Join(a.Barcodes, " | ")), spreadsheet.Text(flags[a.Archived]),
			number(a.Cost), text(a.Department), spreadsheet.Text(a.FirstTaxRate.String() + "%"), spreadsheet.Text(flags[!a.Untracked])})
	})
	return t, err
}

// isOwnExport knows an export by the columns that every release has written.
func isOwnExport(header []string) bool {
	const always = 10
	begins := func(own string) bool { return slices.Equal(header[:always], strings.Split(own, ",")[:always]) }
	return len(header) >= always && (begins(exportHeader.EN) || begins(exportHeader.ES))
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

// number writes no three decimals, which could be read as thousands.
func number(a *money.Amount) spreadsheet.Cell {
	if a != nil && a.Places() == 3 {
		return spreadsheet.Number(a.String() + "0")
	}
	return spreadsheet.Number(string(typed(a)))
}
