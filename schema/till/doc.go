// Package till reckons what happens at a shop's counter: the price of a cart, its payments and its change, a return, and
// the sums of a drawer. It knows no SQL and no clock. Its types are also the members of the till's API.
//
// Start at [Cart.Price]. Every act ends as an [Entry] of the journal, or as a [*Refusal] that a cashier can act on.
// An article is changed by an [ArticlePatch], over the table of its fields in article.go.
//
//   - An amount is rounded once a line, halves up: TestPrice.
//   - The returns of a line add up to what was paid for it, in whatever pieces it comes back: TestReturnsAddUp.
//   - A correction changes no entry. [Entry.After] restates one, and [Entry.Current] has its corrected figures.
//   - An entry's payments add up to its total and its rounding: TestPay.
package till
