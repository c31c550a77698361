package sales

import (
	"testing"

	"comanda/handlers/shop/report"
	"comanda/handlers/shop/triage"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

const threePriced = `{"sku":"A","quantity":3,"price":"17.40"}`

// hear books what the web shop reports of the order W.
func (s *testShop) hear(r book.Report) {
	s.Helper()
	s.update(func(tx *outbox.Tx) error { return shop.In(tx).Book("W", "web", r) })
}

func piecesOfA(n int64) []book.Line { return []book.Line{{SKU: "A", Quantity: money.Whole(n)}} }

// refundAtShop is the shop's refund, after which it counts so many pieces as out.
func (s *testShop) refundAtShop(amount string, lines []book.Line, out int64) {
	s.Helper()
	refund := book.Movement{Teller: book.Shop, State: book.Done, OwnID: s.request().ID, Amount: amount, Lines: lines}
	s.hear(book.Report{Movements: []book.Movement{refund}, Out: &book.StockOut{Counted: piecesOfA(out)}})
}

// agrees checks a period's figures, and that its sales are the net of Day.
func (s *testShop) agrees(span, date, want string) {
	s.Helper()
	figures := s.report(span, date).Figures
	s.reads(figures, want)
	var day report.Report
	s.view(func(tx *outbox.Tx) (err error) { day, err = report.Read(tx, s.period(span, date)); return err })
	s.same(figures.Total, day.ByCurrency[0].Net)
}

func TestShopsReturnGivesItsCostBackOnTheDayOfRestocking(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.order("W", "52.20", threePriced)
	s.carryOut()
	s.pass(1)
	s.refundAtShop("17.40", piecesOfA(1), 3)
	s.pass(1)
	s.refundAtShop("17.40", piecesOfA(1), 2)
	s.pass(1)
	s.refundAtShop("17.40", nil, 1) // only the count tells of this piece
	s.agrees(report.Day, monday, "52.20 45.00 0.00 15.00")
	s.agrees(report.Day, tuesday, "-17.40 -15.00 0.00 -15.00")
	s.agrees(report.Day, "2026-03-04", "-17.40 -15.00 0.00 -5.00")
	s.agrees(report.Day, "2026-03-05", "-17.40 -15.00 0.00 -5.00")
}

func TestTwoPartRefundsComeOffTheirOwnLine(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.article("B", "20", "15", "0")
	s.order("W", "72.20", threePriced+`,{"sku":"B","quantity":1,"price":"20"}`)
	s.carryOut()
	s.refundAtShop("30.00", piecesOfA(3), 0)
	s.refundAtShop("22.20", piecesOfA(3), 0)
	s.agrees(report.Day, "", "20.00 20.00 0.00 5.00")
}

func TestCancellationCostsWhatStaysOut(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.order("W", "52.20", threePriced)
	s.carryOut()
	s.hear(book.Report{Ends: book.Cancelled, Out: &book.StockOut{Counted: piecesOfA(2)}})
	s.agrees(report.Day, "", "0.00 0.00 0.00 -20.00")
}

func TestGoodsThatNeverLeftCostNothing(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.order("other", "52.20", threePriced)
	s.order("W", "52.20", threePriced)
	s.hear(book.Report{Movements: []book.Movement{{State: book.Done, GatewayID: "re_1", Amount: "52.20"}}})
	s.agrees(report.Day, "", "52.20 45.00 0.00 15.00")
}

func TestDebtThatTheShopLowersComesOffTheSales(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.article("B", "20", "15", "0")
	const body = `{"event_id":"W","order_id":"W","customer_id":"lupe","unpaid":true,"amount":72.20,"currency":"MXN",
		"line_items":[` + threePriced + `,{"sku":"B","quantity":1,"price":"20"}]}`
	_, err := (&triage.Director{DB: s.db}).Triage(s.Context(), triage.Arrival{}, []byte(body))
	s.check(err)
	s.carryOut()
	s.refundAtShop("17.40", piecesOfA(1), 2)
	s.agrees(report.Day, "", "54.80 50.00 0.00 15.00")
	s.hear(book.Report{AllBack: true})
	s.agrees(report.Day, "", "0.00 0.00 0.00 -35.00")
}
