package effects

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"

	"comanda/store/outbox"
)

// withoutFallback gives a refund or a movement of stock under a fallback key the successor of its usual key on the wire. The
// application's ticket may have used the usual one at the same service. A restored database may lack that ticket, and its
// lookups then find the successor like any later key.
func withoutFallback(o outbox.Outgoing) outbox.Outgoing {
	usual := outbox.UsualKey(o.EffectKey)
	if usual != o.EffectKey && !outbox.IsOwnEffect(o.LedgerType) {
		o.EffectKey = usual
		o.Retired++
	}
	return o
}

// keySum is the SHA-256 of everything that tells one key from another. It holds nothing of the file but the shop's
// name, so a new file with that name makes the same keys.
func keySum(o outbox.Outgoing, payment string) [sha256.Size]byte {
	return sha256.Sum256(fmt.Appendf(nil, "%s\x00%s\x00%s\x00%d", o.Shop, o.EffectKey, payment, o.Retired))
}

// uuidKey is a key of 36 letters, digits and hyphens: a UUID of version 8 (RFC 9562, 5.8).
func uuidKey(o outbox.Outgoing) string {
	b := keySum(withoutFallback(o), o.Refs()["payment"])
	b[6] = b[6]&0x0F | 0x80 // the version
	b[8] = b[8]&0x3F | 0x80 // the variant
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
}

var notInPlainKey = regexp.MustCompile(`[^A-Za-z0-9:-]`)

// plainKey is a readable key of letters, digits, - and _, which is all that some gateways take: centro_refund_ORD-1. A
// key that loses something on the way, or follows a retired one, gets a hash after two hyphens, which no shop's name has.
// A shop without a name keeps WireKey.
func plainKey(o outbox.Outgoing) string {
	o = withoutFallback(o)
	if o.Shop == "" && o.Retired == 0 {
		return WireKey(o.EffectKey)
	}
	kept := notInPlainKey.ReplaceAllString(o.EffectKey, "-")
	rest := "_" + strings.ReplaceAll(kept, ":", "_")
	if kept == o.EffectKey && o.Retired == 0 && len(o.Shop+rest) <= maxWireKey {
		return o.Shop + rest
	}
	sum := keySum(o, "")
	key := fmt.Sprintf("%s--%x%s", cmp.Or(o.Shop, "none"), sum[:10], rest)
	return key[:min(len(key), maxWireKey)]
}

// maxWireKey is how long a key may be on the wire, in bytes; it is what large gateways take
// (https://docs.stripe.com/api/idempotent_requests).
const maxWireKey = 255

// WireKey is an idempotency key as it goes over the wire, where header values are trimmed and held to visible
// ASCII: every byte outside 0x21–0x7E and '"' and '\' is percent-encoded, and what is longer than 255 bytes
// then becomes "comanda-" and the hex SHA-256 of the key.
//
// A '%' stays as it is: in the keys that the director makes it already begins an escape (outbox.Key), so two
// of these never share a wire form. Keys of tickets put in by hand may: "a b" and "a%20b" do.
func WireKey(key string) string {
	var b strings.Builder
	for i := range len(key) {
		c := key[i]
		visible := c >= 0x21 && c <= 0x7E
		if !visible || c == '"' || c == '\\' {
			fmt.Fprintf(&b, "%%%02X", c)
		} else {
			b.WriteByte(c)
		}
	}
	if b.Len() <= maxWireKey {
		return b.String()
	}
	sum := sha256.Sum256([]byte(key))
	return "comanda-" + hex.EncodeToString(sum[:])
}
