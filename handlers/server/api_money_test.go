package server

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func (a answered) money() {
	r := a.r
	r.setCredit("5000.00")
	r.post(body("E-1", "ORD-1", "100.00", `[{"sku":"A","quantity":2}]`))
	const order, paid = "/api/orders/ORD-1", `{"id":"x","do":"paid","return":"a","way":"cash","reference":"81"}`
	a.do("POST", order+"/refunds", `{"id":"a","amount":30}`, 201)
	for _, c := range []struct {
		path, body string
		status     int
		says       string
	}{
		{"/acts?preview=1", paid, 200, "if you do this, 30.00 MXN counts as paid back"},
		{"/acts", `{"id":"x","do":"paid","return":"a","way":"cash","shown":"20"}`, 409, "changed"},
		{"/acts", paid, 201, `"given_back":"30.00"`},
		{"/acts", paid, 200, `"repeat":true`},
		{"/acts", `{"id":"x","do":"note","amount":1}`, 409, "id_taken"},
		{"/acts", `{"do":"note","amount":1}`, 400, "counts once"},
		{"/acts", `{"id":"y","do":"pay"}`, 400, "no act"},
		{"/acts", `{"id":"y","do":"note","amount":1,"way":"simulated"}`, 400, "no way"},
		{"/acts", `{"id":"y","do":"note","amount":-1}`, 400, "above 0"},
		{"/acts", `{"id":"y","do":"note","amount":null}`, 400, "amount"},
		{"/acts", `{"id":"y","do":"rest","return":"a","amount":1}`, 400, "takes no amount"},
		{"/acts", `{"id":"y","do":"yes","question":"instead:1:1"}`, 409, "lapsed"},
		{"/acts", `{"id":"y","do":"note","amount":"5.50","way":"transfer","line_items":[{"sku":"A","quantity":1}]}`, 201, `"left":"64.50"`},
		{"/refunds", `{"id":"b","amount":4.5,"reference":"82"}`, 400, "which way"},
		{"/refunds", `{"id":"b","amount":4.5,"way":"cash","reference":"82"}`, 201, "in cash"},
	} {
		a.do("POST", order+c.path, c.body, c.status).wants(c.status, c.says)
	}
	a.do("GET", order+"/statement", "", 200).wants(200, `"given_back":"40.00"`, `"owed_to_customer":"0.00"`)
	a.do("GET", order, "", 200)
	a.news()
	a.do("GET", "/api/orders/none/statement", "", 404)
	a.do("POST", "/api/orders/none/acts", paid, 404)
}

// news answers a question about two reports.
func (a answered) news() {
	const order = "/api/orders/ORD-1"
	told := func(m book.Movement) book.Question {
		err := a.r.db.Update(a.r.t.Context(), func(tx *outbox.Tx) error {
			return shop.In(tx).Book("ORD-1", "shop", book.Report{Movements: []book.Movement{m}})
		})
		if err != nil {
			a.r.t.Fatal(err)
		}
		var asked struct{ Questions []book.Question }
		a.do("GET", order+"/statement", "", 200).wants(200, `"news":[{`).into(&asked)
		return asked.Questions[0]
	}
	a.do("POST", order+"/refunds", `{"id":"c","amount":9}`, 201)
	old := told(book.Movement{Teller: book.Gateway, State: book.Done, Amount: "9", GatewayID: "re_1"})
	q := told(book.Movement{Teller: book.Shop, Amount: "9", OwnID: "7"})
	a.do("POST", order+"/acts", fmt.Sprintf(`{"id":"n","do":"no","question":%q}`, old.ID), 409)
	yes := fmt.Sprintf(`{"id":"n","do":"yes","question":%q,"refund":%d}`, q.ID, q.News[1].Refund)
	a.do("POST", order+"/acts", yes, 201).wants(201, `"given_back":"49.00"`, `"owed_to_customer":"0.00"`) // the record is still the copy of re_1
}

// Of several people who answer a question at once, one is heard.
func TestAQuestionIsAnsweredOnce(t *testing.T) {
	r := newRig(t)
	r.setCredit("5000.00")
	r.post(body("E-1", "ORD-1", "100.00", oneLine))
	post := func(path, body string) reply {
		return r.do("POST", "/api/orders/ORD-1"+path, body, "Content-Type", "application/json")
	}
	post("/refunds", `{"id":"a","amount":30}`).wants(201)
	if err := r.db.Update(t.Context(), func(tx *outbox.Tx) error {
		return shop.In(tx).Book("ORD-1", "pay", book.Report{Movements: []book.Movement{{Kind: book.Refunded, Teller: book.Gateway, State: book.Done, Amount: "30", GatewayID: "re_1"}}})
	}); err != nil {
		t.Fatal(err)
	}
	var asked struct{ Questions []book.Question }
	r.get("/api/orders/ORD-1/statement").wants(200, `"topic":"instead"`).into(&asked)
	statuses := make([]int, 6)
	var all sync.WaitGroup
	for i := range statuses {
		all.Go(func() {
			statuses[i] = post("/acts", fmt.Sprintf(`{"id":"p%d","question":%q,"do":%q}`, i, asked.Questions[0].ID, asked.Questions[0].Answers[i%2])).status
		})
	}
	all.Wait()
	slices.Sort(statuses)
	if !slices.Equal(statuses, []int{201, 409, 409, 409, 409, 409}) {
		t.Errorf("the answers got %v", statuses)
	}
}
