//go:build integration

// Package postgres tests the built program on PostgreSQL, with outages, failovers and several servers.
//
// The tests whose names end in ActAsOneWriter take a call without an answer to have happened at any later time.
// COMANDA_TEST_SEED draws other calls and faults. They let these compete:
//
//   - orders on account and their repeats, payments, new limits and reads: An order is accepted exactly if it fits, and counts
//     once.
//   - refunds, parts, cancellations, payments by hand and a shop's reports: No send begins after a report that holds it, and a
//     gateway without keys pays each refund once at most.
//   - refunds under a daily limit: They never pass it, and none is held that would fit.
//   - all writes, with a follower: Sequence numbers are unique and below 2^53, and become visible in their order.
//
// A client can't see when a send begins, so the check of the refunds also reads the rows of attempts, and trusts their sequence
// numbers. TestPlantedFaultsAreFound and TestPostgresHistoriesShowAnOpenGate show that the checks can fail.
package postgres

import (
	"os"
	"testing"

	"comanda/e2e/internal/e2etest"
)

func TestMain(m *testing.M) { os.Exit(e2etest.Main(m)) }

// must returns what a call returned, and fails the test if that was an error.
func must[T any](v T, err error) func(testing.TB) T { return e2etest.Must(v, err) }
