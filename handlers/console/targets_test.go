package console

import (
	"net/url"
	"testing"

	"comanda/store/outbox"
)

// The console knows these targets from the file alone.
func TestTargetsOfTheSettings(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.decide("ORD-1")
	s.update(func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "refund", URL: outbox.SeveralGateways}, {Name: "refund.stripe", URL: "http://127.0.0.1/a"}, {Name: "receipt", URL: "http://127.0.0.1/b"}}, "test")
		if err == nil {
			_, err = tx.InsertTickets(outbox.NewTicket{AggregateID: "ORD-2", EffectType: "receipt", Payload: "{}", Key: "receipt:ORD-2"})
		}
		return err
	})
	cutOff := func(name string) { s.update(func(tx *outbox.Tx) error { return tx.Offline(name, true) }) }
	cutOff("refund.stripe")
	s.get("/").wants(200, "The gateway (stripe) is out of reach")
	s.get("/attention").wants(200, "all goes out by itself")
	s.update(func(tx *outbox.Tx) error { // a 500 of a gateway without keys
		crashed := outbox.Reply{Evidence: outbox.Unknown, Status: 500, Unreachable: true}
		_, err := tx.NoteTry(outbox.Try{Scope: outbox.RealTarget("refund.stripe", "http://127.0.0.1/a"), Reply: crashed, Probe: true})
		return err
	})
	for _, page := range []string{"/attention", "/relay"} {
		s.get(page).wants(200, "Other tickets wait", "Try the next ticket")
	}
	cutOff("receipt")
	s.get("/").wants(200, "All services are out of reach", "nothing lost · ").lacks("Internet")
	s.do("POST", "/targets/receipt", url.Values{"do": {"pause"}}).wants(303)
	s.get("/").wants(200, "“receipt” is paused")
	s.lang = "es"
	s.get("/relay").wants(200, "reembolso (stripe)", `action="/targets/refund.stripe"`)
}
