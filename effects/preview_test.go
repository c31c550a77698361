package effects

import (
	"strings"
	"testing"
	"time"

	"comanda/store/outbox"
)

// A preview is the request that Send makes, without the token, and is not sent.
func TestPreview(t *testing.T) {
	c := TargetConfig{Name: "refund", URL: "https://gateway.invalid/refunds?shop=1", Timeout: time.Second, Token: "HUSH"}
	c.CurrentToken = func() string { return "HUSH-2" }
	w := outbox.Work{AggregateID: "shop/1", Payload: `{"amount":5.00,"currency":"USD"}`, EffectKey: "refund:shop/1"}
	text, err := Preview(t.Context(), c, outbox.Outgoing{Work: w, LedgerType: outbox.LedgerRefund})
	if err != nil {
		t.Fatal(err)
	}
	for _, says := range []string{"POST https://gateway.invalid/refunds?shop=1 HTTP", "Idempotency-Key: refund:shop/1", "Bearer (hidden)", `"amount":5.00`} {
		if !strings.Contains(string(text), says) {
			t.Errorf("it lacks %q:\n%s", says, text)
		}
	}
	if strings.Contains(string(text), "HUSH") {
		t.Errorf("it shows the token:\n%s", text)
	}
}
