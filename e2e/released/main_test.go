//go:build integration

// Package released tests the built program against its recorded interfaces, and the databases of every release.
package released

import (
	"os"
	"testing"

	"comanda/e2e/internal/e2etest"
)

func TestMain(m *testing.M) { os.Exit(e2etest.Main(m)) }

// must returns what a call returned, and fails the test if that was an error.
func must[T any](v T, err error) func(testing.TB) T { return e2etest.Must(v, err) }
