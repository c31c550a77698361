package vendors

import (
	"fmt"
	"strings"
	"testing"
)

// The answers are those of a real WooCommerce.
func TestWooCommercesTrueCauses(t *testing.T) {
	for _, preset := range []string{"refund/woocommerce", "inventory/woocommerce", "release/woocommerce", "effect/woocommerce-cancel"} {
		r := newRig(t, preset)
		for _, c := range []struct {
			status       int
			answer, want string
		}{
			{301, ``, "permalinks are set to Plain"},
			{401, `{"code":"woocommerce_rest_cannot_batch"}`, "only over https"},
			{401, `{"code":"woocommerce_rest_authentication_error","message":"The API key provided does not have write permissions."}`, "may only read"},
			{401, `{"code":"woocommerce_rest_authentication_error","message":"Consumer secret is invalid."}`, "wrong or revoked"},
		} {
			_, detail := r.outcome(t, "send", c.status, c.answer)
			_, err := r.Try(t.Context())
			if tried := r.seen[len(r.seen)-1]; !strings.Contains(detail, c.want) || !strings.Contains(fmt.Sprint(err), c.want) || tried.Method != "POST" || !strings.HasSuffix(tried.Path, "/batch") {
				t.Errorf("%s: a send says %q and %v says %q, want %q", preset, detail, tried, err, c.want)
			}
		}
	}
	outcome, detail := newRig(t, "refund/woocommerce").outcome(t, "send", 500, `{"code":"woocommerce_rest_cannot_create_order_refund","message":"No funds.","data":500}`)
	if outcome != "unknown" || !strings.Contains(detail, "has declined the refund: No funds.") {
		t.Errorf("a declined refund is %s: %s", outcome, detail)
	}
}
