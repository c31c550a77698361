package console

import (
	"bytes"
	"errors"
	"image"
	"image/png"
	"io"
	"mime/multipart"
	"net/http"
	"regexp"
	"testing"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

const (
	slipOfFirst   = "/orders/ORD-1/slip"
	saysConfirmed = "has confirmed this refund"
)

// gatewayConfirms has a gateway make a ticket's refund under a reference.
func (s *testShop) gatewayConfirms(ticket int64, ledgerType, reference string) {
	s.claim(ticket, func(tx *outbox.Tx, token string) (bool, error) {
		const gate = "https://pay.example/x"
		_, marked := tx.MakeReal([]outbox.TargetAddress{{Name: "refund", URL: gate}}, "test")
		a, begun := tx.BeginAttempt(outbox.Begin{Ticket: ticket, Token: token, Kind: "send", Target: "refund", Address: gate, Request: outbox.Request{Key: "k-1"}})
		ended := tx.EndAttempt(outbox.Ended{ID: a.ID, Outcome: string(outbox.Happened), Receipt: reference})
		_, err := tx.Remember(ticket, ledgerType, "remote")
		return true, errors.Join(marked, begun, ended, err)
	})
}

func TestSlipIsHonestAboutARefund(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	pendingRefund(t).get(slipOfFirst).wants(200, "Not confirmed yet").never(saysConfirmed)
	s := newShop(t)
	id := s.decide("ORD-1")
	s.bury(s.decide(".."), "rejected: 422")
	s.get(page.SlipPath("..")).wants(200, "was not made").never("422<")
	s.update(func(tx *outbox.Tx) error { _, err := tx.Remember(id, outbox.LedgerRefund, "local"); return err })
	s.get(slipOfFirst).wants(200, "no money was moved").never(saysConfirmed)
	s.hold("shop/1", "same payment", "pay_1")
	s.get(page.SlipPath("shop/1")).wants(200, "has not confirmed this order", "pay_1")
	s.get(page.SlipPath("none")).wants(404)

	s = newShop(t)
	s.gatewayConfirms(s.decide("ORD-1"), outbox.LedgerRefund, "re_77")
	hash := regexp.MustCompile(`[0-9a-f]{64}`).FindString(s.get(slipOfFirst).wants(200, saysConfirmed, "re_77", "MXN 2,154.00", `href="/orders/ORD-1/receipt"`).body)
	s.get("/orders/ORD-1/receipt").wants(200, `id="sha256">`+hash+"<")
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Hear(shop.News{Key: "k-1", Outcome: outbox.Failed})
		return err
	})
	s.get(slipOfFirst).wants(200, "The shop has to check").never("re_77")
}

func TestSlipListsParts(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{
			Event: shop.Event{EventID: "E", OrderID: "ORD-1", Body: shop.Text(`{"refs":{"payment":"pay_9"}}`), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &shop.Order{OrderID: "ORD-1", EventID: "E", CustomerID: "Doña Lupe", Amount: "100.00", Currency: "MXN", Category: "coffee", Priority: "low",
				CreditOK: true, Decision: "inventory", LineItems: shop.JSON(`[{"sku":"CAFE","quantity":4}]`), CreditSource: "book"}})
		for _, amount := range []string{"30.00", "0.10", "0.20", "7.77"} {
			_, refused := shop.In(tx).GiveBack(shop.NewPart{OrderID: "ORD-1", ID: amount, Amount: amount, Lines: []shop.PartLine{{SKU: "CAFE", Quantity: "1"}}, Who: "test"})
			err = errors.Join(err, refused)
		}
		_, refused := shop.In(tx).UndoPart("ORD-1", "7.77", "test")
		return errors.Join(err, refused)
	})
	s.gatewayConfirms(1, outbox.LedgerPartRefund, "re_1")
	s.get(slipOfFirst).wants(200, "Doña Lupe", "pay_9", "4 × CAFE", "1 × CAFE", "re_1", "so farMXN 30.00", "Not confirmed yetMXN 0.30").never("\u00a07.77")
}

func TestSlipListsRefundsMadeElsewhere(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	total, _ := money.Parse("40.00")
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{
			Event: shop.Event{EventID: "E", OrderID: "ORD-1", Body: shop.Text(`{}`), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &shop.Order{OrderID: "ORD-1", EventID: "E", CustomerID: "C", Amount: "100.00", Currency: "MXN", CreditOK: true, Decision: "inventory", LineItems: shop.JSON(`[]`)}})
		return errors.Join(err, shop.In(tx).Book("ORD-1", "shop", book.Report{Total: &total}))
	})
	s.get(slipOfFirst).wants(200, "not refunded yetMXN 60.00").never("refund as made")
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).DoMoney(shop.MoneyAction{OrderID: "ORD-1", ID: "n", Do: book.ActNote, Amount: "5", Way: book.ByCash, Who: "test"})
		return errors.Join(err, shop.In(tx).Book("ORD-1", "shop", book.Report{Movements: []book.Movement{
			{Kind: book.Refunded, Teller: book.Gateway, State: book.Done, Amount: "30", GatewayID: "re_1"},
			{Kind: book.Refunded, Teller: book.Shop, State: book.Reported, Amount: "30", OwnID: "7"},
			{Kind: book.Chargeback, Teller: book.Gateway, State: book.Pending, Amount: "9", GatewayID: "dp_1"}}}))
	})
	s.get(slipOfFirst).wants(200, "Paid in cash", saysConfirmed, "re_1", "has not decided yet", "so farMXN 35.00", "Not confirmed yetMXN 9.00")
	s.get("/orders/ORD-1").wants(200, "The gateway reports a refund of MXN 30.00 as done", "joined by amount")
	s.lang = "es"
	s.get("/orders/ORD-1").wants(200, "Una persona anota un reembolso de MXN 5.00 en efectivo", "unidos por su importe", "cambió el total del pedido a MXN 40.00")
}

