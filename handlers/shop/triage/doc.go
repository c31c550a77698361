// Package triage turns an order into tickets: without credit one refund, with credit a stock movement for each product.
// Start at Director.Triage (director.go), which is the lesson's six steps. Decide (decide.go) is the rule, a pure function.
// The decision and its tickets are written in one transaction, and only the look-up inside that transaction counts
// (deduplicate.go).
//
// A sale at the shop's own till is booked by Director.Sell (till.go). Orders of shops' own systems that can't be decided
// by themselves wait for a person, who chooses here (choose.go).
//
//   - A standing decision's tickets can be told again from its row: TestStandingIsTheOrder.
//   - An order that a person has decided stays decided, and one payment is given back once: TestChoose.
package triage
