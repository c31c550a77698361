package till

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestLackingRights(t *testing.T) {
	tenPerCent := Rights{MaxDiscount: amount("10"), Granted: RightPrice}
	for _, c := range []struct {
		rights      Rights
		line, lacks string
	}{
		{Rights{}, `{"sku":"P","quantity":3}`, ""},
		{Rights{}, `{"sku":"P","price":"19.99"}`, ""},
		{Rights{}, `{"sku":"K","amount":"0.20"}`, ""}, // 2 g, which are worth 0.27
		{Rights{}, `{"sku":"V","price":"1"}`, ""},
		{Rights{}, `{"sku":"P","discount":"0.01"}`, "discount"},
		{Rights{}, `{"sku":"P","price":"25"}`, "price"},
		{Rights{}, `{"sku":"P","price":"19"}`, "discount price"},
		{Rights{}, `{"name":"Flete","price":"30"}`, "free_line"},

		{tenPerCent, `{"sku":"P","discount":"10%"}`, ""}, // 17.991 is rounded down
		{tenPerCent, `{"sku":"P","discount":"2.01"}`, "discount"},
		{tenPerCent, `{"sku":"K","quantity":"0.125","discount":"10%"}`, ""},
		{tenPerCent, `{"sku":"Y","quantity":"0.5","discount":"10%"}`, ""},
		{tenPerCent, `{"sku":"P","price":"18.50"}`, ""},
		{tenPerCent, `{"sku":"P","discount":"8%"}`, ""},
		{tenPerCent, `{"sku":"P","price":"18.50","discount":"8%"}`, "discount"},
		{tenPerCent, `{"sku":"P","price":"40","discount":"50%"}`, ""},
		{tenPerCent, `{"sku":"P","price":"0"}`, "discount"},
		{tenPerCent, `{"sku":"P","price":"17.99","quantity":1000}`, "discount"},
		{tenPerCent, `{"sku":"K","price":"0.01","quantity":"0.4"}`, "discount"}, // its total is 0
		{tenPerCent, `{"sku":"K","amount":"50","price":"119.70"}`, ""},          // 0.418 kg would be 50.03
		{tenPerCent, `{"sku":"K","amount":"50","price":"119"}`, "discount"},
		{tenPerCent, `{"sku":"K","amount":"50","price":"125","discount":"5%"}`, "discount"},
		{tenPerCent, `{"sku":"V","price":"100","discount":"11%"}`, "discount"},

		{DefaultRights(), `{"sku":"P","price":"0"},{"name":"Flete","price":"30","discount":"100%"}`, ""},
	} {
		var cart Cart
		if err := json.Unmarshal([]byte(`{"id":"1","currency":"","line_items":[`+c.line+`]}`), &cart); err != nil {
			t.Fatal(err)
		}
		sale, err := cart.Price(shelf, Shop{Currency: "MXN"})
		if err != nil {
			t.Fatalf("%s: %v", c.line, err)
		}
		if got := strings.Join(c.rights.Lacking(sale, cart.Lines).Names(), " "); got != c.lacks {
			t.Errorf("%s with %v lacks %q, want %q", c.line, c.rights, got, c.lacks)
		}
	}
}

// A retry may come from another cashier, after a switch.
func TestDigestNamesNoCashier(t *testing.T) {
	cart := Cart{Request: Request{ID: "1", Who: "eva", Cashier: Cashier{Name: "eva"}}, Lines: []CartLine{{SKU: "P"}}}
	const released = "ea9233a30837b6c1de9459effc8cdd8a"
	if got := cart.Digest(); got != released {
		t.Errorf("the digest is %s, want %s", got, released)
	}
}
