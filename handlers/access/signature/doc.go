// Package signature checks who sent a webhook, and signs ours. Its own scheme is that of Standard Webhooks
// (https://github.com/standard-webhooks/standard-webhooks/blob/main/spec/standard-webhooks.md): the sender signs
// "ID.TIMESTAMP.BODY" with HMAC-SHA256 under a secret that both know, and sends the three headers webhook-id,
// webhook-timestamp (Unix seconds) and webhook-signature ("v1,BASE64", several with spaces between).
//
// The project's own Go library would do but for two things: it reads time.Now, where we may have to leave the age out,
// and it copies the body twice for each secret, of which the server may hold many of a megabyte. FuzzVerify holds
// both against each other.
//
// OpenScheme does the same for senders that sign in ways of their own: shops, gateways and tills. Of each vendor a
// signature that its own code makes or takes is in vectors_test.go; Loyverse publishes none.
//
// # Invariants, and the tests that hold them
//
//   - The signature covers the raw bytes, not their meaning: TestRawBytes.
//   - A signature fits one id, one time and one body, and only one of the secrets that are given: TestVerify.
//   - The same work is done whatever is wrong: TestSameWork.
//   - A file of secrets that can't be read again leaves the old ones in force: TestReread.
//   - No secret stands in an error: TestSecretsAreNotTold.
//   - Each vendor's own signatures are taken, under any of the secrets, and no others: TestVectors.
//   - Fields that are verified within a body are those that a mapping reads: TestValue.
//   - Reading them takes no memory beside the body: TestValueTakesNoMemory.
package signature
