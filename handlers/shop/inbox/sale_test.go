package inbox

import (
	"fmt"
	"strings"
	"testing"

	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/store/lab/testrun"
)

// A payment that the shop names only later is decided once all the same.
func TestPaymentNamedLater(t *testing.T) {
	for name, c := range map[string]struct {
		bodies []string
		want   string
	}{
		"before the other order": {[]string{`{"id":1}`, `{"id":1,"payment":"p"}`, `{"id":2,"payment":"p"}`}, "decided shop/1; known shop/1; held shop/2 same payment | "},
		"after the other order":  {[]string{`{"id":2,"payment":"p"}`, `{"id":1}`, `{"id":1,"payment":"p"}`}, "decided shop/2; decided shop/1; known shop/1 same payment | "},
		"and then no more":       {[]string{`{"id":1,"payment":"p","given_back":"1.00"}`, `{"id":1,"given_back":"1.00"}`, `{"id":2,"payment":"p"}`}, "held shop/1 given back; held shop/1 given back; held shop/2 same payment | "},
		"no more once decided":   {[]string{`{"id":1,"payment":"p"}`, `{"id":1,"amount":"6.00"}`, `{"id":2,"payment":"p"}`}, "decided shop/1; known shop/1 says otherwise: [amount]; held shop/2 same payment | "},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, shopSource(t))
			for _, body := range c.bodies {
				r.deliver(body)
			}
			if got := r.outcome(); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}

// The second order under the longest id finds room in the file too.
func TestLongIDUsedAgain(t *testing.T) {
	r := newRig(t, shopSource(t))
	id := strings.Repeat("é", 95)
	r.deliver(`{"id":"`+id+`","payment":"p"}`, `{"id":"`+id+`","payment":"q"}`)
	r.wants("decided shop/" + id + "; held shop/" + id[:2*93] + "~2 other payment | ")
}

// A part refund at the shop counts whether it is delivered after the paid order or before it, also behind a long queue.
func TestPartRefundInAnyOrder(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	t.Parallel()
	const paid, part = `{"id":1}`, `{"id":1,"given_back":"2.00"}`
	var queue []string
	for i := range passDeliveries + passPage {
		queue = append(queue, fmt.Sprintf(`{"id":"q%d"}`, i))
	}
	for name, bodies := range map[string][]string{
		"after":          {paid, part},
		"before":         {part, paid},
		"behind a queue": {"[" + paid + "," + strings.Join(queue, ",") + "," + part + "]"},
	} {
		r := newRig(t, shopSource(t))
		r.deliver(bodies...)
		would, err := triage.Choice{Orders: []string{"shop/1"}, Do: triage.ChooseRefund}.Preview(t.Context(), r.db)
		if want := "this gives back the money of 1 order: 3.00 USD"; err != nil || would.Text != want {
			t.Errorf("%s: %q, %v; want %q", name, would.Text, err, want)
		}
	}
}

func TestTwoPaymentsAtAGatewayInOneSecond(t *testing.T) {
	r := newRig(t, shopSource(t, func(c *source.Config) {
		c.Map = `{order_id: 1, customer_id: null, amount: "5.00", currency: "MXN", created_at: "2100-01-01T00:00:00Z", line_items: [],
			refs: {order: "1", payment, gateway: "adyen"}}`
	}))
	r.inbox.sources["shop"].Preset = "adyen"
	r.deliver(`{"payment":"p"}`, `{"payment":"q"}`)
	r.wants("decided shop/1; held shop/1~2 other payment | ")
}
