package settings

import (
	"testing"

	"comanda/handlers/settings/config"
	"comanda/handlers/settings/target"
)

func TestOfflineCommandNeedsNoSecretVariable(t *testing.T) {
	file := &config.File{Getenv: func(string) string { return "" }, Targets: []config.Target{
		{Name: "signed", Config: target.Config{SecretEnv: "APP_SECRET"}}, {Name: "plain"},
	}}
	if left := withoutUnsetAddresses(file).Targets; len(left) != 1 || left[0].Name != "plain" {
		t.Errorf("got %v", left)
	}
}
