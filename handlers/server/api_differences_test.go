package server

import "testing"

func TestDifferencesByAPI(t *testing.T) { answered{newRig(t), map[string]bool{}}.differences() }

func (a answered) differences() {
	a.do("GET", "/api/differences", "", 200).wants(200, `"items":[]`)
	a.do("POST", "/webhooks/orders", contractBody, 200)
	a.r.exec(`INSERT INTO comanda_differences (id, subject, kind, item, known, found_at) VALUES
		(1, 'ORD-2041', 'movement', 'cash-1', '{"kind":"refund","told_by":"person","way":"cash","state":"done","amount":"7.30","currency":"MXN","own_id":"cash-1","at":5}', 9),
		(2, 'ORD-9', 'decision', '', '{"standing":"accepted","amount":"10.00","currency":"MXN"}', 9),
		(3, 'A-1', 'sale', '', '{"amount":"20.00","currency":"MXN"}', 9),
		(4, 'A-2', 'sale', '', '{"amount":"21.00","currency":"MXN"}', 9),
		(5, 'CUS-7', 'limit', 'MXN', '{"limit":"","in_backup":"500.00","currency":"MXN"}', 9)`)
	a.do("GET", "/api/differences", "", 200).wants(200, "had a refund of 7.30 MXN (noted by a person, in cash, cash-1)", `"order_id":"ORD-2041"`)
	var first struct{ Next string }
	a.do("GET", "/api/differences?kind=sale&limit=1", "", 200).wants(200, "A-1").into(&first)
	a.do("GET", "/api/differences?kind=sale&cursor="+first.Next, "", 200).wants(200, `"items":[{"id":4,`)
	a.do("GET", "/api/differences?kind=sales", "", 400)

	a.do("POST", "/api/differences/3/enter", "", 409)
	a.do("POST", "/api/differences/99/enter", "", 404)
	a.do("POST", "/api/differences/99/dismiss", `{}`, 404)
	a.do("POST", "/api/differences/2/dismiss", `{"reason":" "}`, 400)
	a.do("POST", "/api/differences/dismiss-all", `{"kind":"movement"}`, 400)
	a.do("POST", "/api/differences/3/dismiss", `{}`, 200)
	a.do("POST", "/api/differences/dismiss-all", `{}`, 200).wants(200, `"closed":2`)
	if left := a.r.count(`SELECT count(*) FROM comanda_differences`); left != 2 {
		a.r.t.Fatalf("%d differences are left, want the two that hold something", left)
	}
	a.do("POST", "/api/differences/2/dismiss", `{"reason":"it was a test"}`, 200)
	if a.r.count(`SELECT count(*) FROM operator_log WHERE detail = 'decision ORD-9: it was a test'`) != 1 {
		a.r.t.Error("the dismissal is not in the operator log")
	}
	a.do("POST", "/api/differences/1/enter", "", 200).wants(200, `"entered":true`)
	a.do("POST", "/api/differences/1/enter", "", 404)
}

func TestTillPaysNoLostReturnAgain(t *testing.T) {
	t.Parallel()
	c := newCounter(t)
	sale := c.sell("cash", "A 2")
	c.exec(`INSERT INTO comanda_differences (id, subject, kind, item, known, found_at) VALUES (1, '` + sale.OrderID + `', 'movement', 'r',
		'{"kind":"refund","told_by":"person","source":"till","way":"cash","state":"done","amount":"7.30","currency":"MXN"}', 9)`)
	back := `"sale":"` + sale.Number.String() + `","all":true`
	c.act("till/returns", back).wants(409, "7.30")
	c.send("differences/1/dismiss", `{"reason":"booked again"}`).wants(200)
	c.act("till/returns", back).wants(201)
}
