// Package oldbook reads an order's book as the release 93c415e8 did, faults included. Only the upgrade imports it, to keep
// the sums that this release has shown.
//
// It is frozen: that release's package book, cut to what decides joins and sums. Do not mend or restyle it, since any
// change makes the upgrade keep sums that nobody has seen. Only keep.go and rows.go are new.
package oldbook
