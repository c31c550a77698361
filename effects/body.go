package effects

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"comanda/store"
)

// Body builds a ticket's request body: order_id, effect_type (its name in the ledger) and effect_key, then the
// payload's members unchanged, numbers to the last digit. It returns an error that wraps store.ErrUndecodable for
// a payload that is no JSON object.
//
// The payload of an application's own effect keeps every member, and gets only those of the three that it lacks. That of a
// refund or of stock may name no member twice and can't overrule the three, which the gate and the ledger go by.
func Body(payload, orderID, effectType, effectKey string) ([]byte, error) {
	members, twice, err := objectMembers([]byte(payload))
	own := store.IsOwnEffect(effectType)
	switch {
	case err != nil:
		return nil, undecodable("%v", err)
	case twice && !own:
		return nil, undecodable("a member stands in it twice")
	}
	var ours []member
	for _, one := range [][2]string{{"order_id", orderID}, {"effect_type", effectType}, {"effect_key", effectKey}} {
		if !utf8.ValidString(one[1]) { // JSON encoding could make two such values equal
			return nil, undecodable("what names it is not valid UTF-8")
		}
		name, value := one[0], []byte(quoted(one[1]))
		if own && slices.ContainsFunc(members, func(m member) bool { return m.name == name && !bytes.Equal(m.value, value) }) {
			continue
		}
		ours = append(ours, member{name: name, value: value})
		// Many receivers ignore case, and take the last.
		members = slices.DeleteFunc(members, func(m member) bool { return m.name == name || (!own && m.folded == name) })
	}
	var body []byte
	for _, m := range append(ours, members...) {
		body = append(append(body, ","+quoted(m.name)+":"...), m.value...)
	}
	body[0] = '{'
	return append(body, '}'), nil
}
