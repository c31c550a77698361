// Package backup checks a database and copies it: the search for damage (verify.go, damage.go), backups and their series,
// and the restore that puts a copy in the file's place.
//
// A server's backups have two formats: the plain databases of a [Series], and the encrypted archives of package
// handlers/internal/whole. Both are timed by a [Schedule] and get the same check; an archive is read from a [Snapshot].
// A [Rotation] keeps the newest few. Scheduled archives follow the trade, and are so many that they thin out by age.
//
// It may call the outbox. Its checks read events and orders with SQL of their own, since they also run on copies of an
// older schema, but it changes no row of a shop. The shop's part in a restore is given to it as [Above].
package backup
