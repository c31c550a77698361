package settings

import (
	"bytes"
	"log/slog"
	"net"
	"strings"
	"testing"

	"comanda/handlers/endpoint"
)

// An address for webhooks alone is where a tunnel ends: any stranger may send orders, unless they have to be signed.
func TestOpenWebhookAddressIsTold(t *testing.T) {
	var all []endpoint.Endpoint
	for range 2 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		all = append(all, endpoint.Endpoint{Listener: l, Base: "http://" + l.Addr().String()})
	}
	for told, senders := range map[bool][]SenderConfig{true: nil, false: {{SecretFile: "orders.secret"}}} {
		var log bytes.Buffer
		ServeConfig{Addr: "127.0.0.1:0", Webhooks: WebhookConfig{Senders: senders}}.LogListening(slog.New(slog.NewTextHandler(&log, nil)), all, "comanda.db", nil, false)
		if n := strings.Count(log.String(), "may send orders"); n != map[bool]int{true: 1}[told] {
			t.Errorf("with the senders %v it is told %d times:\n%s", senders, n, log.String())
		}
	}
}
