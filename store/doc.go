// Package store keeps a comanda database. In a running shop, only it and the packages below it run SQL.
//
// This package serves comanda itself; applications use [comanda/relay/queue].
//
// Writes go through DB.Update and reads through DB.View; no commit or rollback can be reached from inside either.
//
// This package is the front door: Open, DB and Tx are in db.go, and each file with a layer's name hands that layer's names
// on; till.go does so for journal and stock. The work is done in the layers under internal, and the outbox itself is
// internal/outbox. DESIGN.md has the ten rules with their tests, the layers, the flow, and how to add a column.
//
// # Tests
//
// TestLayers holds the table of imports, the outbox's tables and the relay's calls. A test of one layer stands beside it, and
// the outbox's tests run without a shop. Tests that cross layers stand in store. They share the fixtures in
// store/outbox/outboxtest.
//
// Each statement is a constant above the method that runs it. TestEveryStatementPrepares prepares them all, and TestQueryPlans
// pins the indexes of the hot ones. TestNoStatementGrows and TestNoStatementGrowsOnPostgres (e2e/growth) run orders, sales,
// sends and pages at two sizes, ten times apart, and compare the pages that each statement touches. On PostgreSQL they do so
// with statistics, and in a program that has run without any since its tables were empty.
//
// # Background work
//
// Every job runs on the wake.Runner of DB.Jobs. A job names the commits that wake it and says when it is next due. The writer
// reports this process's commits, and Listen those of others; without a listener, jobs poll. wake/doc.go has the two safety
// nets, which Options.Idle stretches.
package store
