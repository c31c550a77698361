package app

import (
	"comanda/effects"
	"comanda/handlers/till/printing"
)

// printerNetwork holds the addresses of receipt printers to the rules of targets, but for TLS, which printers lack.
func printerNetwork(network *effects.Network) printing.Network {
	return printing.Network{
		Check: func(address string) error {
			return effects.CheckAddress("the printer's address", "http://"+address, "", true)
		},
		Dial: network.PooledTransport(0).DialContext, // it judges each IP address that a name leads to
	}
}
