package signature

import "regexp"

// wooPing is the unsigned form that WooCommerce posts when a webhook is made.
var wooPing = regexp.MustCompile(`^webhook_id=[0-9]{1,20}$`)

// Ping reports whether a request is the unsigned greeting of a vendor that makes a webhook only if it is answered 200.
// It holds no order and must lead to nothing else. WooCommerce sends a form; Zettle's TestMessage comes before its
// signing key is known.
func (v *Verifier) Ping(r Request) bool {
	switch v.scheme.name {
	case "woocommerce":
		return wooPing.Match(r.Body)
	case "zettle":
		return valueOf(r.Body).at("eventName").text() == "TestMessage"
	}
	return false
}
