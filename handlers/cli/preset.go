package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/settings"
	"comanda/handlers/settings/target"
	"comanda/handlers/shop/source"
)

type presetCmd struct {
	Name string `arg:"" optional:"" help:"The preset to print, such as shopify, or refund/stripe for a target."`
}

// Run lists the presets, or prints one as its table in comanda.toml.
func (c *presetCmd) Run(s *session) error {
	if c.Name == "" {
		return s.listPresets()
	}
	c.Name = source.PresetName(c.Name)
	text, err := source.PresetText(c.Name)
	if err != nil {
		return s.targetPreset(c.Name, err)
	}
	s.printf("%s", asSource(c.Name, text))
	for _, kind := range presetKinds {
		if slices.Contains(target.Presets(kind), c.Name) {
			s.printf("\n# For [%s]: comanda preset %[1]s/%s\n", kind, c.Name)
		}
	}
	return nil
}

// presetKinds are the tables of targets that take a preset.
var presetKinds = []string{"refund", "inventory", "release", "effect"}

// targetPreset prints refund/stripe, or the first target's preset of a name. notSource is the error if there is none.
func (s *session) targetPreset(given string, notSource error) error {
	for _, kind := range presetKinds {
		name, named := strings.CutPrefix(given, kind+"/")
		text, err := target.PresetText(kind, name)
		if err != nil && named {
			return settings.Usage(err)
		}
		if err != nil {
			continue
		}
		if kind == "effect" {
			kind += "." + name
		}
		s.printf("[%s]\n%s", kind, headers.ReplaceAllString(text, "["+kind+".$1]"))
		return nil
	}
	return settings.Usage(fmt.Errorf("%w; `comanda preset` lists those for targets too", notSource))
}

func (s *session) listPresets() error {
	err := s.table(func(row func(...string)) {
		row("preset", "at the vendor, switch on")
		for _, name := range source.Presets() {
			c, err := source.Preset(name)
			if err != nil {
				row(name, err.Error())
				continue
			}
			row(name, c.About)
		}
		row("", "")
		row("for a target", "what it does")
		for _, kind := range presetKinds {
			for _, name := range target.Presets(kind) {
				table, _ := target.Merged(kind, map[string]any{"preset": name}) // it was just listed
				row(kind+"/"+name, fmt.Sprint(table["about"]))
			}
		}
	})
	s.printf("\nWrite preset = \"shopify\" into a [[source]] or a [refund] of comanda.toml.\n`comanda preset shopify` prints one to copy and change.\n")
	return err
}

// headers are the tables of a preset, which stand below the source in comanda.toml.
var headers = regexp.MustCompile(`(?m)^\[([a-z-]+)\]`)

// asSource is a preset as it is copied into comanda.toml: with a name, and its tables below the source.
func asSource(name, text string) string {
	comment, keys, found := strings.Cut(text, "\n\n")
	if !found || !strings.HasPrefix(comment, "#") {
		comment, keys = "# "+name, text
	}
	return fmt.Sprintf("%s\n\n[[source]]\nname        = \"%s\"   # its orders come to /webhooks/%s/orders\nsecret-file = \"%s.secret\"\n\n%s",
		comment, name, name, name, headers.ReplaceAllString(strings.TrimLeft(keys, "\n"), "[source.$1]"))
}
