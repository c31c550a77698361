package target

import (
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"regexp"
)

// A shop's own table may rest on one whole refund an order. Such a table must not carry a part.

// checkAmountIsSent refuses a request that is the same for another amount: most gateways then refund the whole payment.
func (d *Dialect) checkAmountIsSent(t ticket, body any) error {
	t.fields = maps.Clone(t.fields)
	t.fields["amount"] = json.Number("1" + text(t.fields["amount"]))
	if err := d.addAmounts(t.fields); err != nil {
		return err
	}
	if other, err := d.body(t); err == nil && reflect.DeepEqual(body, other) {
		return errors.New("send does not write the amount, so the gateway might refund everything: add .amount_minor or .amount_text to it, or give this part back by hand")
	}
	return nil
}

var namesKey = regexp.MustCompile(`\b(effect_)?key\b|[${]receipt\b`)

func (d *Dialect) looksUpByKey() bool {
	return d.At.Lookup == "" || namesKey.MatchString(d.At.Lookup+" "+d.Config.Refs+" "+d.Config.Lookup+" "+d.Config.Found)
}
