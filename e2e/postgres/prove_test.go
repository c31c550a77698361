//go:build integration

package postgres

import (
	"context"
	"errors"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
)

// proveSays runs the command, which must pass and print each of parts.
func proveSays(t *testing.T, env []string, args string, parts ...string) string {
	t.Helper()
	stdout, stderr, code := e2etest.Run(t, env, e2etest.BuiltProgram(t), strings.Fields("prove --verbose "+args)...)
	for _, part := range parts {
		if code != 0 || !strings.Contains(strings.Join(strings.Fields(stdout), " "), part) {
			t.Fatalf("want %q; exit code %d, stderr %q, stdout:\n%s", part, code, stderr, stdout)
		}
	}
	return stdout
}

func TestProveOnOwnPostgres(t *testing.T) {
	pgtest.Long(t)
	if _, err := pglab.Programs(); err != nil {
		t.Skip(err)
	}
	t.Parallel()
	const killed = "PostgreSQL killed by SIGKILL, all processes 3 0 0"
	for name, want := range map[string]string{"B": "10000 × " + prove.TwinWant, "C": killed, "relays": killed, "world": killed} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			proveSays(t, nil, name+" --own-postgres", want)
		})
	}
}

// A role without special rights proves beside a shop's table and session, and leaves nothing.
func TestProveOnGivenPostgres(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	server := pgtest.Server(t)
	must(pglab.Ask(t.Context(), server.URL(), `CREATE ROLE shop LOGIN PASSWORD 'hush-hush'; GRANT CREATE ON DATABASE postgres TO shop`))(t)
	url := "postgres://shop:hush-hush@" + server.Addr() + "/postgres"
	shop := must(harness.OpenOutside(url))(t)
	defer shop.Close()
	must(shop.Exec(t.Context(), `CREATE SCHEMA shop; CREATE TABLE shop.outbox AS SELECT 1 AS id`))(t)
	const state = `SELECT pg_backend_pid(), (SELECT count(*) FROM shop.outbox), (SELECT count(*) FROM pg_class), count(*) FROM pg_namespace`
	before := must(shop.Answer(t.Context(), state))(t)

	said := proveSays(t, nil, "A C sources power disk --db "+url+"?search_path=shop&application_name=comanda",
		"3 proofs, 3 passed", "This server is never killed", "PostgreSQL not killed 3 0 0", "does not apply to PostgreSQL")
	if strings.Contains(said, "hush") {
		t.Errorf("it prints the password:\n%s", said)
	}
	proveSays(t, []string{"PGPASSWORD=hush-hush"}, "D --db "+strings.Replace(url, ":hush-hush", "", 1), "1 passed")
	if _, stderr, code := e2etest.Run(t, nil, e2etest.BuiltProgram(t), "prove", "--db", strings.Replace(url, "hush@", "wrong@", 1)); code == 0 ||
		!strings.Contains(stderr, "password") || strings.Contains(stderr, "hush") {
		t.Errorf("a wrong password: exit code %d, %s", code, stderr)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	if err := prove.Prove(ctx, prove.Config{Exe: e2etest.BuiltProgram(t), DB: url, Dir: t.TempDir(), Verbose: true, Stdout: atFirstCheck(interrupt)}); !errors.Is(err, context.Canceled) {
		t.Errorf("an interrupted run ends with %v", err)
	}
	if after, err := shop.Answer(t.Context(), state); after != before {
		t.Errorf("the shop's session, rows, relations and schemas were %s and are %s (%v)", before, after, err)
	}
}

type atFirstCheck func()

func (do atFirstCheck) Write(text []byte) (int, error) {
	if strings.Contains(string(text), prove.Tick(true)) {
		do()
	}
	return len(text), nil
}
