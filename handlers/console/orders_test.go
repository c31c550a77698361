package console

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestOrdersAreFoundAndFiltered(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.bury(s.decide("ORD-2"), "rejected: 422")
	s.decide("ORD-1")
	s.hold("shop/77", "same payment", "pay_abc")
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).NameCustomer("CUS-7", "Doña Lupe", "test") })
	s.get("/orders?q="+url.QueryEscape("dona lupe 2,154")).wants(200, "Matches: customer Doña Lupe, amount MXN 2,154.00", "2 orders · MXN 4,308.00", "possible twin")
	s.get("/orders?q=lupe").wants(200, "/customers/CUS-7")
	s.get("/orders?q=PAY_ABC").wants(200, "Waiting for your decision", "shop/77", "gateway's reference pay_abc")
	s.get("/orders?state=needs_you&source=%2F&name=lupe&from=2020-01-01").wants(200, "1 order · MXN 2,154.00", "ORD-2")
	s.get("/orders?to=2020-01-01").wants(200, "No order fits")
	s.get("/orders?state=waits_gateway&before=1").wants(200)
	s.get("/orders?after=ORD-1").wants(400)
	s.get(s.get("/search?q=1").header.Get("Location")).wants(200, "order ORD-1", "/tickets/1") // ticket 1 is ORD-2's
	for _, bad := range []string{"/orders?state=x", "/orders?from=x", "/day?span=year", "/day?date=2026-02-30", "/day?format=pdf"} {
		s.get(bad).wants(400)
	}
}

func TestDayAndItsDownloads(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.bury(s.decide("ORD-1"), "rejected: 422")
	s.decide("ORD-2")
	storetest.Exec(t, s.db.Path(), fmt.Sprintf(`UPDATE orders SET decided_at = %[1]d; UPDATE outbox SET created_at = %[1]d;
		UPDATE returns SET created_at = %[1]d; UPDATE events SET source = '=1+1'`,
		time.Date(2024, 3, 1, 5, 59, 0, 0, time.UTC).UnixMilli()))
	const day = "/day?date=2024-02-29"
	s.get(day).wants(200, "SoldMXN 4,308.00 2 orders", "Need attentionMXN 2,154.00 1 refund", "23:00: MXN 4,308.00", ">18:00</text>", "from=2024-02-29&to=2024-02-29&state=needs_you")
	s.get("/day?date=2024-03-01").wants(200, "No sales", "earlier days are still open: MXN 2,154.00 waiting")
	s.lang = "es"
	s.get(day+"&span=week").wants(200, "Semana del 26/02/2024 al 03/03/2024")
	s.get(day+"&span=month&format=csv").wants(200, "Fecha,Origen", "2024-02-29,'=1+1,MXN,4308.00,2,0.00,0,2154.00,1,2154.00,1,4308.00")
	book, err := excelize.OpenReader(strings.NewReader(s.get(day + "&format=xlsx").body))
	if err != nil {
		t.Fatal(err)
	}
	defer book.Close()
	if text, err := book.CalcCellValue("Por origen", "C2"); text != "=1+1" {
		t.Errorf("the source is %q, %v", text, err)
	}
	storetest.Exec(t, s.db.Path(), `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1500)
		INSERT INTO orders (order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at)
		SELECT i, i, 'C', '1.00', 'MXN', '', '', 1, 'inventory', 1 FROM n`)
	s.get(day).wants(200, "al menos 2 pedidos")
	s.get(day+"&format=csv").wants(503, "incompleto")
}
