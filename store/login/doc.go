// Package login knows who may enter: accounts, sessions, the tokens of programs, and the waits after wrong passwords. For
// the till it knows PINs, the rights of cashiers, and the owner's approvals.
//
// It writes only their tables. Of the outbox it uses the operator log and the clocks, and it knows no ticket or order.
package login
