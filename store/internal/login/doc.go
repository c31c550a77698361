// Package login knows who may enter: accounts, sessions, the tokens of programs, and the waits after wrong passwords.
//
// It writes only their tables. Of the outbox it uses the operator log and the clocks, and it knows no ticket or order.
package login
