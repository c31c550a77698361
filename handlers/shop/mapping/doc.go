// Package mapping turns a vendor's delivery into an order, by jq expressions.
//
// An expression sees the body as `.`, and $event (the whole body), $headers (by lower-case name), $asked (the answer of
// a look-up, or null), $with (the source's own settings) and $url (its API). It has no environment, input, modules, files
// or network. Map's expression gives exactly one result: an order, skip("why"), gone({…}), news({…}) or error("why").
//
// The map of a source with tickets gives one or more ticket({…}) instead, or skip("why") (tickets.go).
//
// skip, gone and news end their expression at once, wherever they stand, and nothing in jq can catch them. Their result
// travels outside of jq's values, so no body can hold a thing that looks like one: TestBodiesCannotForge.
//
// All that a delivery says of money is in its Result's Report, for the book. A refund whose amount can't be read is in it
// too, and is no error: TestOddRefundsKeepTheirOrder.
//
// Money and quantities are the digits that the vendor sent. A number that jq calculated is refused: it went through a
// float, or might have. Sums, decimal points and units are Go's: TestCalculatedNumbersAreRefused.
//
// Bytes that are not UTF-8 may stand in names and addresses, and decide nothing: TestStrayBytes.
//
// A message with such bytes is mapped twice: with those bytes read as Windows-1252, and without them. It is decided if the two
// results differ only in names and addresses, and is set aside otherwise (mapping/stray.go). Lists and batches hand such bytes
// on unchanged, so they stop no other order.
//
// An expression's bounds of time and memory are checked between jq's instructions. So an instruction that would repeat, join or
// print more than 32 MiB, or fill an array that far, is refused before it runs.
package mapping
