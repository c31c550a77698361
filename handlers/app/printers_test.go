package app

import (
	"context"
	"errors"
	"net"
	"testing"

	"comanda/effects"
	"comanda/effects/egress"
)

// No connection is made: the network's dialer is a fake.
func TestPrintersAddressIsJudgedLikeATargets(t *testing.T) {
	network := printerNetwork(&effects.Network{Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("it was dialled")
	}})
	for address, isAllowed := range map[string]bool{
		"192.168.1.50:9100": true, "printer.lan:9100": true, "127.0.0.1:9100": true,
		"169.254.1.1:9100": false, "224.0.0.1:9100": false, "[fe80::1]:9100": false, "2130706433:9100": false,
	} {
		err := network.Check(address)
		if (err == nil) != isAllowed {
			t.Errorf("%s: %v", address, err)
		}
	}
	_, err := network.Dial(t.Context(), "tcp", "224.0.0.1:9100")
	if !errors.As(err, new(*egress.RefusedError)) {
		t.Errorf("the dialer judges no address: %v", err)
	}
}
