// Package certificate holds the certificate and the key by which the server speaks TLS, and takes up new ones while it
// runs.
//
// This package serves comanda itself; applications use [comanda/relay/queue].
//
// Invariants, and the tests that hold them:
//
//   - a pair that does not fit, or can't be read, is refused at the start and changes nothing later: TestOpen, TestRotation
//   - a new pair is in force for the next connection, and those that stand are not touched: TestRotation
//   - a connection that stays silent is closed: TestSlowHandshakes
//
// # Limits
//
// TLS is 1.2 or later. A changed certificate is read within 15 seconds, and an unusable one leaves the old one in place and
// raises an alert. Revocation is not checked. There is no Strict-Transport-Security header, because it would lock out a browser
// that does not trust the certificate. /healthz answers to any host name, and so do the addresses for webhooks, except to a
// browser.
package certificate
