// Package book works out where an order's money stands. It knows no SQL and no clock.
//
// The store keeps what was promised (returns), what was reported (movements) and what a shop or a person said (remarks).
// [State] turns these [Facts] into the order's [Statement]. It decides anew each time which reports are one refund, so
// their order of arrival does not matter, and a question lapses once its refund proves to be comanda's own.
//
// The steps are: names.go makes one refund of the movements that share a name; joins.go joins by amount those that have
// none in common; debt.go follows the part that is on credit; state.go adds up; gate.go says which tickets may leave; and
// questions.go lists the matters for a person.
package book
