// Package classify names the class of an order: its category, told by the families of its SKUs, and its priority, told by
// its size. Both are recorded and shown; no effect follows from either.
//
// Rules decide by data alone, as part of the decision. A Model is asked after it, if the shop names one: it sees SKUs
// and quantities, and no customer, id or amount. Its answer counts only if it is one of the allowed labels. A SKU may
// hold text that the model takes for an instruction; the worst that follows is a wrong one of these labels.
//
// # Invariants, and the tests that hold them
//
//   - The built-in rules give the released classes: TestBuiltInRules.
//   - Orders, events, tickets and ledger are the same rows with a model that lies, hangs, floods, fails or is absent as
//     without one, and orders are decided while it hangs: TestModelChangesNoEffect.
//   - A model is told SKUs and quantities alone: TestQuestion.
//   - An answer counts only if it is exactly one of the labels: TestChoose.
package classify
