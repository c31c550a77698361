package order

import _ "embed"

// Schema is the JSON Schema (2020-12) of an order's body, for senders. Every body that Decode takes fits it. Decode's
// further rules, which a schema can't express, stand in its $comment: TestSchemaSaysWhatItCannot.
//
//go:embed order.schema.json
var Schema []byte
