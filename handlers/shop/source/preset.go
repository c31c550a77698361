package source

import (
	"bytes"
	"cmp"
	"embed"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"
)

// presets holds one file a vendor and version, such as presets/shopify@1.toml.
//
//go:embed presets
var presets embed.FS

// Presets lists every preset with its version, the versions of a vendor in their order: "shopify@1", "shopify@2".
func Presets() []string {
	files, _ := fs.Glob(presets, "presets/*@*.toml") // fails for a wrong pattern alone
	var all []string
	for _, file := range files {
		all = append(all, strings.TrimSuffix(strings.TrimPrefix(file, "presets/"), ".toml"))
	}
	slices.SortFunc(all, func(a, b string) int {
		nameA, versionA := splitPreset(a)
		nameB, versionB := splitPreset(b)
		return cmp.Or(strings.Compare(nameA, nameB), versionA-versionB)
	})
	return all
}

// splitPreset is a preset's name and its version, which is 1 where none is given: an update of comanda that brings a
// second version changes no shop that runs the first.
func splitPreset(preset string) (name string, version int) {
	name, digits, _ := strings.Cut(preset, "@")
	version, err := strconv.Atoi(digits)
	if err != nil {
		version = 1
	}
	return name, version
}

// Versioned is a preset's name with its version: "shopify" is "shopify@1".
func Versioned(preset string) string {
	if strings.Contains(preset, "@") {
		return preset
	}
	return preset + "@1"
}

// Newest is the newest version of a preset, such as "shopify@2" for "shopify@1"; "" if there is no such preset.
func Newest(preset string) string { return NewestOf(Presets(), preset) }

// NewestOf is Newest among presets whose versions are in their order.
func NewestOf(all []string, preset string) (newest string) {
	name, _ := splitPreset(preset)
	for _, one := range all {
		if other, _ := splitPreset(one); other == name {
			newest = one
		}
	}
	return newest
}

// PresetText is a preset as it is written, with the one that it extends: the keys of a [[source]] without its header.
func PresetText(preset string) (string, error) {
	text, err := presets.ReadFile("presets/" + Versioned(preset) + ".toml")
	if err != nil {
		return "", fmt.Errorf("there is no preset %q: take one of %s, or write a map of your own", preset, strings.Join(Presets(), ", "))
	}
	return Extended(string(text), PresetText)
}

// Preset reads a preset: "shopify@2", or "shopify", which is version 1 for good. The error names those that there are.
func Preset(preset string) (c Config, err error) {
	text, err := PresetText(preset)
	if err != nil {
		return c, err
	}
	if err := toml.NewDecoder(bytes.NewReader([]byte(text))).DisallowUnknownFields().Decode(&c); err != nil {
		return c, fmt.Errorf("the preset %s can't be read: %w", Versioned(preset), err)
	}
	return c, nil
}
