// Package book works out where an order's money stands. It knows no SQL and no clock.
//
// The store keeps what was promised (returns), what was reported (movements) and what a shop or a person said (remarks).
// [State] turns these [Facts] into the order's [Statement], anew each time.
//
// # Two readings
//
// One refund is often reported several times: by comanda, by the gateway and by the shop. A shop's record often has no id
// of the gateway. It is then a copy of a known refund, or cash, and the facts do not say which. So they are read twice:
//
//   - In the certain reading two reports are one refund only if they share a name, or if a person has said so. It decides
//     whether a waiting refund may have been paid already. A person's note of a refund at the gateway says so of the only
//     such row in the gateway's list.
//   - In the likely reading a nameless record is also the copy of a refund of its amount that has no record yet. It gives
//     the sums that are shown, and says whether the payment covers a refund.
//
// A guess may shape a sum or raise a notice. It never says that a customer is still to be paid.
//
// # One order, step by step
//
// A customer has paid 1,000, and brings back two articles of 300, one after the other.
//
//  1. The first return is promised. The statement says: owed 300, left 700 (totals.go).
//  2. Nothing has been reported since, and the payment covers it, so the gate lets its refund go (gate.go).
//  3. The gateway answers with the id re_1, and its webhook tells of re_1 too. Both share a name, so they are one refund:
//     given back 300, left 700 (names.go).
//  4. The second return is promised, and its refund waits: given back 300, owed 300, left 400.
//  5. The shop reports a record of 300 without the gateway's id. The likely reading takes it for a copy of re_1, so the
//     sums stay as they are (likely.go, copies.go). In the certain reading it is 300 that nothing explains (certain.go).
//  6. So the gate parks the second refund, and asks whether the record is re_1, or was paid in its place (gate_news.go).
//  7. A person answers that it was paid in its place, in cash. The record now pays the second return, and is no copy:
//     given back 600, owed 0, left 400 (words.go). Had the answer been No, the refund would have gone out.
//  8. Had the record come only after that refund was sent, with an earlier date, a notice would say that the customer may
//     have been paid twice (twice.go). Dates are compared within one vendor's clock (sending.go, clocks.go). An article that
//     is paid back more often than it was sold needs no date (twice_articles.go).
//
// Some shops report only the sum of their refunds (rises.go, sums.go). An order on credit has a debt (debt.go, debt_copies.go). Goods have
// a gate of their own (gate_goods.go, holds.go). An order follows its shop's edits (version.go), and questions.go lists all
// that waits for a person.
package book
