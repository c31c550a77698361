// Package store keeps a comanda database. In a running shop, only it and the packages below it run SQL.
//
// Writes go through DB.Update and reads through DB.View; no commit or rollback can be reached from inside either.
//
// This package is the front door: Open, DB and Tx are in db.go, and each file with a layer's name hands that layer's names
// on; till.go does so for journal and stock. The work is done in the layers under internal, and the outbox itself is
// internal/outbox. DESIGN.md has the ten rules with their tests, the layers, the flow, and how to add a column.
package store
