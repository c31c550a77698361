package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"comanda/handlers/settings/tomldoc"
)

// Presets once had versions, and settings may still name one. This file tells a shop how today's preset differs from it.

// lastSchemaWithVersions is that of the last release in which a preset's plain name meant its version 1.
const lastSchemaWithVersions = 104

// presetChange is what a version of a preset has changed, as `upgrade --check` reports it.
type presetChange struct {
	Table  string   `json:"table"`
	Name   string   `json:"name,omitempty"` // of the table, if it has one
	Preset string   `json:"preset"`         // as the settings write it
	Keys   []string `json:"keys"`
	Says   string   `json:"says"`
	Rights string   `json:"rights"`
	// OwnKeys are those of Keys that the table sets itself. They were written for the earlier version.
	OwnKeys []string `json:"own_keys,omitempty"`

	version int
}

const sameRights = "the same as before"

var presetChanges = []presetChange{
	{Table: "source", Preset: "woocommerce", version: 2, Keys: []string{"ask", "map"},
		Says:   "in new orders, a variation without a SKU of its own is the article variation-ID, and no longer its product: import WooCommerce's export, and count their stock",
		Rights: "the API key must read products"},
	{Table: "refund", Preset: "adyen", version: 2, Keys: []string{"paths", "send"},
		Says:   "a whole payment goes back by a reversal",
		Rights: sameRights + ", and the webhook must send CANCEL_OR_REFUND"},
	{Table: "refund", Preset: "paypal", version: 2, Keys: []string{"keyless", "send"},
		Says:   "a refund no longer carries comanda's key in custom_id, so after a lost answer a person confirms it",
		Rights: sameRights},
	{Table: "refund", Preset: "shopify", version: 2, Keys: []string{"ask", "send", "amend", "restocks"},
		Says:   "a refund names its articles and the shipping, and puts the articles back into stock",
		Rights: "the app also needs read_products and read_locations"},
	{Table: "refund", Preset: "woocommerce", version: 2, Keys: []string{"ask-url", "also-url", "send", "amend", "restocks"},
		Says:   "a refund names its articles, their tax and the shipping, and puts the articles back into stock",
		Rights: sameRights},
	{Table: "refund", Preset: "woocommerce", version: 3, Keys: []string{"also-url", "lookup-url", "record", "answer", "found"},
		Says:   "comanda records cash that you give back, for most payment methods: record it at WooCommerce only when Attention asks",
		Rights: sameRights},
	{Table: "release", Preset: "woocommerce", version: 2, Keys: []string{"method", "path", "also-url", "refs", "send", "amend", "restocks", "answer"},
		Says:   "articles return through their order, by a refund of 0, of which WooCommerce mails the buyer",
		Rights: "the API key must read and write orders"},
}

// changedPresets lists the changes for the text of a settings file, beside a database of this schema.
func changedPresets(settings []byte, schema int) []presetChange {
	all := []presetChange{}
	var tables map[string]any
	_ = toml.Unmarshal(tomldoc.Tidy(settings), &tables) // `comanda config check` tells of faults in the settings
	for _, change := range presetChanges {
		several, isList := tables[change.Table].([]any)
		if !isList {
			several = []any{tables[change.Table]}
		}
		for _, one := range several {
			table, _ := one.(map[string]any)
			if change.appliesTo(table, schema) {
				all = append(all, change.of(table))
			}
		}
	}
	return all
}

func (c presetChange) appliesTo(table map[string]any, schema int) bool {
	written, _ := table["preset"].(string)
	name, digits, hasVersion := strings.Cut(written, "@")
	version, _ := strconv.Atoi(cmp.Or(digits, "1")) // any other text names no preset
	meantToday := !hasVersion && schema > lastSchemaWithVersions
	return name == c.Preset && version < c.version && !meantToday
}

func (c presetChange) of(table map[string]any) presetChange {
	c.Name, _ = table["name"].(string)
	c.Preset, _ = table["preset"].(string)
	c.OwnKeys = slices.DeleteFunc(slices.Clone(c.Keys), func(key string) bool { return table[key] == nil })
	return c
}

func (s *session) printPresetChanges(all []presetChange) {
	if len(all) > 0 {
		s.printf("\nthis release reads these settings differently, since a preset now has one version (a name without @N ends this notice):\n")
	}
	for _, c := range all {
		table := strings.TrimSpace(fmt.Sprintf("[%s] %s", c.Table, s.show(c.Name)))
		s.printf("  %s, preset %s: %s\n    changed lines of the preset: %s\n    rights at the vendor: %s\n", table, s.show(c.Preset), c.Says, strings.Join(c.Keys, ", "), c.Rights)
		if len(c.OwnKeys) > 0 {
			s.printf("    your own %s may not fit today's preset: compare with `comanda preset` before you upgrade\n", strings.Join(c.OwnKeys, ", "))
		}
	}
}
