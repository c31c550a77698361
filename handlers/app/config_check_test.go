package app_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/handlers/app"
)

// A service in another container has such an address, which a start takes only with insecure-http.
func TestConfigCheckRefusesTheAddressesThatAStartRefuses(t *testing.T) {
	for settings, want := range map[string]int{
		"[effect.mail]\nurl = 'http://app.example:8000/mail'\n":                       1,
		"[effect.mail]\nurl = 'http://app.example:8000/mail'\ninsecure-http = true\n": 0,
		"alert-url = 'http://app.example:8000/alert'\n":                               1,
		"credit-url = 'http://app.example:8000/credit'\n":                             1,
	} {
		file := filepath.Join(t.TempDir(), "comanda.toml")
		if err := os.WriteFile(file, []byte(settings), 0o600); err != nil {
			t.Fatal(err)
		}
		var said strings.Builder
		code := app.Main(t.Context(), []string{"config", "check", file}, app.Env{Stdout: &said, Stderr: &said})
		namesCure := strings.Contains(said.String(), "give an address with https")
		if code != want || namesCure != (want == 1) {
			t.Errorf("%sexits with %d, want %d:\n%s", settings, code, want, &said)
		}
	}
}
