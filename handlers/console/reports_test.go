package console

import (
	"strings"
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// newEvening is a paperShop in which eva has sold a soap for 1.00, sold on account, and taken cash out.
func newEvening(t *testing.T) (s paperShop, cheap till.Number) {
	s = newPaperShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "A", Name: "Aceite", Price: "17.40", Cost: "10", TaxRate: "16", Currency: "MXN", Department: "<i>Abarrotes"}, "test")
		return err
	})
	cheap = s.sell(`{"id":"a","line_items":[{"sku":"J","price":"1"}],"payments":[{"way":"cash"}]}`)
	s.sell(`{"id":"b","customer_id":"C/1","line_items":[{"sku":"A","quantity":"3"}],"payments":[{"way":"account"}]}`)
	books(s, `{"id":"c","kind":"out","amount":"230","note":"el gas"}`, (*journal.Tx).MoveCash)
	return s, cheap
}

func TestReportPages(t *testing.T) {
	t.Parallel()
	s, cheap := newEvening(t)
	s.lang = "en"
	s.get("/").wants(200, `href="/reports"`)
	for _, period := range []string{"", "?span=week", "?span=month", "?span=year", "?from=2020-01-01"} {
		s.get("/reports"+period).wants(200, "53.20", "15.00", "margin 33", "Without a cost", "0.86", "Aceite", "<i>Abarrotes", "1 article sold nothing", "Price lowered (1)", "<svg class=\"chart\"")
		s.get("/reports/cashiers"+period).wants(200, "el gas", "28.00", `href="/orders/`+cheap.OrderID())
	}
	if strings.Contains(s.get("/reports").body, "<i>") {
		t.Error("a department's name is taken for markup")
	}
	s.get("/reports?from=2000-01-01&to=2009-12-31").wants(200, "Nothing was sold")
	s.get("/reports/articles?department=:%3Ci%3EAbarrotes&by=profit").wants(200, "Aceite").lacks("Jabón")
	s.get("/reports/articles?order=worst&page=2").wants(200).lacks("Aceite")
	s.get("/reports/cashiers?who=eva").wants(200, "Jabón").lacks("el gas")
	s.get("/reports/cashiers?who=:&kind=cash_out").wants(200, "el gas").lacks("Jabón")
	s.get("/reports/debts").wants(200, "Doña Lupe", "52.20", "0 days")
	s.get("/orders?q=EVA").wants(200, "What eva did", "in place of")
	s.get("/orders/"+cheap.OrderID()).wants(200, "Price lowered", "28.00")
	for _, bad := range []string{"?from=2026-02-01&to=2026-01-01", "?span=decade", "?from=1970-01-01&to=9000-01-01", "?format=pdf&table=sales", "?format=csv&table=x",
		"/articles?by=x", "/articles?page=0", "/cashiers?kind=x", "/cashiers?before=x", "/cashiers?format=csv&table=articles", "/debts?page=-1"} {
		s.get("/reports" + bad).wants(400)
	}
}

func TestEveryReportTableDownloads(t *testing.T) {
	t.Parallel()
	s, _ := newEvening(t)
	s.lang = "es"
	for path, row := range map[string]string{
		"?table=sales&span=year":       ",2,MXN,53.20,45.86,0.86,30.00,15.00,0.00,",
		"?table=departments":           "<i>Abarrotes,MXN,52.20,45.00,0.00,30.00,15.00",
		"?table=cashiers":              "eva,2,MXN,53.20",
		"/articles?table=articles":     "A,Aceite,<i>Abarrotes,3,0,MXN,52.20",
		"/cashiers?table=cashier_days": ",eva,2,MXN,53.20",
		"/cashiers?table=exceptions":   ",eva,1,Precio bajado,MXN,28.00,Jabón,1,29.00,1.00,",
		"/debts?":                      "C/1,Doña Lupe,MXN,52.20,",
	} {
		s.get("/reports"+path+"&format=csv").wants(200, row).lacks("reports.column")
		if !strings.HasPrefix(s.get("/reports"+path+"&format=xlsx").body, "PK") {
			t.Errorf("%s gives no workbook", path)
		}
	}
}

func TestClosingShowsWhatTheCashierDid(t *testing.T) {
	t.Parallel()
	s, cheap := newEvening(t)
	closing := books(s, `{"id":"z","kind":"closing","amount":"0"}`, (*journal.Tx).MoveCash)
	s.sell(`{"id":"next","line_items":[{"name":"Hielo","price":"9"}],"payments":[{"way":"cash"}]}`)
	s.reads(page.PaperPath(closing), "Precio bajado (1) 28.00", "Salida de efectivo (1) -230.00 · el gas -230.00")
	s.get(page.PaperPath(closing)).wants(200, `href="/orders/`+cheap.OrderID()).lacks("Hielo")
}

func TestDebtFromTheNotebookMayBeOlder(t *testing.T) {
	t.Parallel()
	s := shopWithWater(t)
	s.update(func(tx *outbox.Tx) error {
		_, err := journal.In(tx).AddCustomerAtTill(till.CustomerForm{Name: "Chole", Limit: "500", Debt: "350"}, "test")
		return err
	})
	s.get("/reports/debts").wants(200, "Chole", "or earlier").never(">0 days")
}

func TestPaymentTakenBackAfterItsClosing(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	s.sell(`{"id":"a","customer_id":"C/1","line_items":[{"sku":"Q","quantity":"2"}],"payments":[{"way":"account"}]}`)
	mistake := books(s, `{"id":"a","customer_id":"C/1","amount":"137"}`, (*journal.Tx).BookPayment)
	books(s, `{"id":"a","kind":"closing","amount":"0"}`, (*journal.Tx).MoveCash)
	books(s, `{"id":"b","customer_id":"C/1","amount":"60"}`, (*journal.Tx).BookPayment)
	s.update(func(tx *outbox.Tx) error {
		_, _, err := journal.In(tx).TakeBackPayment("C/1", mistake.String(), "", "test")
		return err
	})
	books(s, `{"id":"b","kind":"closing","amount":"60"}`, (*journal.Tx).MoveCash)

	s.get("/day?span=month").wants(200, "<dt>Payments of debt</dt><dd><b>$60.00<", `data-label="Payments of debt">$60.00<`,
		"$137.00 short", `data-label="Expected">$60.00<`).lacks("197.00")
	s.get("/reports/cashiers?span=year&kind=unpayment").wants(200, page.PaperPath(till.Number{Series: mistake.Series, Kind: till.Unpayment, N: 1}))
}

// Cash is rounded to 0.50, so each of ten sales of 9.60 brings 9.50.
func TestTakingsHaveCashAsItWasRounded(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	for _, id := range "0123456789" {
		s.sell(`{"id":"` + string(id) + `","line_items":[{"name":"Pan","price":"9.60"}],"payments":[{"way":"cash"}]}`)
	}
	s.get("/day?span=month").wants(200, "<dt>Rounding</dt><dd><b>-$1.00<", "<dt>Takings</dt><dd><b>$95.00<")
	s.get("/day?span=month&format=csv").wants(200, ",96.00,0.00,0.00,0.00,95.00,")
}
