// Package doctor examines a database, the disk or server under it, the clock and the invariants. Start at doctor.go, and
// at truth.go for the invariants.
//
// It may read every layer below it, and changes no row. [Examine] may leave a note of damage beside the file.
package doctor
