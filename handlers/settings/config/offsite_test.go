package config

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestOffsiteTable(t *testing.T) {
	const good = "[offsite]\nurl = 'https://s3.example'\nbucket = 'books'\nkey-id = 'id'\nsecret-file = 'key'\n"
	path := filepath.Join(t.TempDir(), "comanda.toml")
	f, err := Parse(path, []byte(good), nil)
	if secret := filepath.Join(filepath.Dir(path), "key"); err != nil || f.Offsite.SecretFile != secret || f.Named[0] != secret {
		t.Fatalf("%+v, %v", f, err)
	}
	for _, c := range []struct{ old, new, want string }{
		{"s3.example", "s3.example/books", "line 2: [offsite] needs url"},
		{"s3.example", "id:hush@s3.example", "line 2: [offsite] needs url"},
		{"https://", "", "line 2: [offsite] needs url"},
		{"'books'", "'a/hush'", "line 3: [offsite] needs bucket"},
		{"key-id = 'id'", "", "line 1: [offsite] needs key-id"},
		{"secret-file = 'key'", "secret = 'hush'", "secrets live in files"},
		{"[offsite]", "[[offsite]]", "write one table [offsite]"},
	} {
		_, err := Parse(path, []byte(strings.Replace(good, c.old, c.new, 1)), nil)
		if said := fmt.Sprint(err); !strings.Contains(said, c.want) || strings.Contains(said, "hush") {
			t.Errorf("%s: %s", c.new, said)
		}
	}
}
