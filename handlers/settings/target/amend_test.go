package target

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"

	"comanda/store/outbox"
)

func TestAmendKeepsTheKeyThatSendWrote(t *testing.T) {
	const payload = `{"payment_intent":"pi_1","amount":5,"currency":"MXN","refs":{"payment":"pi_1","order":"1"}}`
	for _, c := range []struct{ kind, preset, amend, lost string }{
		{"effect", "stripe-refund", `. + { metadata: { shop: "centro" } }`, "comanda_key"},
		{"effect", "stripe-refund", `.metadata = { shop: $key }`, "comanda_key"},
		{"effect", "stripe-refund", `.metadata.shop = "centro"`, ""},
		{"effect", "stripe-refund", `{ refund: . }`, ""},
		{"refund", "stripe", `.metadata = { shop: "centro" }`, "comanda"},
		{"refund", "square", `.reason = "Returned goods"`, "reason"},
		{"refund", "square", `.reason += ", returned goods"`, "reason"},
		{"refund", "woocommerce", `del(.reason)`, ""},
		{"refund", "woocommerce", `del(.reason, .meta_data)`, "value"},
	} {
		text, err := PresetText(c.kind, c.preset)
		if err != nil {
			t.Fatal(err)
		}
		var config Config
		if err := toml.Unmarshal([]byte(text), &config); err != nil {
			t.Fatal(err)
		}
		config.Amend = c.amend
		d, err := New([]Config{config}, 0, "http://127.0.0.1", "")
		if err != nil {
			t.Fatal(err)
		}
		o := outbox.Outgoing{Work: outbox.Work{AggregateID: "1", Payload: payload}, Key: "key-7", LedgerType: c.kind}
		_, err = d.Request(o, []byte(`{"currency":"MXN"}`))
		isRefused := strings.Contains(fmt.Sprint(err), "amend removes or changes "+c.lost+",")
		if isRefused != (c.lost != "") || (c.lost == "" && err != nil) {
			t.Errorf("%s with %s: %v", c.preset, c.amend, err)
		}
	}
}
