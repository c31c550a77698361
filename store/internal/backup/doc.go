// Package backup checks a database and copies it: the search for damage (verify.go, damage.go), backups and their series,
// and the restore that puts a copy in the file's place.
//
// It may call the outbox. Its checks read events and orders with SQL of their own, since they also run on copies of an
// older schema, but it changes no row of a shop. The shop's part in a restore is given to it as [Above].
package backup
