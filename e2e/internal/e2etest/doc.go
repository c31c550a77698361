// Package e2etest builds and runs the program for the tests below e2e, and has the fixtures that they share.
// The tests of package prove import it, so helpers that need prove belong in shoptest.
package e2etest
