package target

import (
	"errors"
	"strings"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// A refund's table with the formula record can also have its shop record money that went back by hand.

// route is the index of the table that takes the tickets of a gateway, or the records of a source; -1 if there is none.
func (d *Dialect) route(gateway string) int {
	source, isRecord := strings.CutPrefix(gateway, shop.RecordRoute)
	if !isRecord {
		return Route(d.family, gateway)
	}
	if d.Recorders[source] == nil {
		return -1
	}
	return d.Recorders[source].index
}

var errNoRecorder = errors.New("nothing was sent: no gateway of the settings records refunds at this order's shop: record it there by hand, unless its payment plug-in pays out manual refunds")

// mayPay is the result of the formula record for an order at which a record is not known to be harmless.
const mayPay = "may pay"

// mayPayError is that result as an error. The relay knows it by its method, and leaves the record to a person.
type mayPayError struct{}

func (mayPayError) Error() string { return "the order's payment plug-in may pay a record out" }
func (mayPayError) MayPay() bool  { return true }

// record turns the body of a refund into that of a record.
func (d *Dialect) record(refund any, t ticket) (any, error) {
	body, err := d.run("record", refund, t)
	if err != nil {
		return nil, err
	}
	if body == mayPay {
		return nil, mayPayError{}
	}
	return body, nil
}

// withOrdersGateway gives a record's ticket the gateway of its order, in place of its route.
func withOrdersGateway(refs map[string]string, o outbox.Outgoing) {
	delete(refs, "gateway")
	gateway := outbox.Outgoing{SaleRefs: o.SaleRefs}.Refs()["gateway"]
	if gateway != "" {
		refs["gateway"] = gateway
	}
}
