//go:build long

package e2e

import (
	"testing"

	"comanda/store/lab/pgtest"
)

// The tests of handlers that TestConformance leaves out pass on PostgreSQL too.
func TestAllHandlersOnPostgres(t *testing.T) {
	pgtest.Long(t)
	repeatOnPostgres(t, nil, suite{"handlers", handlersPackages, 550})
}

// So do all tests of store and relay, with those of costlyOnPostgres.
func TestAllBelowHandlersOnPostgres(t *testing.T) {
	pgtest.Long(t)
	repeatOnPostgres(t, nil, belowHandlers...)
}
