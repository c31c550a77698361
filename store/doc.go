// Package store keeps a comanda database. In a running shop, only it and the packages below it run SQL.
//
// Writes go through DB.Update and reads through DB.View; no commit or rollback can be reached from inside either.
//
// The work is done in the layers, which are the packages below this one. A transaction is an outbox.Tx, and each layer's In
// returns its own side of it, as in shop.In(tx).Order(id). This package has Open, and what needs several layers: a restore, a
// repair, the check of an upgrade, a sale's commit and the wait for a run. DESIGN.md has the ten rules with their tests, the
// layers, the flow, and how to add a column.
//
// # Tests
//
// TestLayers holds the table of imports, the outbox's tables and the names that stay inside store. A test of one layer stands beside it, and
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
