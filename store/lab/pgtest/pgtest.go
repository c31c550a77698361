// Package pgtest gives tests a PostgreSQL. It does not import store, so the store's own tests can use it. A test
// that needs one begins with Long.
package pgtest

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"strings"
	"sync"
	"testing"

	"comanda/store/lab/pglab"
	"comanda/store/lab/testrun"
)

// Var is the environment variable with the URL of a database in which tests may make schemas.
const Var = "COMANDA_TEST_POSTGRES"

// shared serves all tests of one binary, and ends with it.
var shared = sync.OnceValues(func() (*pglab.Server, error) {
	return pglab.New(context.Background(), "max_connections=300")
})

// Long skips a test that needs PostgreSQL, unless the whole run was asked for or Var is set. The conformance run leaves
// such tests out, since they bring their own database and would only run twice.
func Long(t testing.TB) {
	t.Helper()
	if On() {
		t.Skip(OwnMark)
	}
	if os.Getenv(Var) == "" {
		testrun.Long(t, "needs PostgreSQL: set "+Var+"=postgres://USER@HOST:5432/DATABASE, or install its server programs")
	}
}

// UsedMark is the attribute of a test that has asked for Database in the conformance run.
const UsedMark = "engine"

// OwnMark is the message of Long in the conformance run.
const OwnMark = "long, with a PostgreSQL of its own: run it without " + EngineVar

// Database is the URL in Var, else that of a server that it starts. Without either it skips the test.
func Database(t testing.TB) string {
	t.Helper()
	if url := os.Getenv(Var); url != "" {
		if On() {
			t.Attr(UsedMark, "postgres")
		}
		return url
	}
	if On() { // a server can't be started inside a synctest bubble
		t.Fatalf("%s needs %s too: set it, or run TestConformance in e2e, which starts a server", EngineVar, Var)
	}
	s, err := shared()
	check(t, err, "; or set "+Var+"=postgres://USER@HOST:5432/DATABASE")
	return s.URL()
}

// URL names a new, empty schema of Database that is dropped after the test. Further parameters can be added with "&".
func URL(t testing.TB) string {
	t.Helper()
	base := Database(t)
	name := "test_" + strings.ToLower(rand.Text())
	if _, err := pglab.Ask(t.Context(), base, `CREATE SCHEMA `+name); err != nil {
		t.Fatalf("make a schema (check %s): %v", Var, err)
	}
	t.Cleanup(func() {
		if _, err := pglab.Ask(context.Background(), base, `SET lock_timeout = '30s'; SET client_min_messages = error; DROP SCHEMA IF EXISTS `+name+` CASCADE`); err != nil {
			t.Errorf("drop the schema %s: %v", name, err)
		}
	})
	return inSchema(base, name)
}

func inSchema(base, name string) string {
	if strings.Contains(base, "?") {
		return base + "&search_path=" + name
	}
	return base + "?search_path=" + name
}

// Server starts a server that the test may kill or reconfigure, or skips the test.
func Server(t testing.TB, settings ...string) *pglab.Server {
	t.Helper()
	s, err := pglab.New(t.Context(), settings...)
	return forTest(t, s, err)
}

// Standby starts a standby that ends with the test.
func Standby(t testing.TB, primary *pglab.Server, mode pglab.Replication) *pglab.Server {
	t.Helper()
	s, err := primary.Standby(t.Context(), mode)
	return forTest(t, s, err)
}

// Proxy starts a proxy that ends with the test.
func Proxy(t testing.TB, url string) *pglab.Proxy {
	t.Helper()
	p, err := pglab.NewProxy(url)
	check(t, err, "")
	t.Cleanup(p.Close)
	return p
}

func forTest(t testing.TB, s *pglab.Server, err error) *pglab.Server {
	t.Helper()
	check(t, err, "")
	t.Cleanup(func() { check(t, s.Close(), "") })
	return s
}

func check(t testing.TB, err error, otherWay string) {
	t.Helper()
	if errors.Is(err, pglab.ErrNotInstalled) {
		t.Skip(err.Error() + otherWay)
	}
	if err != nil {
		t.Fatal(err)
	}
}
