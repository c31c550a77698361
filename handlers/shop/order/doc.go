// Package order turns the raw bytes of a webhook body into an order.
//
// It is strict where encoding/json is forgiving, because every leniency there
// is a way for two different orders to look the same: keys are compared byte
// for byte, a key that stands twice is an error at every depth, invalid UTF-8
// is an error, and no amount ever passes through a float.
//
// A body goes through two steps. The scanner (scan.go) reads it once from the first byte to the last, keeps to the grammar
// of RFC 8259 and notes where the fields of an order stand. The checker (check.go) then reads those fields alone. So a
// body that isn't JSON is always bad-json, one with a doubtful key always duplicate-key, and only the rest can be an
// invalid-order.
//
// Invariants, and the tests that hold them:
//
//   - the scanner accepts all of JSON and nothing else: TestScannerAgreesWithEncodingJSON
//   - no spelling of an order changes its digest, every value does:
//     TestDigestIgnoresSpelling, TestDigestChangesWithEveryValue
//   - two keys are one key exactly when their UTF-16 code units are equal:
//     TestDuplicateKeys
//   - an amount keeps every digit: TestAmountsAreExact
//   - no body can make it panic, hang or recurse without end: FuzzDecode,
//     TestHostileBodies
//
// # Beyond the JSON Schema
//
// Besides the rules of the JSON Schema, a body is refused that:
//
//   - is compressed, or is not UTF-8 once the server has decoded it by its byte order mark
//   - is nested deeper than 512 levels, or has half of a surrogate pair in an id
//   - spells a field differently, such as Event_ID
//   - has an amount of -0, or more than 1,000,000,000 of one article
//   - has a deposit above the amount, or a smaller one together with "unpaid":false
//
// # One payment for several orders
//
// Set shared_payment to true in each order if one payment covers several. Otherwise the second waits for a person, since it may
// be the same order reported twice.
package order
