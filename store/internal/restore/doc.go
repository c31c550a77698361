// Package restore makes the two lists of a restore: the refunds that the replaced file had closed (replaced.go), and
// those that wait until a person releases them (list.go).
//
// It changes tickets only through package shop, whose gate holds those refunds. Package backup swaps the files.
package restore
