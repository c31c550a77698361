package cli

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestWhichPresetsChange(t *testing.T) {
	const before, after = lastSchemaWithVersions, lastSchemaWithVersions + 1
	for _, c := range []struct {
		settings string
		schema   int
		want     string
	}{
		{"[refund]\npreset = 'woocommerce'", before, "refund 2 [];refund 3 [];"},
		{"[refund]\npreset = 'woocommerce'", after, ""},
		{"[refund]\npreset = 'woocommerce@2'", after, "refund 3 [];"},
		{"[refund]\npreset = 'woocommerce@3'", before, ""},
		{"[[refund]]\npreset = 'stripe'\n[[refund]]\npreset = 'shopify@1'\namend = '.'", before, "refund 2 [amend];"},
		{"\ufeff[[source]]\npreset = 'woocommerce'\n[inventory]\npreset = 'woocommerce'", before, "source 2 [];"},
	} {
		var got strings.Builder
		for _, change := range changedPresets([]byte(c.settings), c.schema) {
			fmt.Fprintf(&got, "%s %d %v;", change.Table, change.version, change.OwnKeys)
		}
		if got.String() != c.want {
			t.Errorf("%q at schema %d gives %q, want %q", c.settings, c.schema, got.String(), c.want)
		}
	}
}

func TestUpgradeCheckNamesTheRightsOfAChangedPreset(t *testing.T) {
	db := filepath.Join(folder(t, "shop.toml", "[refund]\npreset = 'shopify@1'\n"), "shop.db")
	b := newBench()
	b.must(t, "migrate", "--db", db)
	for _, more := range [][]string{nil, {"--json"}} {
		if out := b.must(t, append([]string{"upgrade", "--check", "--db", db}, more...)...); !strings.Contains(out, "read_products and read_locations") {
			t.Error(out)
		}
	}
}
