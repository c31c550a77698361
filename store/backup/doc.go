// Package backup checks a database and copies it: the search for damage (verify.go, damage.go), backups and their series,
// and the restore that puts a copy in the file's place.
//
// A server's backups have two formats: the plain databases of a [Series], and the encrypted archives of package
// handlers/ops/whole. Both are timed by a [Schedule] and get the same check; an archive is read from a [Snapshot].
// A [Rotation] keeps the newest few. Scheduled archives follow the trade, and are so many that they thin out by age.
//
// It may call the outbox. Its checks read events and orders with SQL of their own, since they also run on copies of an
// older schema, but it changes no row of a shop. The shop's part in a restore is given to it as [Above].
//
// # Damage
//
// CheckFile in damage.go tells damage from a wrong index. It runs after a kill, after a restore, and when SQLite calls the file
// corrupt. Its verdict is a note beside the file, which Accept heeds in every process.
//
// # A copy
//
// Backup and Restore finish a file in a scratch directory and then rename it. A backup whose rows contradict each other is kept
// as not verified, and the last verified one is never removed. On the file's own disk a backup leaves 256 MiB free, or a tenth
// of a small disk. Restore refuses a damaged or newer copy, and does not replace a file that is in use or has another shop's
// orders. Swap sets the old file and its -wal aside, whatever their state. If that file stems from the same one as the copy
// (SameShop), each user and token stays as it had them, unless the copy's log has a later change that it never saw
// (TestRestoreKeepsTodaysKeys). A journal beside the file lets the next start or command finish a killed swap, or roll it back
// (TestKillAtEachStepOfASwap).
//
// The old file is compared with the copy before the swap, so a kill during the comparison changes nothing (compare.go).
//
// A shop that was begun anew after a loss is no other shop to the lost one's backups: its [Lineage] vouches for them
// (TestBeginningAnewIsNotFinal).
package backup
