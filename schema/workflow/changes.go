package workflow

import (
	"reflect"
	"slices"
)

// Change is how one step, or the workflow's own table, differs between two definitions.
type Change struct {
	Step    string   `json:"step,omitempty"` // "" for the workflow's own keys
	Added   bool     `json:"added,omitempty"`
	Removed bool     `json:"removed,omitempty"`
	Keys    []string `json:"keys,omitempty"` // as the settings name them
}

// Changes lists the workflow's own keys first, then the steps of after, and then those that it lacks.
func Changes(before, after Definition) (all []Change) {
	keys := changedKeys(before, after)
	if before.Zone != after.Zone && before.Zone != "" && after.Zone != "" {
		keys = append(keys, "zone")
	}
	if len(keys) > 0 {
		all = append(all, Change{Keys: keys})
	}
	for _, s := range after.Steps {
		old := before.step(s.Name)
		if old.Name == "" {
			all = append(all, Change{Step: s.Name, Added: true})
		} else if keys := changedKeys(old, s); len(keys) > 0 {
			all = append(all, Change{Step: s.Name, Keys: keys})
		}
	}
	for _, s := range before.Steps {
		if after.step(s.Name).Name == "" {
			all = append(all, Change{Step: s.Name, Removed: true})
		}
	}
	return all
}

// changedKeys compares the fields that have a key in the settings. The order within a list means nothing.
func changedKeys[T Definition | Step](before, after T) (keys []string) {
	old, now := reflect.ValueOf(before), reflect.ValueOf(after)
	for i := range old.NumField() {
		key := old.Type().Field(i).Tag.Get("toml")
		if key == "" || key == "-" {
			continue
		}
		a, b := old.Field(i).Interface(), now.Field(i).Interface()
		if list, isList := a.([]string); isList {
			a, b = slices.Sorted(slices.Values(list)), slices.Sorted(slices.Values(b.([]string)))
		}
		if !reflect.DeepEqual(a, b) {
			keys = append(keys, key)
		}
	}
	return keys
}
