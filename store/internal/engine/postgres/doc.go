// Package postgres is the engine's side of a PostgreSQL server. It alone opens a shop's connections to one.
//
// It keeps SQLite's rule of one writer at a time: a write begins by locking the one row of the table writer, and ends by
// appending a row to commits. A draft (draft.go) does all that in one round trip. Start reading at write.go.
// The other files stand in for things that a file gets from its
// machine: clock.go for the boot clock, heartbeat.go for lock files, failover.go for the witness line, bell.go for inotify.
package postgres
