// Package access decides who may use an address: each route has a level, and the Gate checks visitors against it.
//
// Invariants, and the tests that hold them:
//
//   - every route names its level, and no other spelling of its path or method avoids it: TestEveryRouteAtItsDoor
//     in package server
//   - without a key only this machine comes in, under its own names and past no proxy: TestExempt, and TestOnlyThisMachine
//     in package console
//   - a cashier reaches the till alone, and logging out gains nothing: TestCashierAtEveryRoute and
//     TestCashierSwitchesLoginOn in package server
//   - a limited user or token reaches only the routes that check its limits: TestLimitedLoginAtEveryRoute and
//     TestLimitsAtTheAPI in package server
//   - a try to log in is charged before anything is hashed, and no more than two passwords are hashed at the same time:
//     TestBruteForce, TestTwoHashesAtOnce
//   - without TLS, only a near peer's password, PIN or code is checked: TestFarPeerNeedsTLS
//   - a shop that listens for its set-up shows other machines the page of its code alone until it has an account:
//     TestOnlyTheCodesPage in package server
//   - each login has a key of its own, whatever the browser brought along: TestNoFixation in package console
//   - a PIN works only within a session that may sell, and opens the till alone: TestSwitchByPIN in package server
//
// # Passwords and logins
//
// The file holds only hashes of passwords (argon2id), logins and tokens. The manual's page reference-access has a login's
// lifetime and the lockouts.
//
// # PINs
//
// A PIN is hashed like a password, and within the same bound. Package store/login has the rule that locks it.
// A thief with a copy of the database can try all PINs within minutes, which is why a PIN is no login.
package access
