package console

import (
	"encoding/json"
	"errors"
	"html"
	"regexp"
	"strings"
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/triage"
	"comanda/handlers/text/spreadsheet"
	"comanda/schema/till"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

// paperShop is a shop with a letterhead for 58 mm in Spanish, two articles, and a customer with an account.
type paperShop struct{ *testShop }

func newPaperShop(t *testing.T) paperShop {
	s := paperShop{newShop(t)}
	s.update(func(tx *outbox.Tx) error {
		_, _, err1 := stock.In(tx).PutArticle(till.ArticleForm{SKU: "Q", Name: "Queso <b>Oaxaca</b>", Unit: till.Kilo, Price: "150", Currency: "MXN", TaxRate: "0"}, "test")
		_, _, err2 := stock.In(tx).PutArticle(till.ArticleForm{SKU: "J", Name: "Jabón", Price: "29.00", Currency: "MXN", TaxRate: "16"}, "test")
		return errors.Join(err1, err2, journal.In(tx).SetCashStep("0.50", "test"),
			shop.In(tx).SetCredit(shop.Credit{CustomerID: "C/1", Currency: "MXN", Limit: "1000.00"}, "test"), shop.In(tx).NameCustomer("C/1", "Doña Lupe", "test"),
			shop.In(tx).SetCustomerMode("C/1", shop.ModeAccount, "test"),
			shop.In(tx).SetLetterhead(shop.Letterhead{Name: "La Esquina", TaxID: "RFC XAXX010101000", Language: "es-MX", Paper: shop.PaperNarrowRoll}, "test"))
	})
	return s
}

// books reads a request as the API does, and returns its entry's number.
func books[R any](s paperShop, request string, act func(*journal.Tx, R, bool) (journal.Outcome, error)) (n till.Number) {
	s.Helper()
	var asked R
	s.update(func(tx *outbox.Tx) error {
		if err := json.Unmarshal([]byte(request), &asked); err != nil {
			return err
		}
		out, err := act(journal.In(tx), asked, false)
		n = out.Number
		return err
	})
	return n
}

func (s paperShop) sell(request string) till.Number {
	s.Helper()
	cart := till.Cart{Request: till.Request{Who: "eva"}}
	unread := json.Unmarshal([]byte(request), &cart)
	out, err := (&triage.Director{DB: s.db}).Sell(s.Context(), cart, "")
	if err := errors.Join(unread, err); err != nil {
		s.Fatal(err)
	}
	return out.Number
}

// reads returns the words on a page's paper, and checks that it has some phrases.
func (s paperShop) reads(path string, phrases ...string) string {
	s.Helper()
	paper := regexp.MustCompile(`(?s)<article class="slip.*</article>`).FindString(s.get(path).wants(200).body)
	words := strings.Join(strings.Fields(html.UnescapeString(anyTag.ReplaceAllString(paper, " "))), " ")
	for _, phrase := range phrases {
		if !strings.Contains(words, phrase) {
			s.Errorf("%s lacks %q: %s", path, phrase, words)
		}
	}
	if raw := regexp.MustCompile(`(paper|receipts)\.[a-z]+`).FindString(words); raw != "" {
		s.Errorf("%s has no words for %s", path, raw)
	}
	return words
}

const mixedCart = `{"id":"a","line_items":[{"sku":"Q","quantity":"0.25"},{"sku":"J","quantity":"2","discount":"10%"}],"payments":[{"way":"card","amount":"20"},{"way":"cash","amount":"100"}]}`

// A day's papers, each in the letterhead's language and width, whatever the visitor's are.
func TestPaperOfEveryKind(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	float := books(s, `{"id":"a","kind":"float","amount":"500"}`, (*journal.Tx).MoveCash)
	sale := s.sell(mixedCart)
	first := s.reads(page.PaperPath(sale), "La Esquina RFC XAXX010101000 Recibo de venta Folio "+sale.String(), "Caja 1 Cajero eva",
		"Queso <b>Oaxaca</b> 0.250 kg × 150.00 37.50", "Jabón 2 × 29.00 58.00 Descuento -5.80",
		"Total $89.70 Redondeo -0.20 Efectivo 100.00 Tarjeta 20.00 Cambio 30.50", "0% 37.50 0.00 16% 45.00 7.20",
		"no es un comprobante fiscal")
	if strings.Contains(first, "España") {
		t.Errorf("a customer reads about Spain: %s", first)
	}
	s.get("/settings/shop").wants(200, "Spain")
	s.get("/till/paper/"+sale.Barcode()).wants(200, `<html lang="en">`, "paper-58", barcodeOf(t, sale, "58").Path)
	s.reads(page.PaperPath(sale)+"?lang=en&paper=80", "Sales receipt", "Change 30.50")
	s.reads(page.PaperPath(sale)+"?lang=es-AR", "0,250 kg × 150,00")

	owed := s.sell(`{"id":"b","customer_id":"C/1","line_items":[{"sku":"Q","quantity":"2"}],"payments":[{"way":"account"}]}`)
	payment := books(s, `{"id":"a","customer_id":"C/1","amount":"50"}`, (*journal.Tx).BookPayment)
	back := books(s, `{"id":"a","sale":"`+sale.String()+`","way":"cash","line_items":[{"line":2,"quantity":"1"}]}`, (*journal.Tx).BookReturn)
	in := books(s, `{"id":"a","kind":"in","amount":"10","note":"monedas"}`, (*journal.Tx).MoveCash)
	out := books(s, `{"id":"a","kind":"out","amount":"40","note":"hielo"}`, (*journal.Tx).MoveCash)
	s.reads(page.PaperPath(float), "Fondo de caja", "Total $500.00")
	if untaxed := s.reads(page.PaperPath(owed), "Cliente Doña Lupe", "Fiado 300.00", "Debe $300.00", "Firma"); strings.Contains(untaxed, "Impuestos") {
		t.Errorf("a sale without tax has a table of taxes: %s", untaxed)
	}
	s.reads(page.PaperPath(payment), "Recibo de abono", "Efectivo 50.00", "Debe $250.00")
	s.reads(page.PaperPath(back), "De la venta "+sale.String(), "Total $26.10 Redondeo -0.10 Devuelto en efectivo 26.00", "16% 22.50 3.60")
	s.reads(page.PaperPath(in), "Entrada de efectivo", "monedas")
	s.reads(page.PaperPath(out), "Salida de efectivo", "hielo")
	s.reads(page.AccountPath("C/1"), "Cuenta Cliente Doña Lupe", owed.String()+" Compra $300.00 Saldo $300.00", payment.String()+" Abono", "Debe $250.00")

	s.update(func(tx *outbox.Tx) error {
		_, _, err := journal.In(tx).TakeBackPayment("C/1", payment.String(), "", "test")
		return err
	})
	s.reads(page.PaperPath(payment), "Sin valor")
	s.reads(page.PaperPath(till.Number{Series: sale.Series, Kind: till.Unpayment, N: 1}), "Abono anulado", payment.String(), "Debe $300.00")
	s.reads(page.PaperPath(books(s, `{"id":"a","kind":"closing","amount":"500"}`, (*journal.Tx).MoveCash)), "Corte", "Ventas (2) 389.70 Devoluciones (1) -26.10 Redondeo -0.10",
		"Tarjeta Ventas (1) 20.00 Total 20.00", "Fiado Ventas (1) 300.00", "Efectivo Fondo (1) 500.00 Ventas (1) 69.50 Devoluciones (1) -26.00",
		"Esperado $513.50 Contado $500.00 Faltante $13.50", "Devolución (1) -26.10")
	for _, path := range []string{"/", "/day"} {
		s.get(path).wants(200, `level-warning">$13.50 short<`)
	}

	s.update(func(tx *outbox.Tx) error {
		_, _, err := stock.In(tx).PutArticle(till.ArticleForm{SKU: "J", Name: "Otro", Price: "99", TaxRate: "8"}, "test")
		return err
	})
	again := s.get(page.SlipPath(sale.OrderID())).wants(303).header.Get("Location")
	if got := s.reads(again, "Reimpresión"); strings.Replace(got, " Reimpresión", "", 1) != first {
		t.Errorf("printed again: %s\nat first: %s", got, first)
	}
	s.get("/till/paper/"+sale.Series+"-99").wants(404, "No receipt has this number")
	s.get("/till/account/none").wants(404, "No customer has this id")
}

// The receipt of an order from another door has the tax id and the narrow roll too.
func TestSlipOnANarrowRoll(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, _, err := shop.In(tx).NoteEntry("R-1", shop.Entry{Kind: shop.EntryPayment, CustomerID: "C/1", Currency: "MXN", Amount: "5.00", Who: "test"})
		return err
	})
	s.get("/credit/slip?id=R-1").wants(200, "paper-58", "RFC XAXX010101000")
	s.get("/settings/shop").wants(200, `value="RFC XAXX010101000"`, `value="58" selected`)
}

func TestReceiptsAreDownloaded(t *testing.T) {
	t.Parallel()
	s := newPaperShop(t)
	sale := s.sell(mixedCart)
	s.lang = "es"
	s.get("/day").wants(200, "/day/receipts?", `<li><a href="/till">Caja</a></li>`)
	p := s.get("/day/receipts?span=year&format=csv").wants(200, spreadsheet.BOM+"Folio,Tipo,Fecha", sale.String()+",Venta,", ",MXN,16,45.00,7.20,52.20,")
	if name := p.header.Get("Content-Disposition"); !strings.HasSuffix(name, `-01-01.csv"`) || strings.Contains(p.body, "receipts.") {
		t.Errorf("%s: %s", name, p.body)
	}
	if p := s.get("/day/receipts?span=year&format=xlsx"); !strings.HasPrefix(p.body, "PK") || p.header.Get("Content-Type") != spreadsheet.TypeXLSX {
		t.Errorf("%d %v", p.status, p.header)
	}
	s.get("/day/receipts?span=year&format=pdf").wants(400)
	s.get("/day/receipts?span=year&date=x&format=csv").wants(400)
}
