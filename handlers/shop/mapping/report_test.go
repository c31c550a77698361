package mapping

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/schema/book"
	"comanda/schema/money"
)

func resultOf(t *testing.T, expression, body string) Result {
	t.Helper()
	r, err := mustCompile(t, Rules{Map: expression}).Map(t.Context(), Delivery{Body: []byte(body)}, shop)
	if err != nil {
		t.Fatalf("%s of %s: %v", expression, body, err)
	}
	return r
}

func wantReport(t *testing.T, of string, got *book.Report, want book.Report) {
	t.Helper()
	if diff := cmp.Diff(&want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", of, diff)
	}
}

func amountOf(text string) money.Amount {
	a, _ := money.Parse(text)
	return a
}

// record is a shop's refund that says nothing but its id and amount.
func record(id, amount, currency string) book.Movement {
	return book.Movement{Kind: book.Refunded, Teller: book.Shop, State: book.Reported, OwnID: id, Amount: amount, Currency: currency}
}

func TestAnOrdersReport(t *testing.T) {
	r := resultOf(t, with(`refunds, total: "4.5", updated_at: "2026-12-25T00:00:00Z", refs: { payment: "ch_1" }, payment_names: [ "pi_1", null, "", "ch_1" ]`), `{"refunds": [
		{"id": 1, "amount": "-0.10", "line_items": [{"sku": "A", "quantity": -1}, {"sku": null, "quantity": 1}, {"sku": "B", "quantity": 0}, {"sku": "A", "quantity": "0.5"}]},
		{"id": 2, "gateway_id": "re_2", "key": "K", "is": "pending", "amount_minor": 20, "at": 1798156800, "payment": "ch_1"},
		{"gateway_id": "du_3", "chargeback": true, "keyless": true, "amount": 0.4},
		{"id": 4, "is": "failed", "amount": "0.80"}]}`)
	total := amountOf("4.50")
	wantReport(t, "an order", r.Report, book.Report{Payments: []string{"ch_1", "pi_1"}, Complete: true, At: 1798156800_000, Total: &total, Movements: []book.Movement{
		{Kind: book.Refunded, Teller: book.Shop, State: book.Reported, OwnID: "1", Amount: "0.10", Currency: "USD", Lines: []book.Line{{SKU: "A", Quantity: amountOf("1.5")}}},
		{Kind: book.Refunded, Teller: book.Shop, Way: book.ByGateway, State: book.Pending, OwnID: "2", GatewayID: "re_2", Key: "K", Payment: "ch_1", Amount: "0.20", Currency: "USD", At: 1798156800_000},
		{Kind: book.Chargeback, Teller: book.Gateway, Way: book.ByGateway, State: book.Done, GatewayID: "du_3", Keyless: true, Amount: "0.40", Currency: "USD"},
		{Kind: book.Refunded, Teller: book.Shop, Way: book.ByGateway, State: book.Failed, OwnID: "4", Amount: "0.80", Currency: "USD"}}})
	if got := r.Sale.GivenBack.String(); got != "0.70" {
		t.Errorf("%s are given back, want 0.70", got)
	}
}

func TestSumsAndLists(t *testing.T) {
	const one = `{ id: 1, amount: "1.00" }`
	for fields, want := range map[string]book.Report{
		``:                                     {},
		`refunds: []`:                          {Complete: true},
		`refunds: [], refunds_complete: false`: {},
		`given_back: ["1.00", "0.50"]`:         {Movements: []book.Movement{sumOf("1.50", "USD")}},
		`given_back: "1.00", refunds: [` + one + `]`:                                   {Complete: true, NamedSum: new(amountOf("1.00")), Movements: []book.Movement{record("1", "1.00", "USD")}},
		`given_back: "3.00", refunds: [` + one + `]`:                                   {Complete: true, Movements: []book.Movement{record("1", "1.00", "USD"), sumOf("3.00", "USD")}},
		`refunds: [{ amount: "0.25" }, ` + one + `, { amount: "2.00", is: "failed" }]`: {Complete: true, Movements: []book.Movement{record("1", "1.00", "USD"), sumOf("1.25", "USD")}},
	} {
		wantReport(t, fields, resultOf(t, with(fields), `{}`).Report, want)
	}
}

