// Package egress keeps comanda from connecting to addresses that are never right, such as a cloud's metadata service.
// Every request that comanda makes by itself goes through a transport from TransportOver: to a target, a lookup, a credit
// source or the address for alerts.
//
// Invariants, and the tests that hold them:
//
//   - a name is judged at connection time, by the address that it resolves to: TestNamesThatLeadAstray
//   - an address that is never right is none in any spelling: TestJudge, TestSpellings
//   - this machine is reached only under its own names, and those reach nothing else: TestThisMachine
//   - nothing in the environment puts a proxy in between: TestNoProxy
//   - no other place in the program makes connections: TestEveryWayOut in package e2e
//
// judge.go has the refused addresses, and the manual's page reference-limits lists them. transport.go applies it to each
// connection, and address.go to an address in the settings.
package egress
