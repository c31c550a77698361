package console

import (
	"net/url"
	"testing"

	"comanda/schema/book"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

const differenceOfEachKind = `INSERT INTO comanda_differences (id, subject, kind, item, known, found_at) VALUES
	(1, 'ORD-1', 'movement', 'a', '{"kind":"refund","told_by":"person","way":"cash","state":"done","amount":"730.00","currency":"MXN","at":5,"voucher":"<i>V-81"}', 9),
	(2, 'ORD-2', 'decision', '', '{"standing":"accepted","amount":"10.00","currency":"MXN"}', 9),
	(3, 'A-1', 'sale', '', '{"amount":"20.00","currency":"MXN","customer_id":"CUS-7"}', 9),
	(4, 'CUS-7', 'limit', 'MXN', '{"limit":"","in_backup":"500.00","currency":"MXN"}', 9),
	(5, 'mail:1', 'ticket', '', '{"effect_type":"mail","status":"discarded"}', 9),
	(6, 'pay:1', 'run', '', '{"workflow":"pay","state":"rolled_back","failed_step":"ship"}', 9),
	(7, 'pay:2', 'rerun', '', '{"workflow":"pay","key":"pay:2#2"}', 9),
	(8, 'CUS-7', 'movement', 'b', '{"amount":"40.00","currency":"MXN","entry":{"kind":"payment"}}', 9),
	(9, 'pay:3', 'run', '', '{"workflow":7}', 9),
	(10, 'mail:2', 'sent', 'ticket', '{}', 9)`

func TestAttentionListsDifferences(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.decide("ORD-1")
	s.get("/attention").wants(200).lacks("replaced file")
	storetest.Exec(t, s.db.Path(), differenceOfEachKind)

	s.lang = "es"
	s.get("/attention").wants(200, "tenía un reembolso de", "Capturarlo otra vez", "2 ejecuciones").lacks("differences.", "known.", "no value")
	s.lang = "en"
	s.get("/").wants(200, "9 differences after a restore")
	attention := s.get("/attention").wants(200, "Order ORD-1 had a refund of", "730.00", "reference <i>V-81", "Enter it again", "was discarded", "at its step ship", "pay:2#2", "Pay:3 had")
	attention.lacks("\uFFFD", "differences.", "known.", "no value").hasBadge("9")

	act := func(gap, do, id, reason string) response {
		return s.do("POST", "/attention/differences", url.Values{"gap": {gap}, "do": {do}, "id": {id}, "reason": {reason}}).follow()
	}
	act("7.7", "dismiss", "3", "").wants(200, "out of date", "A-1")
	act("0.0", "dismiss", "6", "").wants(200, "pay:1")
	act("0.0", "dismiss", "10", "a test").wants(200, "out of date")
	act("0.0", "enter", "3", "").wants(200, "stays on the list", "A-1")
	act("0.0", "dismiss", "3", "").wants(200, "1 difference is dismissed").lacks("Sale A-1")
	act("0.0", "dismiss", "6", "a test").wants(200).lacks("pay:1")
}

func TestLostMoneyStandsWhereItCouldBePaidAgain(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.decide("ORD-1")
	s.decide("CUS-7")
	storetest.Exec(t, s.db.Path(), differenceOfEachKind)
	for _, path := range []string{"/orders/ORD-1", "/refund?order=ORD-1", "/money?order=ORD-1&do=note&id=n1"} {
		s.get(path).wants(200, "before you pay anything back", "had a refund of", "730.00")
	}
	s.get("/orders/CUS-7").wants(200).lacks("lost-money") // the customer of that id has a difference, not the order
}

func TestQuestionNamesTheOtherDecisionAndItsAnswers(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.decide("ORD-1")
	s.update(func(tx *outbox.Tx) error {
		return shop.In(tx).Remark("ORD-1", book.Remark{Says: book.Held, Word: string(book.OtherDecision), Names: []string{string(book.Accepted)}})
	})
	s.get("/orders/ORD-1").wants(200, "Before the restore this order was accepted: is it", "If you stop it, that refund is given up")
	s.lang = "es"
	s.get("/orders/ORD-1").wants(200, "este pedido estaba aceptado: ¿debe", "se renuncia a ese reembolso")
}

func TestManyLostSalesHideNoMoney(t *testing.T) {
	testrun.Slow(t, "adds 100,000 rows")
	t.Parallel()
	s := newShop(t)
	storetest.Exec(t, s.db.Path(), `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100000)
		INSERT INTO comanda_differences SELECT i, 'A-' || i, 'sale', '', '{"amount":"20.00","currency":"MXN"}', 1 FROM n
		UNION ALL SELECT 100001, 'ORD-1', 'movement', '', '{"kind":"refund","told_by":"person","amount":"730.00","currency":"MXN"}', 1`)
	s.get("/attention").wants(200, "730.00", "100,000 lost sales", "Sale A-20 ").lacks("Sale A-21 ").
		open("Show the next ones").wants(200, "Sale A-21 ", "Sale A-220 ").lacks("Sale A-20 ", "Sale A-221 ")
	s.do("POST", "/attention/differences", url.Values{"gap": {"0.0"}, "do": {"dismiss_all"}, "kind": {"sale"}}).follow().
		wants(200, "100,000 differences are dismissed", "730.00").lacks("Sale A-")
}

func TestConfirmationOfARefundNamesLostMoney(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.decide("ORD-1")
	storetest.Exec(t, s.db.Path(), differenceOfEachKind)
	storetest.Exec(t, s.db.Path(), `UPDATE outbox SET status = 'review' WHERE id = 1`)
	for _, do := range []string{"retry", "resolve"} {
		s.get("/rail/confirm?id=1&do="+do).wants(200, "may have gone back already", "had a refund of", "730.00")
	}
	s.lang = "es"
	s.get("/rail/confirm?id=1&do=retry").wants(200, "tenía un reembolso de", "730")
}

func TestAttentionListsLostActsInBothLanguages(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	storetest.Exec(t, s.db.Path(), `INSERT INTO comanda_differences (id, subject, kind, item, known, found_at) VALUES
	(1, '', 'act', 'a', '{"at":5,"who":"cli ana","action":"letterhead set","detail":"La Lupita"}', 9),
	(2, '', 'act', 'b', '{"at":6,"who":"console as eva from ::1","action":"ticket discarded","code":"ticket.discarded","subject":"ticket mail:7"}', 9),
	(3, '', 'erased', 'c', '{"row":"order","id":"ORD-9"}', 9)`)

	s.lang = "es"
	s.get("/attention").wants(200, "2 acciones de personas", "tarea mail:7", "pedido ORD-9 se había borrado").
		lacks("letterhead set", "ticket discarded", "differences.", "known.")
	s.lang = "en"
	s.get("/attention").wants(200, "2 acts of people", "ana in a terminal", "Lupita", "ticket discarded", "Order ORD-9 was erased")
	s.do("POST", "/attention/differences", url.Values{"gap": {"0.0"}, "do": {"dismiss_all"}, "kind": {"act"}}).follow().
		wants(200, "2 differences are dismissed", "ORD-9").lacks("Lupita")
}
