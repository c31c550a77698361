package source

import (
	"maps"
	"reflect"
)

// Merged is the source with the values of its preset below its own. Tables such as with are merged name by name, and a
// list replaces the preset's. Preset is its plain name then. Merging again changes nothing.
func (c Config) Merged() (Config, error) {
	if c.Preset == "" {
		return c, nil
	}
	preset, err := Preset(c.Preset)
	if err != nil {
		return c, err
	}
	c.Preset = PresetName(c.Preset)
	return c.over(preset), nil
}

// over is the source with the values of a preset where it has none.
func (c Config) over(preset Config) Config {
	if c.Ask != "" { // what the preset says of its look-up does not hold for another one
		preset.AskOptional = false
	}
	if c.HasList() && preset.HasList() && preset.Pull.Wider { // nor do its pages continue a shop's own list
		preset.Pull = nil
	}
	fill(reflect.ValueOf(&c).Elem(), reflect.ValueOf(preset))
	return c
}

// fill sets the fields of a struct that were not given to those of another one.
func fill(own, below reflect.Value) {
	for i := range own.NumField() {
		mine, theirs := own.Field(i), below.Field(i)
		switch {
		case mine.IsZero():
			mine.Set(theirs)
		case theirs.IsZero():
		case mine.Kind() == reflect.Map:
			mine.Set(reflect.ValueOf(union(theirs.Interface().(map[string]string), mine.Interface().(map[string]string))))
		case mine.Type() == reflect.TypeFor[*Pull]():
			both := *mine.Interface().(*Pull) // a copy, so that the caller's stays unchanged
			fill(reflect.ValueOf(&both).Elem(), theirs.Elem())
			mine.Set(reflect.ValueOf(&both))
		}
	}
}

// union has the names of both, and the values of the second where they share a name.
func union(below, own map[string]string) map[string]string {
	all := maps.Clone(below)
	maps.Copy(all, own)
	return all
}
