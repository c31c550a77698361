package mapping

import (
	"errors"
	"strings"
	"testing"
)

const strayMap = `if .state != "paid" then skip(.state) else
	{ order_id: .id, customer_id: .customer, amount: .total, currency: "MXN", unpaid: (.way == "Crédito"), refs: { payment },
	  customer_name: .name, shipping_address: { city }, refunds: [ { id: .refund, amount: .back } ],
	  line_items: [ { sku, quantity: "1", name: .article } ] } end`

const strayBody = `{"state":"paid","id":"ID","customer":"CUS","total":"100.00","way":"Crdito","payment":"PAY","name":"Jos Peña","city":"Len",
	"refund":"RE","back":"20.00","sku":"SKU","article":"Caf","unused":"x"}`

func TestStrayBytes(t *testing.T) {
	m := mustCompile(t, Rules{Map: strayMap})
	body := strings.NewReplacer("Jos", "Jos\xe9", "Len", "Le\xf3n", "Caf", "Caf\xe9", `"x"`, "\"\xff\"").Replace(strayBody)
	r, err := m.Map(t.Context(), Delivery{Body: []byte(body)}, shop)
	if err != nil {
		t.Fatal(err)
	}
	if got := r.Sale.Buyer.Name + ", " + r.Sale.Buyer.Shipping.City + ", " + r.Sale.Order.Lines[0].Sold.Name; got != "José Peña, León, Café" {
		t.Errorf("the names are %s", got)
	}

	for good, bad := range map[string]string{"ID": "ID\xe9", "CUS": "CUS\xe9", "PAY": "PAY\xe9", "RE": "RE\xe9", "SKU": "SKU\xe9",
		"100.00": "10\xa00.00", "20.00": "2\xa00.00", "paid": "pa\xe9id", "Crdito": "Cr\xe9dito"} {
		body := strings.Replace(strayBody, `"`+good+`"`, `"`+bad+`"`, 1)
		r, err := m.Map(t.Context(), Delivery{Body: []byte(body)}, shop)
		if err == nil {
			t.Errorf("%q is taken: %+v", bad, r)
		}
		if good == "ID" && r.OrderID != "" {
			t.Errorf("%q is taken for the order %s", bad, r.OrderID)
		}
		if good == "SKU" && r.OrderID != "shop/ID" {
			t.Errorf("the refunds of %q wait for it", r.OrderID)
		}
	}
}

func TestStrayBytesAreAskedForNowhere(t *testing.T) {
	m := mustCompile(t, Rules{Ask: `@uri "/orders/\(.id)"`, Map: with(`customer_name: $asked.name`)})
	if _, _, err := m.Lookup(t.Context(), Delivery{Body: []byte("{\"id\":\"1\xe9\"}")}); !errors.Is(err, errStrayBytes) {
		t.Errorf("the look-up ends with %v", err)
	}
	r, err := m.Map(t.Context(), Delivery{Body: []byte(`{"id":"1"}`), Asked: []byte("{\"name\":\"Jos\xe9\"}")}, shop)
	if err != nil {
		t.Fatal(err)
	}
	if r.Sale.Buyer.Name != "José" {
		t.Errorf("the answer's name is %q", r.Sale.Buyer.Name)
	}
}

func TestPartsOfABatchKeepTheirStrayBytes(t *testing.T) {
	parts, err := mustCompile(t, Rules{Each: ".[]", Map: "."}).Split(t.Context(), []byte("[\"a\xe9\",\"a\xe8\",\"é\"]"))
	if err != nil {
		t.Fatal(err)
	}
	if len(parts) != 3 || string(parts[0])+string(parts[1])+string(parts[2]) != "\"a\xe9\"\"a\xe8\"\"é\"" {
		t.Errorf("%q", parts)
	}
}
