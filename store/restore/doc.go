// Package restore makes the two lists of a restore: the refunds that the replaced file had closed (replaced.go), and
// those that wait until a person releases them (list.go). It also keeps the replaced file's users, tokens and recovery key
// (access.go), its boxes (boxes.go) and its pauses (pauses.go), lists the acts in its operator log (compare_log.go), and
// notes the steps that a person has done afterwards (steps.go). Of a shop that was begun anew it records
// the lineage (lineage.go), and lists the trade once the older backup has replaced it (interim.go).
//
// It changes tickets only through package shop, whose gate holds those refunds, and users only through package login.
// Package backup swaps the files.
//
// # An interim shop
//
// An interim shop is a file that was begun anew after a loss. It records the lost file's name, creation time and public
// recovery keys as its lineage. A backup with those marks may then replace it, but a whole backup only if one of those keys
// has decrypted it.
package restore
