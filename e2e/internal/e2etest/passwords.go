package e2etest

import (
	"os"
	"path/filepath"
	"testing"
)

// OperatorPassword is the password in the file that PasswordFile writes.
const OperatorPassword = "correct horse battery"

// PasswordFile writes OperatorPassword to a temporary file and returns its path.
func PasswordFile(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(path, []byte(OperatorPassword+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// NewcomersPassword is the password that the owner chooses on the welcome page.
const NewcomersPassword = "una frase bien larga"
