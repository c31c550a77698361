package source

import "comanda/handlers/access/signature"

// Signing is how the source's webhooks are signed, for signature.OpenScheme.
func (c Config) Signing() signature.SchemeOptions {
	return signature.SchemeOptions{Scheme: c.Signature, WebhookURL: c.WebhookURL, Header: c.Header, Hash: c.Hash, Encoding: c.Encoding}
}
