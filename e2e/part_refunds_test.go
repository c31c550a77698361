package e2e

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// Equal parts of one order reach the gateway and the warehouse once each, wherever the relay is killed on the way.
func TestPartRefundsSurviveKills(t *testing.T) {
	testrun.Long(t, "kills relays")
	t.Parallel()
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	s := must(p.Serve("", "--no-relay"))(t)
	if err := p.Client.Credit(t.Context(), s.URL, "CUS-8", "50000.00"); err != nil {
		t.Fatal(err)
	}
	w := must(p.World("24h"))(t)
	must(p.Client.Order(t.Context(), s.URL, harness.OrderBody("E", "O", "CUS-8", "100.00", harness.Line{SKU: "A", Quantity: 4})))(t)
	drain := func() {
		r := must(p.Relay("relay", "", append(toWarehouse(p, w), "--retry-budget", "12")...))(t)
		if err := p.UntilDrained(t.Context()); err != nil {
			t.Fatal(err)
		}
		r.ExpectEnd()
		r.Kill()
		<-r.Gone
	}
	refund := func(want int, id string, more ...string) {
		t.Helper()
		if _, stderr, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), append([]string{"order", "refund", "O", "25", "--db", p.File, "--id", id}, more...)...); code != want {
			t.Fatalf("refund %s exits %d, want %d: %s", id, code, want, stderr)
		}
	}
	refund(1, "previewed")
	refund(0, "stock", "--article", "A=1", "--restock", "--yes")
	drain()
	want := map[string]int{"inventory:O:A": 1, "part_refund:O:stock": 1, "release:O:A:stock": 1}
	for i, point := range []string{"relay.claimed", "effect.before_send", "effect.after_send"} {
		id := fmt.Sprint(i)
		refund(0, id, "--yes")
		r := must(p.Relay("relay", point+":1", toWarehouse(p, w)...))(t)
		r.ExpectEnd()
		<-r.Gone
		refund(0, id, "--yes")
		drain()
		want["part_refund:O:"+id] = 1
	}
	refund(1, "too much", "--yes")
	if did := worldEffects(t, w); !maps.Equal(did, want) {
		t.Errorf("the world did %v, want %v", did, want)
	}
	if v := receiptOf(t, p, "O").Lines; !strings.Contains(strings.Join(v, "\n"), "100.00 of 100.00 MXN in 4 part refunds, 4 done: paid out effectively once") {
		t.Error(v)
	}
}
