package effects

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"comanda/store/outbox"
)

// Body builds a ticket's request body: order_id, effect_type (its name in the ledger) and effect_key, then the
// payload's members unchanged, numbers to the last digit. It returns an error that wraps store.ErrUndecodable for
// a payload that is no JSON object.
//
// The payload of an application's own effect keeps every member, and gets only those of the three that it lacks. That of a
// refund or of stock may name no member twice and can't overrule the three, which the gate and the ledger go by.
func Body(payload, orderID, effectType, effectKey string) ([]byte, error) {
	members, twice, err := objectMembers([]byte(payload))
	if err != nil {
		return nil, undecodable("%v", err)
	}
	ofApplication := outbox.IsOwnEffect(effectType)
	if twice && !ofApplication {
		return nil, undecodable("a member stands in it twice")
	}
	var ids []member
	for _, id := range []struct{ name, text string }{{"order_id", orderID}, {"effect_type", effectType}, {"effect_key", effectKey}} {
		if !utf8.ValidString(id.text) { // JSON encoding could make two such values equal
			return nil, undecodable("what names it is not valid UTF-8")
		}
		value := []byte(quoted(id.text))
		overrules := func(m member) bool { return m.name == id.name && !bytes.Equal(m.value, value) }
		if ofApplication && slices.ContainsFunc(members, overrules) {
			continue
		}
		ids = append(ids, member{name: id.name, value: value})
		// Many receivers ignore case and take the last member, so "Order_ID" in a payload would overrule order_id too.
		givesWay := func(m member) bool { return m.name == id.name || (!ofApplication && m.folded == id.name) }
		members = slices.DeleteFunc(members, givesWay)
	}
	return objectOf(append(ids, members...)), nil
}

// objectOf writes members as a compact JSON object.
func objectOf(members []member) []byte {
	text := []byte{'{'}
	for i, m := range members {
		if i > 0 {
			text = append(text, ',')
		}
		text = append(text, quoted(m.name)+":"...)
		text = append(text, m.value...)
	}
	return append(text, '}')
}
