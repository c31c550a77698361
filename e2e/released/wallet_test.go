//go:build integration

package released

import (
	"cmp"
	"flag"
	"os/exec"
	"path/filepath"
	"testing"

	"comanda/e2e/internal/e2etest"
)

var source = flag.String("released-source", "", "the source of -released, unless that is the program's directory")

func releasedSource() string { return cmp.Or(*source, filepath.Dir(*released)) }

// buildWallet builds testdata/wallet with the library of the module that dir belongs to.
func buildWallet(t *testing.T, dir string) string {
	t.Helper()
	exe := filepath.Join(t.TempDir(), "wallet")
	cmd := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-w", "-o", exe, must(filepath.Abs("testdata/wallet/main.go"))(t))
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return exe
}

// wantCredits runs the wallet with a new queue, so only comanda_tx_results can tell it which credits have happened.
func (s *oldShop) wantCredits(wallet, want string, customers ...string) {
	s.t.Helper()
	args := append([]string{filepath.Join(s.t.TempDir(), "queue.db"), s.appDB}, customers...)
	out, errs, code := e2etest.Run(s.t, nil, wallet, args...)
	if code != 0 || out != want {
		s.t.Fatalf("the wallet exits with %d and prints %q, want %q\n%s", code, out, want, errs)
	}
}
