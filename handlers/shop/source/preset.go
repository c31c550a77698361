package source

import (
	"bytes"
	"embed"
	"fmt"
	"io/fs"
	"regexp"
	"strings"

	"github.com/pelletier/go-toml/v2"
)

// presets holds one file a vendor, such as presets/shopify.toml.
//
//go:embed presets
var presets embed.FS

// Presets lists every preset.
func Presets() (all []string) {
	files, _ := fs.Glob(presets, "presets/*.toml") // fails for a wrong pattern alone
	for _, file := range files {
		all = append(all, strings.TrimSuffix(strings.TrimPrefix(file, "presets/"), ".toml"))
	}
	return all
}

var presetVersion = regexp.MustCompile(`@\d+$`)

// PresetName is the preset that a setting names. Settings may have a version behind it, as in "shopify@1", which means nothing.
func PresetName(setting string) string { return presetVersion.ReplaceAllString(setting, "") }

// orderIDPaths has the presets whose webhook names one order, with the members that lead to its id.
var orderIDPaths = map[string][]string{
	"paddle":      {"data", "id"},
	"shopify":     {"id"},
	"square":      {"data", "object", "payment", "order_id"},
	"stripe":      {"data", "object", "id"},
	"woocommerce": {"id"},
}

// OrderIDPath says where a webhook has its order's id, or is nil. It serves for refused bodies, on which no mapping may run,
// because anybody can send them.
func (c Config) OrderIDPath() []string { return orderIDPaths[PresetName(c.Preset)] }

// PresetText is a preset as it is written: the keys of a [[source]] without its header.
func PresetText(preset string) (string, error) {
	text, err := presets.ReadFile("presets/" + PresetName(preset) + ".toml")
	if err != nil {
		return "", fmt.Errorf("there is no preset %q: take one of %s, or write a map of your own", preset, strings.Join(Presets(), ", "))
	}
	return string(text), nil
}

// Preset reads a preset. The error names those that there are.
func Preset(preset string) (c Config, err error) {
	text, err := PresetText(preset)
	if err != nil {
		return c, err
	}
	if err := toml.NewDecoder(bytes.NewReader([]byte(text))).DisallowUnknownFields().Decode(&c); err != nil {
		return c, fmt.Errorf("the preset %s can't be read: %w", preset, err)
	}
	return c, nil
}
