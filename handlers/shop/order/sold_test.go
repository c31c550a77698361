package order

import (
	"strings"
	"testing"
)

func TestLinesKeepWhatTheyWereSoldAs(t *testing.T) {
	decode := func(lines string) *Order {
		o, err := Decode([]byte(`{"event_id":"E","order_id":"O","customer_id":"C","amount":50,"currency":"MXN","line_items":[` + lines + `]}`))
		if err != nil {
			t.Fatalf("%s: %v", lines, err)
		}
		return o
	}
	const one, two = `{"sku":"A","quantity":1,`, `{"sku":"A","quantity":2,`
	plain := decode(`{"sku":"A","quantity":2}`)
	for lines, want := range map[string]Sold{
		two + `"name":" Caf\u00e9 \"1\" ","price":25,"total":"50.0","tax":6.9e0}`:                   {`Café "1"`, "25.00", "50.00", "6.90"},
		two + `"name":7,"price":"free","total":-1,"tax":{"rate":16}}`:                               {},
		two + `"name":null,"price":0.125,"total":1e40,"tax":[]}`:                                    {},
		two + `"name":"a\u0000b","price":0}`:                                                        {Price: "0.00"},
		two + `"name":"\ud800"}`:                                                                    {},
		two + `"name":"` + strings.Repeat("ñ", 201) + `"}`:                                          {},
		two + `"Name":"A","PRICE":1}`:                                                               {},
		one + `"price":25,"total":25,"tax":1},` + one + `"name":"B","price":25,"total":20,"tax":2}`: {"B", "25.00", "45.00", "3.00"},
		one + `"name":"A","price":25,"total":25},` + one + `"name":"B","price":20,"tax":2}`:         {Name: "A"},
	} {
		o := decode(lines)
		if got := o.Lines[0].Sold; got != want {
			t.Errorf("%.100s: got %+v, want %+v", lines, got, want)
		}
		var read Line
		if err := read.UnmarshalJSON([]byte(o.Lines[0].Kept())); err != nil || read != plain.Lines[0] {
			t.Errorf("%.100s is read back as %+v, %v", lines, read, err)
		}
		if o.Digest() != plain.Digest() || o.Lines[0].JSON() != plain.Lines[0].JSON() || Differs(o, plain) != nil {
			t.Errorf("%.100s is another order, or has another ticket", lines)
		}
	}
}
