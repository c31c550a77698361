//go:build linux

// Package kits is the conformance suite of handlers/kits. One table of cases runs against each application in testdata, with the
// built program. The cases judge by the table writes, to which each run of a function adds a row.
//
// COMANDA_TEST_SEED draws another soak. Run one application with -run TestKits/prisma.
package kits

import (
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/store/lab/pglab"
	"comanda/store/lab/testrun"
)

func TestMain(m *testing.M) { os.Exit(e2etest.Main(m)) }

// variant is an application with its database.
type variant struct {
	name     string
	argv     []string
	isSQLite bool
}

// Debian's Python has Django and psycopg2.
var django = []string{"/usr/bin/python3", "-B", "testdata/django/shop.py"}

var variants = []variant{
	{name: "pg", argv: []string{"node", "testdata/node/pg.mjs"}},
	{name: "prisma", argv: []string{"node", "testdata/node/prisma.mjs"}},
	{name: "django-postgresql", argv: django},
	{name: "django-sqlite", argv: django, isSQLite: true},
}

var cases = []struct {
	name        string
	run         func(*testing.T, *rig)
	isAlone     bool // it needs new databases, or spoils them
	needsServer bool
}{
	{name: "repeat", run: testRepeat},
	{name: "concurrent repeats", run: testConcurrentRepeats},
	{name: "rejection", run: testRejection},
	{name: "failures", run: testFailures},
	{name: "swallowed error", run: testSwallowedError},
	{name: "own commit or rollback", run: testOwnTransaction},
	{name: "tenant", run: testTenant, needsServer: true},
	{name: "signature", run: testSignature},
	{name: "large body", run: testLargeBody},
	{name: "lookup waits", run: testLookupWaits},
	{name: "fence", run: testFence},
	{name: "external", run: testExternal},
	{name: "hung function", run: testHungFunction},
	{name: "crowded route", run: testCrowdedRoute, needsServer: true},
	{name: "bad keys", run: testBadKeys},
	{name: "statements", run: testStatements},
	{name: "operator retries", run: testOperatorRetries},
	{name: "external ticket", run: testExternalTicket},
	{name: "results", run: testResults},
	{name: "exact values", run: testExactValues},
	{name: "missing function", run: testMissingFunction},
	{name: "foreign responses", run: testForeignResponses},
	{name: "late request", run: testLateRequest},
	{name: "tickets", run: testTickets},
	{name: "waiting", run: testWaiting},
	{name: "application killed", run: testApplicationKilled},
	{name: "first ticket", run: testFirstTicket, isAlone: true},
	{name: "comanda killed", run: testComandaKilled, isAlone: true},
	{name: "restore", run: testRestore, isAlone: true},
	{name: "soak", run: testSoak, isAlone: true},
}

func TestKits(t *testing.T) {
	testrun.Long(t, "applications in Node.js and Python")
	install := exec.Command("./install")
	install.Stderr = t.Output()
	packages := strings.TrimSpace(string(e2etest.Must(install.Output())(t))) + "/node_modules"
	server := e2etest.Must(pglab.New(t.Context(), "max_connections=400", "log_line_prefix=%u "))(t)
	defer server.Close()

	// The cases mostly wait, so all rigs run at once, whatever -parallel says.
	var all sync.WaitGroup
	for _, v := range variants {
		all.Go(func() { t.Run(v.name, func(t *testing.T) { runCases(t, v, server, packages) }) })
	}
	all.Wait()
}

func runCases(t *testing.T, v variant, server *pglab.Server, packages string) {
	var alone sync.WaitGroup
	defer alone.Wait()
	shared := newRig(t, v, server, packages)
	for _, c := range cases {
		if c.needsServer && v.isSQLite {
			continue
		}
		if c.isAlone {
			alone.Go(func() { t.Run(c.name, func(t *testing.T) { c.run(t, newRig(t, v, server, packages).begin(t)) }) })
		} else {
			t.Run(c.name, func(t *testing.T) { c.run(t, shared.begin(t)) })
		}
	}
}
