// Package model holds the book against a small world that keeps its own books. It has tests alone.
//
// A seed draws a history: a setup of one order's vendors, and a few steps. The world plays them, writes the facts as the
// store does, and asks the real book.State and its gates. It uses the book's exported names and none of its reasoning.
//
//   - history_test.go draws and plays a history, and shrink_test.go shortens one that breaks a rule.
//   - world_test.go has the truth: who got which money, and for what.
//   - gateway_test.go, shop_test.go and staff_test.go are the outside, and news_test.go carries their reports.
//   - clocks_test.go gives each party a clock of its own, and articles_test.go gives the order lines.
//   - store_test.go and relay_test.go stand in for the rest of comanda.
//   - The files judge_*_test.go have the rules, and count_test.go counts the price of keeping them.
//
// Needless questions and sums that are wrong in silence are counted, not judged. A question is needless if one who knew the
// truth would not ask it. A sum is wrong in silence if it differs from the money of which comanda has heard, and no question is
// open. The histories are far stormier than a shop's, so the counts compare two books and predict no rate.
package model
