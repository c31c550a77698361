package effects

import (
	"testing"

	"comanda/store/outbox"
)

// No page asks a service for JSON with a refusal, so its lack must not read as the cause.
func TestEmptyRefusalIsToldByItsStatus(t *testing.T) {
	e := rawGateway(t, answers(422, ""))
	r := NewTarget(TargetConfig{URL: e.url, Timeout: neverReached}, nil).Send(t.Context(), outbox.Request{Key: "refund:ORD-1", Body: []byte(`{}`)})
	if r.Detail != "422 Unprocessable Entity" {
		t.Errorf("its detail is %q", r.Detail)
	}
}
