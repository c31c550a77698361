package report

import (
	"bytes"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"comanda/handlers/shop/triage"
	"comanda/handlers/text/spreadsheet"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// Sales around the shop's new year, some in one millisecond, are read over several pages and each is listed once.
func TestReceipts(t *testing.T) {
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	zone := time.FixedZone("", -6*3600)
	newYear := time.Date(2027, 1, 1, 0, 0, 0, 0, zone)
	var now atomic.Int64
	now.Store(newYear.UnixMilli() - 1)
	db, err := store.Open(t.Context(), storetest.Path(t), db.Options{Synchronous: "OFF", Now: func() time.Time { return time.UnixMilli(now.Load()) }})
	ok(err)
	defer db.Close()
	sell := func(id int, lines ...till.CartLine) till.Number {
		out, err := (&triage.Director{DB: db}).Sell(t.Context(), till.Cart{Request: till.Request{ID: fmt.Sprint(id), Till: "=1+1", Currency: "MXN", Who: "eva"},
			Lines: lines, Payments: []till.Offer{{Way: till.Card, Amount: "6"}, {Way: till.Cash}}}, "")
		ok(err)
		return out.Number
	}
	soap, bread := till.CartLine{Name: "soap", Price: "116", TaxRate: "16"}, till.CartLine{Name: "bread", Price: "10"}
	sell(0, soap)
	now.Add(1)
	sale := sell(1, soap, bread)
	for id := range 4 {
		sell(2+id, bread)
	}
	ok(db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := journal.In(tx).BookReturn(till.Back{Request: till.Request{ID: "r"}, Sale: sale.String(), Way: till.Cash, Lines: []till.BackLine{{Line: 1, Quantity: "1"}}}, false)
		return err
	}))
	now.Store(newYear.AddDate(1, 0, 0).UnixMilli())
	sell(9, soap)

	year, err := ReceiptsPeriod(Year, "2027-06-15", newYear)
	ok(err)
	plain := func(name string) string { return name }
	receipts, _ := receiptsByPage(t.Context(), db, year, plain, 2)
	var file bytes.Buffer
	ok(spreadsheet.StreamCSV(&file, receipts))
	want := `number,kind,time,till,cashier,order,currency,tax_rate,net,tax,total,rounding,cash,card,transfer,account,first_tax_rate,first_tax,tax_at_rate
S-2,sale,2027-01-01 00:00:00,'=1+1,eva,sale-S-2,MXN,0,10.00,0.00,10.00,0.00,120.00,6.00,0.00,0.00,,,0.00
S-2,sale,2027-01-01 00:00:00,'=1+1,eva,sale-S-2,MXN,16,100.00,16.00,116.00,,,,,,,,16.00
`
	for n := 3; n <= 6; n++ {
		want += fmt.Sprintf("S-%d,sale,2027-01-01 00:00:00,'=1+1,eva,sale-S-%[1]d,MXN,0,10.00,0.00,10.00,0.00,4.00,6.00,0.00,0.00,,,0.00\n", n)
	}
	want += "S-R1,return,2027-01-01 00:00:00,1,,sale-S-2,MXN,16,-100.00,-16.00,-116.00,0.00,-116.00,0.00,0.00,0.00,,,-16.00\n"
	if got := strings.ReplaceAll(file.String(), sale.Series, "S"); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}

	file.Reset()
	receipts, totals := Receipts(t.Context(), db, year, plain)
	ok(spreadsheet.StreamXLSX(&file, receipts, totals))
	book, err := excelize.OpenReader(&file)
	ok(err)
	if rows, _ := book.GetRows("totals"); fmt.Sprint(rows[1:]) != "[[MXN 0 50.00 0.00 50.00   0.00] [MXN 16 0.00 0.00 0.00   0.00]]" {
		t.Errorf("the totals are %v", rows)
	}

	ok(db.Close())
	if receipts, _ = Receipts(t.Context(), db, year, plain); spreadsheet.StreamCSV(&file, receipts) == nil {
		t.Error("an export that could not read has ended well")
	}
}

// Beer with IEPS and IVA has rows of its own beside soap with IVA alone, and each tax can be added up.
func TestReceiptsWithTwoTaxes(t *testing.T) {
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	db, err := store.Open(t.Context(), storetest.Path(t), db.Options{Synchronous: "OFF"})
	ok(err)
	defer db.Close()
	ok(db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "C", Price: "146.74", Currency: "MXN", FirstTaxRate: "26.5", TaxRate: "16"}, "test")
		return err
	}))
	sale, err := (&triage.Director{DB: db}).Sell(t.Context(), till.Cart{Request: till.Request{ID: "1"},
		Lines: []till.CartLine{{SKU: "C", Quantity: "3"}, {Name: "soap", Price: "116", TaxRate: "16"}}, Payments: []till.Offer{{Way: till.Cash}}}, "")
	ok(err)
	ok(db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, err := journal.In(tx).BookReturn(till.Back{Request: till.Request{ID: "r"}, Sale: sale.OrderID, Lines: []till.BackLine{{Line: 1, Quantity: "1"}}}, false)
		return err
	}))
	around := Period{From: time.Now().Add(-time.Hour), To: time.Now().Add(time.Hour)}
	receipts, totals := Receipts(t.Context(), db, around, func(name string) string { return name })
	var file bytes.Buffer
	ok(spreadsheet.StreamCSV(&file, receipts))
	ok(spreadsheet.StreamCSV(&file, totals))
	for _, want := range []string{
		"MXN,16,300.00,140.22,440.22,,,,,,26.5,79.50,60.72\n",
		"MXN,16,-100.00,-46.74,-146.74,0.00,-146.74,0.00,0.00,0.00,26.5,-26.50,-20.24\n",
		"\nMXN,16,100.00,16.00,116.00,,,16.00\nMXN,16,200.00,93.48,293.48,26.5,53.00,40.48\n",
	} {
		if !strings.Contains(file.String(), want) {
			t.Errorf("%q is not in\n%s", want, &file)
		}
	}
}
