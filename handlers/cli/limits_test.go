package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

// saysOn returns a function that runs a command on a database, with a password piped in, and wants a text in its output.
func (b *bench) saysOn(t *testing.T, db string) func(want string, args ...string) {
	return func(want string, args ...string) {
		t.Helper()
		code := b.passwd(goodPassword, append(args, "--db", db)...)
		said := b.out.String() + b.err.String()
		if code != 0 || !strings.Contains(said, want) {
			t.Errorf("%q exits %d without %q: %s", args, code, want, said)
		}
	}
}

func TestLimitedLoginsByCommand(t *testing.T) {
	testrun.Slow(t, "hashes passwords")
	b, db := newBench(), filepath.Join(t.TempDir(), "c.db")
	says := b.saysOn(t, db)
	says("closes localhost, whatever you have chosen", "token", "add", "app", "--tickets", "mail,checkout", "--signals", "payment")
	says("limited: tickets checkout, mail; signals payment", "token", "list")
	says("nobody can operate the console", "passwd", "ana", "--signals", "approval")
	says("role limited: signals approval", "passwd", "ana") // a lost password
	says("because a user or a token is limited", "passwd", "--local-login", "optional")
	says("let in no more", "token", "revoke", "app")
	says("localhost stays closed", "passwd", "ana", "--role", "operate")

	for flags, want := range map[string]string{
		"--tickets=comanda.signal":     "name signals with --signals",
		"--tickets=issue_refund":       "a shop's effect",
		"--signals=Payment":            "in lower case",
		"--tickets=":                   "--tickets",
		"--tickets=a --role=operate":   "leave out --role",
		"--tickets=a --hold-refunds=1": "--hold-refunds",
	} {
		b.failed(t, exitUsage, want, append([]string{"token", "add", "other", "--db", db}, strings.Fields(flags)...)...)
	}
}

func TestLocalLoginByCommand(t *testing.T) {
	testrun.Slow(t, "hashes passwords")
	b, db := newBench(), filepath.Join(t.TempDir(), "c.db")
	says := b.saysOn(t, db)
	const choices = "SELECT count(*) || ' choices' FROM operator_log WHERE subject = 'local login'"
	says("admin may log in", "passwd")
	says("0 choices", "sql", choices) // a script chooses nothing
	says("required at this machine too", "passwd", "--local-login", "required")
	says("needs no login", "passwd", "ana", "--local-login", "optional")
	b.failed(t, exitUsage, "required or optional", "passwd", "--local-login=", "--db", db)
	says("2 choices", "sql", choices)
}
