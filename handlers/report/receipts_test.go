package report

import (
	"bytes"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"comanda/handlers/spreadsheet"
	"comanda/handlers/triage"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/storetest"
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
	db, err := store.Open(t.Context(), storetest.Path(t), store.Options{Synchronous: "OFF", Now: func() time.Time { return time.UnixMilli(now.Load()) }})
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
	ok(db.Update(t.Context(), func(tx *store.Tx) error {
		_, err := tx.BookReturn(till.Back{Request: till.Request{ID: "r"}, Sale: sale.String(), Way: till.Cash, Lines: []till.BackLine{{Line: 1, Quantity: "1"}}}, false)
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
	want := `number,kind,time,till,cashier,order,currency,tax_rate,net,tax,total,rounding,cash,card,transfer,account
S-2,sale,2027-01-01 00:00:00,'=1+1,eva,sale-S-2,MXN,0,10.00,0.00,10.00,0.00,120.00,6.00,0.00,0.00
S-2,sale,2027-01-01 00:00:00,'=1+1,eva,sale-S-2,MXN,16,100.00,16.00,116.00,,,,,
`
	for n := 3; n <= 6; n++ {
		want += fmt.Sprintf("S-%d,sale,2027-01-01 00:00:00,'=1+1,eva,sale-S-%[1]d,MXN,0,10.00,0.00,10.00,0.00,4.00,6.00,0.00,0.00\n", n)
	}
	want += "S-R1,return,2027-01-01 00:00:00,1,,sale-S-2,MXN,16,-100.00,-16.00,-116.00,0.00,-116.00,0.00,0.00,0.00\n"
	if got := strings.ReplaceAll(file.String(), sale.Series, "S"); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}

	file.Reset()
	receipts, totals := Receipts(t.Context(), db, year, plain)
	ok(spreadsheet.StreamXLSX(&file, receipts, totals))
	book, err := excelize.OpenReader(&file)
	ok(err)
	if rows, _ := book.GetRows("totals"); fmt.Sprint(rows[1:]) != "[[MXN 0 50.00 0.00 50.00] [MXN 16 0.00 0.00 0.00]]" {
		t.Errorf("the totals are %v", rows)
	}

	ok(db.Close())
	if receipts, _ = Receipts(t.Context(), db, year, plain); spreadsheet.StreamCSV(&file, receipts) == nil {
		t.Error("an export that could not read has ended well")
	}
}
