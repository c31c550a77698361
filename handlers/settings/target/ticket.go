package target

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"regexp"
	"strings"
	"time"

	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/store/outbox"
)

// ticket is a ticket as formulas see it.
type ticket struct {
	outbox.Outgoing
	payload     any // as it was written
	fields      map[string]any
	refs        map[string]string
	asked, also any
	goods       map[string]any
	article     any // nil if the ticket names none
}

// movesGoods reports whether a request may have to name the lines of its order.
func (t ticket) movesGoods() bool {
	return t.goods["restock"] == true || outbox.TargetOf(t.LedgerType) == outbox.LedgerRefund
}

// isUnkept reports whether a formula says that the target keeps no stock of the article. Only stock can do without its request.
func (t ticket) isUnkept(result any) bool {
	movesStock := t.LedgerType == outbox.LedgerInventory || t.LedgerType == outbox.LedgerRelease
	return movesStock && result == outbox.Unkept
}

func (d *Dialect) ticket(o outbox.Outgoing) (ticket, error) {
	payload, _ := mapping.Decode([]byte(o.Payload))
	given, isObject := payload.(map[string]any)
	if !isObject && !d.Config.Verbatim {
		return ticket{}, errors.New("its payload is no JSON object")
	}
	fields := map[string]any{}
	maps.Copy(fields, given)
	t := ticket{Outgoing: o, payload: payload, fields: fields, refs: o.Refs()}
	if o.LedgerType == outbox.Record {
		withOrdersGateway(t.refs, o)
	}
	if o.Goods != "" {
		goods, _ := mapping.Decode([]byte(o.Goods))
		t.goods, _ = goods.(map[string]any)
	}
	if o.Article != "" {
		t.article, _ = mapping.Decode([]byte(o.Article))
	}
	fields["key"], fields["effect_key"], fields["effect_type"], fields["order_id"] = o.Key, o.EffectKey, o.LedgerType, o.AggregateID
	if o.StepOrderID != "" {
		fields["order_id"], _ = mapping.Decode([]byte(o.StepOrderID)) // it is a part of a payload
	}
	fields["at"], fields["refs"] = t.at(), object(t.refs)
	if err := d.addAmounts(fields); err != nil && d.Config.Send != "" && outbox.TargetOf(o.LedgerType) == outbox.LedgerRefund {
		return t, err // a refund without an amount is a refund of everything at most gateways
	}
	if outbox.IsOwnEffect(o.LedgerType) {
		maps.Copy(fields, given)
		if own, isObject := given["refs"].(map[string]any); isObject { // the order's refs stay below them
			refs := object(t.refs)
			maps.Copy(refs, own)
			fields["refs"] = refs
		}
	}
	return t, nil
}

func (t ticket) at() string { return time.UnixMilli(t.CreatedAt).UTC().Format(time.RFC3339) }

var decimal = regexp.MustCompile(`^([0-9]{1,30})(?:\.([0-9]+))?$`)

// addAmounts adds the amount in the vendor's minor units, and as text with the decimals that the vendor takes. No digit is
// rounded away.
func (d *Dialect) addAmounts(fields map[string]any) error {
	amount, currency := text(fields["amount"]), strings.ToUpper(text(fields["currency"]))
	parts := decimal.FindStringSubmatch(amount)
	iso, known := order.Digits(currency)
	if parts == nil || !known {
		return fmt.Errorf("%.40q of %.10q is no amount of a known currency", amount, currency)
	}
	digits, _ := mapping.MinorDigits(d.Config.MinorUnits, currency) // Check has seen the table
	whole, part, decimals := parts[1], strings.TrimRight(parts[2], "0"), min(iso, digits)
	if len(part) > decimals {
		return fmt.Errorf("the gateway takes %s with %d decimals, and the amount is %.40s: give it back by hand", currency, decimals, amount)
	}
	part += strings.Repeat("0", digits-len(part))
	fields["amount_minor"] = json.Number(cmp.Or(strings.TrimLeft(whole+part, "0"), "0"))
	fields["amount_text"] = strings.TrimSuffix(whole+"."+part[:decimals], ".")
	return nil
}

// addAsked adds the answer to the question, and the refs that the table takes from it. A null removes a ref.
func (d *Dialect) addAsked(t *ticket, asked []byte) (err error) {
	if asked != nil {
		t.asked, err = mapping.Decode(asked)
	}
	if err != nil || d.Config.Refs == "" {
		return err
	}
	result, err := d.run("refs", t.fields, *t)
	if t.isUnkept(result) {
		return outbox.ErrUnkept
	}
	more, isObject := result.(map[string]any)
	if !isObject {
		return cmp.Or(err, errors.New("refs gave no object: give one such as { product: $asked[0].id }"))
	}
	for name, value := range more {
		if t.refs[name] = text(value); t.refs[name] == "" {
			delete(t.refs, name)
		}
	}
	t.fields["refs"] = object(t.refs)
	return nil
}

// values are those of a ticket's placeholders.
func (t ticket) values() placeholderValues {
	all := maps.Clone(t.refs)
	maps.Copy(all, map[string]string{"receipt": t.Receipt, "key": t.Key, "effect_key": t.EffectKey, "order_id": t.AggregateID, "at": t.at(), "sku": text(t.fields["sku"])})
	maps.Copy(all, t.otherNames())
	values := placeholderValues{named: all}
	if !outbox.IsOwnEffect(t.LedgerType) {
		return values
	}
	values.payload = t.payload
	if t.Private != "" {
		values.payload, _ = storedPayload(t.Outgoing) // one that can't be read has no values
	}
	return values
}

// otherNames are the placeholders for the names that the ticket's article has beside the ticket's SKU.
func (t ticket) otherNames() map[string]string {
	article, _ := t.article.(map[string]any)
	names := map[string]string{}
	if id := text(article["id"]); id != "" {
		names["article_id"] = id
	}
	if sku := text(article["sku"]); sku != "" && sku != text(t.fields["sku"]) {
		names["article_sku"] = sku
	}
	return names
}

// foundOnlyParent reports whether the search for a variant's SKU has found its product instead. A WooCommerce variation
// without a SKU is sold under that of its product, and may still have its own stock.
func (t ticket) foundOnlyParent(asked []byte) bool {
	if t.refs["variant"] == "" || t.refs["product"] == "" {
		return false
	}
	response, _ := mapping.Decode(asked) // addAsked reports an unreadable one
	found, _ := response.([]any)
	if len(found) != 1 {
		return false
	}
	product, _ := found[0].(map[string]any)
	return text(product["id"]) == t.refs["product"]
}

func object(texts map[string]string) map[string]any {
	all := make(map[string]any, len(texts))
	for name, value := range texts {
		all[name] = value
	}
	return all
}

// text is a string, a boolean or an exact number as text; "" for any other of jq's values.
func text(v any) string {
	switch v := v.(type) {
	case string:
		return v
	case json.Number, int, *big.Int, bool:
		return fmt.Sprint(v)
	}
	return ""
}
