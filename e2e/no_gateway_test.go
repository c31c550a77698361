package e2e

import (
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

const sqlAwaitsGateway = `SELECT count(*) FROM outbox WHERE status = 'review' AND cause = 'no_gateway'`

// No customer is mailed of a refund until a person or a gateway has paid it.
func TestNoMailOfARefundWithoutGateway(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	s := newMailShop(t, "")
	s.order("ORD-1")
	s.order("ORD-2")
	e2etest.Await(t, s.File, sqlAwaitsGateway, "2")
	s.wantMails()
	s.types("comanda targets list", "refund NOT CONNECTED")
	s.types("comanda config check", "no gateway: each refund needs attention")
	s.types("! comanda tickets retry 2 --confirm 'send again'", "no gateway is connected")
	s.types("curl -sS $URL/attention", "No gateway was connected", "or connect a gateway under Settings")
	s.types("curl -sS $URL/attention -H 'Accept-Language: es'", "No había pasarela conectada", "o conecte una pasarela en Ajustes")

	s.types("comanda tickets settle 1 --way cash --reason paid")
	s.wantMails("2154.00 MXN of order ORD-1")

	if err := s.server.EndGently(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.write("comanda.toml", e2etest.ReadText(t, s.term.dir+"/comanda.toml")+"\n[refund]\nurl = \""+s.serviceURL+"/refund\"\n")
	s.server = must(s.Serve(""))(t)
	s.wantMails("2154.00 MXN of order ORD-1")
	s.types("comanda tickets retry 2 --confirm 'send again'", "pending")
	s.wantMails("2154.00 MXN of order ORD-1", "2154.00 MXN of order ORD-2")
}

// A source in comanda's own format has no row among the sources, and ends the simulation of refunds all the same.
func TestNoSimulatedRefundBesideASender(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	p := shoptest.OnFile(t, e2etest.BuiltProgram(t))
	e2etest.WriteText(t, strings.TrimSuffix(p.File, ".db")+".toml", "[[source]]\nname = \"kiosk\"\npreset = \"comanda\"\nsignature = \"none\"\n")
	server := must(p.Serve(""))(t)
	order := harness.OrderBody("EVT-1", "ORD-1", "CUS-7", "2154.00", harness.Line{SKU: "SKU", Quantity: 1})
	must(p.Client.Do(t.Context(), "POST", server.URL+"/webhooks/kiosk/orders", order))(t)
	e2etest.Await(t, p.File, sqlAwaitsGateway, "1")
}