func TestOddRefundsKeepTheirOrder(t *testing.T) {
	for refund, want := range map[string]book.Movement{
		`{"id": 1}`:                                         record("1", "", "USD"),
		`{"id": 1, "amount": "1,50"}`:                       record("1", "", "USD"),
		`{"id": 1, "amount": "1.005"}`:                      record("1", "", "USD"),
		`{"id": 1, "amount": {"v": 1}}`:                     record("1", "", "USD"),
		`{"id": 1, "amount": "-0.00"}`:                      record("1", "0.00", "USD"),
		`{"id": 1, "amount_minor": 150, "currency": "jpy"}`: record("1", "150", "JPY"),
		`{"id": 1, "amount": "1", "currency": "BTC"}`:       record("1", "", "BTC"),
		`{"id": 1, "amount": "1", "currency": "pesos"}`:     record("1", "", ""),
		`{"amount": "n/a"}`:                                 sumOf("", "USD"),
		`{"amount": "1", "currency": "EUR"}`:                sumOf("1.00", "EUR"),
	} {
		r := resultOf(t, with(`refunds: [.]`), refund)
		wantReport(t, refund, r.Report, book.Report{Complete: true, Movements: []book.Movement{want}})
		if !r.Sale.GivenBack.IsZero() {
			t.Errorf("%s counts as %s", refund, r.Sale.GivenBack)
		}
	}
}

func TestFaultsOfReports(t *testing.T) {
	for expression, want := range map[string]string{
		with(`refunds: {}`):                                                        "refunds must be an array, not an object with 0 fields",
		with(`refunds: [5]`):                                                       "refunds[0] must be an object, not the number 5",
		with(`refunds: [range(5001) | {}]`):                                        "refunds must hold at most 5000 entries, not 5001",
		with(`refunds: [{ total: "1" }]`):                                          `refunds[0] has a field "total" that means nothing here`,
		with(`refunds: [{ id: 1, is: "ok" }]`):                                     `refunds[0].is must be "done", "pending" or "failed"`,
		with(`refunds: [{ id: "a\nb" }]`):                                          "refunds[0].id must have at most 500 bytes and no control characters",
		with(`refunds: [{ amount: (0.1 + 0.2) }]`):                                 "refunds[0].amount was reckoned with",
		with(`refunds: [{ amount: "1", amount_minor: "100" }]`):                    "refunds[0].amount and amount_minor are both there",
		with(`refunds: [{ line_items: [{ quantity: (1 + 1) }] }]`):                 "refunds[0].line_items[0].quantity was reckoned with",
		with(`payment_names: [{}]`):                                                "payment_names[0] must be a text or a whole number",
		with(`deposit: "5.01"`):                                                    "deposit is 5.01, more than the amount of 5.00",
		with(`outstanding_minor: "501"`):                                           "outstanding is 5.01, more than the amount of 5.00",
		with(`outstanding: "-1"`):                                                  "outstanding must be a plain decimal number",
		with(`deposit: "1", outstanding: "4"`):                                     "deposit and outstanding are both there",
		with(`amount: plus("1"; 1 + 1)`):                                           "map stopped: a number of plus was reckoned with",
		with(`amount: minus("1"; "x")`):                                            "map stopped: minus needs plain decimal numbers",
		with(`amount: times("4294967296"; "4294967296")`):                          "map stopped: times gives a number that is too large",
		with(`amount: share("1"; "1"; "0"; "MXN")`):                                "map stopped: share can't divide by 0",
		`gone({ order_id: 1 })`:                                                    `is must be "cancelled", "trashed", "refunded" or "released", not null`,
		`gone({ order_id: 1, is: "refunded", refunds: [{ id: 1, amount: "1" }] })`: "refunds[0].amount is there and no currency",
		`gone("1")`: "gone was given the text",
	} {
		if got := mapped(t, expression, `{}`); !strings.HasPrefix(got, want) {
			t.Errorf("%s:\n got %s\nwant %s", expression, got, want)
		}
	}
}

