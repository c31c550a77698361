// Package e2e is comanda seen from outside: the proofs, which start the built program as child processes, kill them for
// real and ask the file what is true; the crash points that they need; the drill; and the demo's sample orders and its
// game, "Break it".
//
// `comanda prove` and `go test ./e2e` run the same proofs.
//
// The code is in sample, internal/prove, internal/crash and internal/breakit.
//
// The tests in browser, released, postgres, bench and internal/breakit are all long. They need the build tag integration, so
// that `go test ./...` does not link them:
//
//	COMANDA_TEST=all go test -tags integration -timeout 40m ./e2e/browser
package e2e
