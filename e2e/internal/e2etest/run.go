package e2etest

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"testing"
)

// AnyPort is the address of commands that name none: another comanda may have the usual one.
const AnyPort = "COMANDA_ADDR=127.0.0.1:0"

// Run runs a program and returns what it wrote and its exit code.
func Run(t *testing.T, env []string, exe string, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(t.Context(), exe, args...)
	cmd.Stdout, cmd.Stderr, cmd.Env, cmd.Dir = &out, &errs, append(append(os.Environ(), AnyPort), env...), t.TempDir()
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return out.String(), errs.String(), cmd.ProcessState.ExitCode()
}