func TestDeposits(t *testing.T) {
	for fields, want := range map[string]string{
		`deposit: "1.5"`:                      `"unpaid":true,"deposit":"1.50",`,
		`outstanding_minor: "350"`:            `"unpaid":true,"deposit":"1.50",`,
		`deposit: minus(plus(.a; .b); "0.3")`: `"unpaid":true,`,
		`outstanding: "5.00"`:                 `"unpaid":true,`,
		`deposit: "5", unpaid: true`:          ``,
		`outstanding: (.none // 0)`:           ``,
	} {
		want = `{"order_id":"shop/1","customer_id":"shop/7","amount":"5.00","currency":"USD",` + want + `"line_items":[]}`
		if got := mapped(t, with(fields), `{"a": 0.1, "b": 0.2}`); got != want {
			t.Errorf("%s:\n got %s\nwant %s", fields, got, want)
		}
		if read, err := Read([]byte(want)); err != nil || string(read.JSON()) != want {
			t.Errorf("%s is not read back: %v", want, err)
		}
	}
}

func TestGoneReadsNoStateOutOfItsReason(t *testing.T) {
	none := &book.StockOut{None: true}
	for expression, want := range map[string]book.Report{
		`gone(1; "refunded")`:                                                                       {Ends: book.Cancelled, Out: none},
		`gone(1; "refunded"; null)`:                                                                 {Ends: book.Cancelled, Out: none},
		`gone(1; "cancelled"; "P")`:                                                                 {AllBack: true, Payments: []string{"P"}},
		`gone({ order_id: 1, is: "cancelled", payment: "P" })`:                                      {Ends: book.Cancelled, Out: none, Payments: []string{"P"}},
		`gone({ order_id: 1, is: "released", why: "refunded" })`:                                    {Ends: book.Released, Out: none},
		`gone({ order_id: 1, is: "refunded", refunds: [] })`:                                        {AllBack: true, Complete: true},
		`gone({ order_id: 1, is: "refunded", currency: "usd", refunds: [{ id: 2, amount: "5" }] })`: {Complete: true, Movements: []book.Movement{record("2", "5.00", "USD")}},
	} {
		wantReport(t, expression, resultOf(t, expression, `{}`).Report, want)
	}
}

func TestStockOut(t *testing.T) {
	counts := &book.StockOut{Counted: []book.Line{{SKU: "A", Quantity: amountOf("2")}, {SKU: "B"}}, Uncounted: []book.Line{{SKU: "C"}}}
	for fields, want := range map[string]*book.StockOut{
		`is: "trashed"`: nil,
		`is: "trashed", stock_out: [{sku: "A", quantity: "2", retaken: "1"}]`:                                              {Counted: counts.Counted[:1], Retaken: []book.Line{{SKU: "A", Quantity: amountOf("1")}}},
		`is: "cancelled", stock_out: "unchanged"`:                                                                          nil,
		`is: "cancelled", stock_out: [{sku: "A", quantity: "2"}, {sku: "B", quantity: "-1"}, {sku: "C"}, {quantity: "1"}]`: counts,
	} {
		got := resultOf(t, `gone({ order_id: 1, `+fields+` })`, `{}`).Report.Out
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", fields, diff)
		}
	}
	for _, wrong := range []string{`"all"`, `[{sku: "A", quantity: "two"}]`, `[{sku: "A", quantity: "2", retaken: "one"}]`} {
		_, err := mustCompile(t, Rules{Map: with(`stock_out: ` + wrong)}).Map(t.Context(), Delivery{Body: []byte(`{}`)}, shop)
		if err == nil || !strings.Contains(err.Error(), "stock_out") {
			t.Errorf("%s: %v", wrong, err)
		}
	}
}

func TestNewsIsOneMovement(t *testing.T) {
	for body, want := range map[string]book.Movement{
		`{"refund": "re_1", "state": "succeeded"}`:           {Teller: book.Gateway, Way: book.ByGateway, State: book.Done, GatewayID: "re_1"},
		`{"state": "odd", "amount": "x", "currency": "USD"}`: {Teller: book.Gateway, Way: book.ByGateway, State: book.Pending, Currency: "USD"},
		`{"id": 2, "state": "refunded"}`:                     {Teller: book.Shop, State: book.Reported, OwnID: "2"},
		`{"id": 2, "state": "cancelled"}`:                    {Teller: book.Shop, State: book.Failed, OwnID: "2"},
		`{"id": 2, "state": "refunded", "is": "done"}`:       {Teller: book.Shop, Way: book.ByGateway, State: book.Done, OwnID: "2"},
	} {
		want.Kind = book.Refunded
		wantReport(t, body, resultOf(t, `news(.)`, body).Report, book.Report{Movements: []book.Movement{want}})
	}
}
