// Package e2e is comanda seen from outside: the proofs, which start the built program as child processes, kill them for
// real and ask the file what is true; the crash points that they need; the drill; and the demo's sample orders and its
// game, "Break it".
//
// `comanda prove` and `go test ./e2e` run the same proofs.
package e2e
