package queue

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// checkRequired is relay.Options.CheckMembers. Decoding allows a missing member, and would hand a function a zero in its place.
func (r *registry) checkRequired(name, payload string) error {
	task := r.tasks[name]
	if task == nil {
		return nil
	}
	return checkRequired([]byte(payload), task.payloadType())
}

func checkRequired(text []byte, t reflect.Type) error {
	if !mayHaveFields(t) {
		return nil
	}
	path := findMissingMember(treeOf(text), t)
	if path == "" {
		return nil
	}
	const advice = "add the member, or make the field a pointer, omitempty or omitzero"
	return fmt.Errorf("it has no member %.100s, which %s requires: %s", strings.TrimPrefix(path, "."), t, advice)
}

// mayHaveFields spares a payload of any other type its decoding.
func mayHaveFields(t reflect.Type) bool {
	t = withoutPointer(t)
	if t == nil || reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()) {
		return false
	}
	return slices.Contains([]reflect.Kind{reflect.Struct, reflect.Slice, reflect.Array, reflect.Map}, t.Kind())
}

// findMissingMember returns the path of the first required field of t that a JSON value lacks, such as .lines[1].amount, or "".
// A null and a value of the wrong kind are left to decode.
func findMissingMember(value any, t reflect.Type) string {
	if !mayHaveFields(t) {
		return ""
	}
	t = withoutPointer(t)
	items, _ := value.([]any)
	object, isObject := value.(map[string]any)
	switch t.Kind() {
	case reflect.Slice, reflect.Array:
		for i, item := range items {
			path := findMissingMember(item, t.Elem())
			if path != "" {
				return fmt.Sprintf("[%d]%s", i, path)
			}
		}
		if t.Kind() == reflect.Array && items != nil && len(items) < t.Len() {
			return fmt.Sprintf("[%d]", len(items))
		}
	case reflect.Map:
		for _, name := range slices.Sorted(maps.Keys(object)) {
			path := findMissingMember(object[name], t.Elem())
			if path != "" {
				return "." + name + path
			}
		}
	case reflect.Struct:
		if isObject {
			return findMissingField(object, jsonFields(t))
		}
	}
	return ""
}

func findMissingField(object map[string]any, fields map[string]jsonField) string {
	// encoding/json ignores the letter case of a member only if no field has its exact name.
	inexact := maps.Clone(object)
	for name := range fields {
		delete(inexact, name)
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		value, isExact := object[name]
		if !isExact {
			value = member(inexact, name)
		}
		isMissing := !isExact && value == nil
		if isMissing && !fields[name].isOptional {
			return "." + name
		}
		path := findMissingMember(value, fields[name].goType)
		if path != "" {
			return "." + name + path
		}
	}
	return ""
}
