package target

import (
	"embed"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"comanda/handlers/shop/source"
)

// presets holds one file a kind and vendor, such as presets/refund/stripe.toml. The kinds are refund,
// inventory, release and effect; those in presets/any serve each.
//
//go:embed presets
var presets embed.FS

// Presets lists the presets for a kind of target.
func Presets(kind string) (all []string) {
	for _, dir := range []string{kind, "any"} {
		files, _ := fs.Glob(presets, "presets/"+dir+"/*.toml") // fails for a wrong pattern alone
		for _, file := range files {
			all = append(all, strings.TrimSuffix(path.Base(file), ".toml"))
		}
	}
	return all
}

// PresetText is a preset as it is written: the keys of a table without its header.
func PresetText(kind, preset string) (string, error) {
	for _, dir := range []string{kind, "any"} {
		if text, err := presets.ReadFile("presets/" + dir + "/" + source.PresetName(preset) + ".toml"); err == nil {
			return string(text), nil
		}
	}
	return "", fmt.Errorf("there is no %s preset %q: take one of %s, or write a send of your own", kind, preset, strings.Join(Presets(kind), ", "))
}

// Merged is a table with the values of its preset below its own. Inner tables are merged name by name.
func Merged(kind string, own map[string]any) (map[string]any, error) {
	preset, named := own["preset"].(string)
	if !named {
		return own, nil
	}
	text, err := PresetText(kind, preset)
	if err != nil {
		return own, err
	}
	var all map[string]any
	if err := toml.Unmarshal([]byte(text), &all); err != nil {
		return own, fmt.Errorf("the preset %s can't be read: %w", preset, err)
	}
	if own["key-header"] != nil {
		delete(all, "key")
	}
	for key, value := range own {
		below, isTable := all[key].(map[string]any)
		if mine, alsoTable := value.(map[string]any); isTable && alsoTable {
			maps.Copy(below, mine)
		} else {
			all[key] = value
		}
	}
	all["preset"] = source.PresetName(preset)
	return all, nil
}
