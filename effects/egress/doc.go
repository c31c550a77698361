// Package egress is the way out: every request that comanda makes by itself goes through its Transport, to a target, a
// lookup, a credit source or the address for alerts.
//
// Invariants, and the tests that hold them:
//
//   - a name is judged at connection time, by the address that it resolves to: TestNamesThatLeadAstray
//   - an address that is never right is none in any spelling: TestJudge, TestSpellings
//   - this machine is reached only under its own names, and those reach nothing else: TestThisMachine
//   - nothing in the environment puts a proxy in between: TestNoProxy
//   - no other place in the program makes connections: TestEveryWayOut in package e2e
//
// judge.go has the refused addresses, and the manual's page reference-limits lists them.
package egress
