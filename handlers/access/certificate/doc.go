// Package certificate holds the certificate and the key by which the server speaks TLS, and takes up new ones while it
// runs.
//
// Invariants, and the tests that hold them:
//
//   - a pair that does not fit, or can't be read, is refused at the start and changes nothing later: TestOpen, TestRotation
//   - a new pair is in force for the next connection, and those that stand are not touched: TestRotation
//   - a connection that stays silent is closed: TestSlowHandshakes
//
// The manual's page reference-access has what an operator sees of this.
package certificate
