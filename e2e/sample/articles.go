package sample

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"comanda/schema/till"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// sampleArticles have barcodes of the range that shops number for themselves.
var sampleArticles = []struct {
	sku, name, barcode               string
	unit                             till.Unit
	price, cost, tax, stock, minimum till.Typed
}{
	{"CF-ARA-500", "Café arábica molido 500 g", "2000000000015", till.Piece, "180", "104", "0", "240", "40"},
	{"CF-DEC-250", "Café descafeinado 250 g", "2000000000022", till.Piece, "123", "71", "0", "36", "10"},
	{"TE-CHM-100", "Té de manzanilla 100 g", "2000000000039", till.Piece, "65", "38", "0", "180", "30"},
	{"1", "Café de altura en grano", "", till.Kilo, "320", "186", "0", "42.5", "10"},
	{"2", "Café caracolillo en grano", "", till.Kilo, "385", "223", "0", "18.25", "5"},
	{"3", "Piloncillo", "", till.Kilo, "48", "28", "0", "23.7", ""},
	{"4", "Café americano", "", till.Piece, "35", "20", "16", "400", ""},
	{"5", "Concha de vainilla", "", till.Piece, "14.50", "8", "0", "30", ""},
	{"6", "Canasta de regalo", "", till.Piece, "", "", "16", "6", ""},
	{"CH-MES-250", "Chocolate de mesa 250 g", "2000000000046", till.Piece, "72.50", "42", "0", "28", "8"},
	{"MI-AZA-350", "Miel de azahar 350 g", "2000000000053", till.Piece, "95", "55", "0", "19", "6"},
	{"AG-MIN-600", "Agua mineral 600 ml", "2000000000060", till.Piece, "18", "10", "16", "48", "12"},
	{"FI-PAP-100", "Filtros de papel, 100 piezas", "2000000000077", till.Piece, "59.90", "35", "16", "22", "5"},
	{"TZ-BAR", "Taza de barro", "2000000000084", till.Piece, "85", "49", "16", "14", "4"},
	{"TT-BAR", "Tetera de barro", "2000000000091", till.Piece, "260", "151", "16", "5", "3"},
}

// SampleArticles fills Cumbre's shelves, in the file of SampleWeek.
func SampleArticles(ctx context.Context, file string) (err error) {
	db, err := store.Open(ctx, file, db.Options{Readers: 1, Synchronous: "OFF"})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return db.Update(ctx, func(tx *outbox.Tx) error {
		for _, a := range sampleArticles {
			_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: a.sku, Name: a.name, Barcodes: strings.Fields(a.barcode), Unit: a.unit, Price: a.price, Cost: a.cost, Currency: "MXN", TaxRate: a.tax, Minimum: a.minimum}, "demo")
			if err == nil {
				_, _, err = stock.In(tx).MoveStock(a.sku, till.StockAction{ID: "sample", Kind: till.Counted, Quantity: a.stock, IsOpening: true}, "demo")
			}
			if err != nil {
				return fmt.Errorf("write a sample article: %w", err)
			}
		}
		return nil
	})
}