func TestCashOnDeliveryIsNotShownAsPaid(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{
			Event: shop.Event{EventID: "E", OrderID: "ORD-1", Body: shop.Text(`{}`), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &shop.Order{OrderID: "ORD-1", EventID: "E", CustomerID: "C", Amount: "100.00", Currency: "MXN", CreditOK: true, Decision: "inventory", LineItems: shop.JSON(`[]`)}})
		return errors.Join(err, shop.In(tx).Remark("ORD-1", book.Remark{Says: book.ToCollect}))
	})
	s.get(slipOfFirst).wants(200, "To be paid on delivery")
	s.get("/orders/ORD-1").wants(200, "Still to be collected")
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).Remark("ORD-1", book.Remark{Says: book.Collected, Amount: money.Whole(100)})
	})
	s.get(slipOfFirst).wants(200).never("To be paid on delivery")
}

func TestALineShowsItsDiscountButNotItsRounding(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{
			Event: shop.Event{EventID: "E", OrderID: "ORD-1", Body: shop.Text(`{}`), Digest: make([]byte, 32), Outcome: "decided"},
			Order: &shop.Order{OrderID: "ORD-1", EventID: "E", CustomerID: "C", Amount: "436.20", Currency: "MXN", CreditOK: true, Decision: "inventory",
				LineItems: shop.JSON(`[{"sku":"POT","quantity":3,"price":"116.00","total":"313.20"},{"sku":"MUG","quantity":3,"price":"33.34","total":"100.00"},
					{"sku":"CHEESE","quantity":0.047,"price":"500.00","total":"23.00"}]`)}})
		return err
	})
	for _, path := range []string{slipOfFirst, "/orders/ORD-1"} {
		s.get(path).wants(200, "less MXN 34.80").never("less MXN 0.")
	}
}

func TestLetterhead(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.decide("ORD-1")
	send := func(logo []byte, box string) response {
		var body bytes.Buffer
		w := multipart.NewWriter(&body)
		for name, value := range map[string]string{"name": "Café <b>Luz", "language": "es-AR", "paper": "80", box: "on"} {
			_ = w.WriteField(name, value)
		}
		if logo != nil {
			file, _ := w.CreateFormFile("logo", "logo.png")
			_, _ = file.Write(logo)
		}
		_ = w.Close()
		return s.do("POST", "/settings/shop", nil, func(r *http.Request) {
			r.Body = io.NopCloser(&body)
			r.Header.Set("Content-Type", w.FormDataContentType())
		})
	}
	picture := func(width int) []byte {
		var b bytes.Buffer
		_ = png.Encode(&b, image.NewGray(image.Rect(0, 0, width, 1)))
		return b.Bytes()
	}
	for _, bad := range [][]byte{[]byte("<svg/>"), picture(settings.MostLogoPixels + 1), picture(9)[:45]} {
		send(bad, "x").wants(422, "Nothing was saved", "Luz")
	}
	send(picture(9), "x").wants(303)
	send(nil, "x").wants(303)
	if p := s.get("/settings/logo"); p.body != string(picture(9)) || p.header.Get("Content-Type") != "image/png" {
		t.Errorf("the logo is %q, %v", p.body, p.header)
	}
	s.get(slipOfFirst).wants(200, `<html lang="en">`, "Back to the order", `paper-80" lang="es"`, "Aún sin confirmar", "2.154,00", "Luz", "/settings/logo").never("<b>Luz")
	s.lang = "es"
	s.get(slipOfFirst+"?lang=en&paper=page").wants(200, "Volver al pedido", `paper-page" lang="en"`, "Order total")
	send(nil, "no-logo").wants(303)
	s.get("/settings/logo").wants(404)
}

func TestPaymentHasAReceipt(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.update(func(tx *outbox.Tx) error {
		_, _, charged := shop.In(tx).NoteEntry("N-1", shop.Entry{Kind: shop.EntryCharge, CustomerID: "Lupe", Amount: "90.00", Currency: "MXN"})
		_, _, paid := shop.In(tx).NoteEntry("R-1", shop.Entry{Kind: shop.EntryPayment, CustomerID: "Lupe", Amount: "20.00", Currency: "MXN"})
		return errors.Join(charged, paid)
	})
	s.get("/customers/Lupe").wants(200, `href="/credit/slip?id=R-1"`)
	s.get("/credit/slip?id=R-1").wants(200, "Lupe", "MXN 20.00", "MXN 70.00")
	s.get("/credit/slip?id=N-1").wants(404)
}
