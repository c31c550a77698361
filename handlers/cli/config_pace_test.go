package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestConfigCheckTellsThePace(t *testing.T) {
	const stripe = "[[source]]\nname = \"shop\"\npreset = \"stripe\"\ntoken-file = \"key\"\ncredit = false\n"
	for pull, wants := range map[string][]string{
		"":                              {"which is read every 5m0s", "while orders come, it is read every 1m0s"},
		"[source.pull]\nevery = \"1m\"": {"which is read every 1m0s", "\nwarning", "takes 43200 requests"},
		"[source.pull]\nallowance = { requests = 100000, per = \"720h\" }": {"which is read every 1m0s"},
	} {
		dir := folder(t, "shop.toml", stripe+pull)
		if err := os.WriteFile(filepath.Join(dir, "key"), []byte("rk_live_1"), 0o600); err != nil {
			t.Fatal(err)
		}
		said := newBench().must(t, "config", "check", "--db", filepath.Join(dir, "shop.db"))
		for _, want := range wants {
			if !strings.Contains(said, want) {
				t.Errorf("with %q it does not say %q:\n%s", pull, want, said)
			}
		}
	}
}
