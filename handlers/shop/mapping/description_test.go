package mapping

import (
	"strings"
	"testing"

	"comanda/handlers/shop/order"
)

func described(t *testing.T, fields, lines string) *Sale {
	t.Helper()
	v, err := Decode([]byte(`{"order_id":"1","customer_id":null,"amount":"300.00","currency":"MXN",` + fields + `,"line_items":[` + lines + `]}`))
	if err != nil {
		t.Fatal(err)
	}
	result, err := (&Mapping{}).sale(v, order.Sender{})
	if err != nil {
		t.Fatal(err)
	}
	return result.Sale
}

func TestDescription(t *testing.T) {
	s := described(t, `"number":1003,"customer_name":" Ana\n Uno\u202e ","email":"ana@shop.example","shipping":{"name":"Post","total_minor":5800},
		"shipping_address":{"line1":"Calle 1","postal_code":6000}`,
		`{"sku":"MUG","quantity":1,"name":"Clay mug","price":"121","total":"121.00","tax":"16.69"},{"sku":"MUG","quantity":1,"price":"121.00","total":"121.00","tax":"16.69"}`)
	if want := (Buyer{Name: "Ana Uno", Email: "ana@shop.example", Shipping: Address{Line1: "Calle 1", PostalCode: "6000"}}); s.Buyer != want {
		t.Errorf("the buyer is %+v", s.Buyer)
	}
	kept, err := Read(s.JSON())
	if err != nil {
		t.Fatal(err)
	}
	if kept.Number != "1003" || kept.Shipping != (order.Sold{Name: "Post", Total: "58.00"}) ||
		kept.Order.Lines[0].Sold != (order.Sold{Name: "Clay mug", Price: "121.00", Total: "242.00", Tax: "33.38"}) {
		t.Errorf("the stored sale is %s", s.JSON())
	}
	if text := string(s.JSON()); strings.Contains(text, "Ana") || strings.Contains(text, "ana@") || strings.Contains(text, "Calle") {
		t.Errorf("the stored sale has personal data: %s", text)
	}
}

func TestOddDescriptionIsLeftOut(t *testing.T) {
	s := described(t, `"number":{},"customer_name":["Ana"],"email":true,"shipping":7,"billing_address":"none"`,
		`{"sku":"MUG","quantity":1,"name":"`+strings.Repeat("é", 300)+`","price":"1.005","total":"-3","tax":[]}`)
	if s.Number != "" || s.Buyer != (Buyer{}) || s.Order.Lines[0].Sold != (order.Sold{Name: strings.Repeat("é", 200)}) {
		t.Errorf("read %+v with the line %+v", s, s.Order.Lines[0])
	}
}
