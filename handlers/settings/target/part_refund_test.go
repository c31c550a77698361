package target

import (
	"errors"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"

	"comanda/store/outbox"
	"comanda/store/shop"
)

func TestTableForWholeRefundsCarriesNoPart(t *testing.T) {
	d, err := New([]Config{{Send: `{order_id}`, Found: `"done"`}}, 0, "http://127.0.0.1/", "/orders/{order_id}/refund")
	if err != nil {
		t.Fatal(err)
	}
	for kind, fits := range map[string]bool{outbox.LedgerRefund: true, outbox.LedgerPartRefund: false} {
		o := outbox.Outgoing{Work: outbox.Work{AggregateID: "O", Payload: shop.RefundPayload("5.00", "MXN")}, Key: "k", LedgerType: kind}
		if _, err := d.Request(o, nil); (err == nil) != fits {
			t.Errorf("the letter of a %s: %v", kind, err)
		}
		if _, err := d.Lookup(o); (err == nil) != fits {
			t.Errorf("the lookup of a %s: %v", kind, err)
		}
	}
}

func TestPresetsCarryAPart(t *testing.T) {
	const asked = `{"currency":"MXN","data":{"order":{"transactions":[{"id":"t","gateway":"g","kind":"SALE","status":"SUCCESS"}]}}}`
	o := outbox.Outgoing{Work: outbox.Work{AggregateID: "O", Payload: shop.RefundPayload("0.75", "MXN")}, Key: "k", LedgerType: outbox.LedgerPartRefund, SaleRefs: `{"payment":"p","order":"1"}`}
	for _, name := range Presets("refund") {
		text, err := PresetText("refund", name)
		c := Config{With: map[string]string{"merchant": "m"}}
		var flags struct {
			Lookup string `toml:"lookup-url"`
		}
		err = errors.Join(err, toml.Unmarshal([]byte(text), &c), toml.Unmarshal([]byte(text), &flags))
		d, unfit := New([]Config{c}, 0, "http://127.0.0.1", flags.Lookup)
		if err != nil || unfit != nil {
			t.Fatal(name, err, unfit)
		}
		if l, err := d.Request(o, []byte(asked)); err != nil || (l.Mapped && !strings.Contains(string(l.Body), "75")) || !d.looksUpByKey() {
			t.Errorf("%s: %s, %v; by key: %t", name, l.Body, err, d.looksUpByKey())
		}
	}
}
