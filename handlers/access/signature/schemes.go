package signature

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// SchemeOptions say how a sender signs. Only the schemes named beside a field take it.
type SchemeOptions struct {
	Scheme     string // one of Schemes
	WebhookURL string // square: the address that Square calls, letter for letter as it was entered there
	Header     string // hmac: the header with the signature; token: that with the token, Authorization unless given
	Hash       string // hmac: sha1, sha256 or sha512
	Encoding   string // hmac: hex or base64
}

// check verifies a request under each of several secrets.
type check func(secrets [][]byte, r Request) error

// scheme is how one kind of sender signs.
type scheme struct {
	name  string
	form  form
	takes []string                             // the options that it takes, as comanda.toml names them
	open  func(o SchemeOptions) (check, error) // nil for none
}

// always is a scheme without options.
func always(c check) func(SchemeOptions) (check, error) {
	return func(SchemeOptions) (check, error) { return c, nil }
}

var schemes = []scheme{
	{name: "standard-webhooks", form: standardForm, open: always(verifyNamed)},
	{name: "shopify", open: always(signedBody(bodySignature{header: "X-Shopify-Hmac-SHA256", hash: sha256.New, read: fromBase64})),
		form: textForm("the client secret of the app that made the webhook, or the one under Settings > Notifications > Webhooks", "shpat_", "shpca_", "shppa_")},
	{name: "woocommerce", open: always(signedBody(bodySignature{header: "X-WC-Webhook-Signature", hash: sha256.New, read: fromBase64})),
		form: textForm("the secret of the webhook under WooCommerce > Settings > Advanced > Webhooks (choose one that does not begin with #)")},
	{name: "square", open: openSquare, takes: []string{"webhook-url"},
		form: textForm("the signature key of the webhook subscription", "EAAA", "sq0")},
	{name: "stripe", open: always(stampedBody("Stripe-Signature", list{",", "t", "v1"}, ".")),
		form: stripeForm("the signing secret of the webhook endpoint, whsec_ included")},
	{name: "paddle", open: always(stampedBody("Paddle-Signature", list{";", "ts", "h1"}, ":")),
		form: textForm("the secret key of the notification destination, pdl_ntfset_ included", "pdl_live_apikey_", "pdl_sdbx_apikey_")},
	{name: "mercadopago", open: always(verifyMercadoPago),
		form: textForm("the secret signature under Your integrations > Webhooks", "APP_USR-", "TEST-")},
	{name: "adyen", open: always(verifyAdyen), form: hexForm("the webhook's HMAC key, 64 hex digits, as the Customer Area showed it once")},
	{name: "zettle", open: always(verifyZettle), form: textForm("the signingKey that Zettle answered when the subscription was made")},
	{name: "loyverse", open: always(verifyLoyverse), form: textForm("the client secret of the OAuth app that made the webhook")},
	{name: "hmac", open: openHMAC, takes: []string{"header", "hash", "encoding"}, form: textForm("the secret that the sender signs with")},
	{name: "token", open: openToken, takes: []string{"header"}, form: textForm("the token that the sender sends, without Bearer before it")},
	{name: "none"},
}

// Schemes are the names of all schemes.
func Schemes() []string {
	var names []string
	for _, s := range schemes {
		names = append(names, s.name)
	}
	return names
}

func schemeOf(o SchemeOptions) (scheme, error) {
	i := slices.IndexFunc(schemes, func(s scheme) bool { return s.name == o.Scheme })
	if i < 0 {
		return scheme{}, fmt.Errorf("there is no signature %q: take one of %s", o.Scheme, strings.Join(Schemes(), ", "))
	}
	for _, given := range []struct{ name, value string }{
		{"webhook-url", o.WebhookURL}, {"header", o.Header}, {"hash", o.Hash}, {"encoding", o.Encoding},
	} {
		if given.value != "" && !slices.Contains(schemes[i].takes, given.name) {
			return scheme{}, fmt.Errorf("%s does not count for signature %q: leave it out", given.name, o.Scheme)
		}
	}
	return schemes[i], nil
}
