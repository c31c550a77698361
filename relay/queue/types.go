package queue

import (
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"comanda/relay/node"
)

// This file asks how encoding/json treats a Go type.

// payloadCheckOf says what it takes to check a payload of a type.
func payloadCheckOf(t reflect.Type) node.PayloadCheck {
	takesAnyJSON := t == reflect.TypeFor[any]() || t == reflect.TypeFor[json.RawMessage]() || t == reflect.TypeFor[struct{}]()
	switch {
	case takesAnyJSON:
		return node.ChecksNothing
	case runsUserCode(t, map[reflect.Type]bool{}):
		return node.ChecksByUserCode
	}
	return node.ChecksQuickly
}

// jsonMethods are all that encoding/json calls. A check decodes a payload, and may encode it again.
var jsonMethods = []reflect.Type{
	reflect.TypeFor[json.Unmarshaler](), reflect.TypeFor[encoding.TextUnmarshaler](),
	reflect.TypeFor[json.Marshaler](), reflect.TypeFor[encoding.TextMarshaler](), reflect.TypeFor[interface{ IsZero() bool }](),
}

// runsUserCode reports whether a type or a part of it has one of jsonMethods. Those of two common standard types are quick.
func runsUserCode(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] || t == reflect.TypeFor[time.Time]() || t == reflect.TypeFor[json.RawMessage]() {
		return false
	}
	seen[t] = true
	if slices.ContainsFunc(jsonMethods, reflect.PointerTo(t).Implements) {
		return true
	}
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return runsUserCode(t.Elem(), seen)
	case reflect.Map:
		return runsUserCode(t.Key(), seen) || runsUserCode(t.Elem(), seen)
	case reflect.Struct:
		for field := range t.Fields() {
			if isInJSON(field) && runsUserCode(field.Type, seen) {
				return true
			}
		}
	}
	return false
}

func isInJSON(field reflect.StructField) bool {
	isEmbeddedStruct := field.Anonymous && withoutPointer(field.Type).Kind() == reflect.Struct
	return field.Tag.Get("json") != "-" && (field.IsExported() || isEmbeddedStruct)
}

func withoutPointer(t reflect.Type) reflect.Type {
	if t != nil && t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}

// membersOf has a struct's fields by their JSON names, with those of embedded structs. It is empty for a type whose JSON is not known.
func membersOf(t reflect.Type) map[string]reflect.Type {
	t = withoutPointer(t)
	if t == nil || t.Kind() != reflect.Struct || reflect.PointerTo(t).Implements(reflect.TypeFor[json.Marshaler]()) {
		return nil
	}
	members := map[string]reflect.Type{}
	for _, field := range reflect.VisibleFields(t) {
		tag := field.Tag.Get("json")
		name, _, _ := strings.Cut(tag, ",")
		if tag != "-" && (field.IsExported() || name != "") {
			members[cmp.Or(name, field.Name)] = field.Type
		}
	}
	for name, field := range jsonFields(t) { // Go hides a field behind one of the same name, whatever their tags say
		members[name] = field.goType
	}
	return members
}

// requiredOf has those of a struct's fields that are no pointers, and neither omitempty nor omitzero, by their JSON names. It is
// empty for a type that decodes itself.
func requiredOf(t reflect.Type) map[string]reflect.Type {
	t = withoutPointer(t)
	if t.Kind() != reflect.Struct || reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()) {
		return nil
	}
	required := map[string]reflect.Type{}
	for name, field := range jsonFields(t) {
		if !field.isOptional {
			required[name] = field.goType
		}
	}
	return required
}

type jsonField struct {
	goType     reflect.Type
	isOptional bool
}

// fieldsByType caches jsonFields, which the check of every payload needs.
var fieldsByType sync.Map

// jsonFields has a struct's fields by their JSON names. The caller must not change the map.
func jsonFields(t reflect.Type) map[string]jsonField {
	fields, isCached := fieldsByType.Load(t)
	if !isCached {
		fields, _ = fieldsByType.LoadOrStore(t, findJSONFields(t))
	}
	return fields.(map[string]jsonField)
}

// findJSONFields goes through a struct and its embedded ones, level by level. A name belongs to its first level. If two fields have it
// there, JSON may have neither.
func findJSONFields(t reflect.Type) map[string]jsonField {
	fields := map[string]jsonField{}
	seen := map[reflect.Type]bool{}
	for level := []jsonField{{goType: t}}; len(level) > 0; {
		var next []jsonField
		ofLevel := map[string]bool{}
		for _, outer := range level {
			seen[outer.goType] = true
			for field := range outer.goType.Fields() {
				name, found := describeField(field)
				found.isOptional = found.isOptional || outer.isOptional
				_, isTaken := fields[name]
				switch {
				case !isInJSON(field):
				case name == "" && !seen[found.goType]:
					next = append(next, found)
				case ofLevel[name]:
					fields[name] = jsonField{isOptional: true}
				case name != "" && !isTaken:
					fields[name] = found
					ofLevel[name] = true
				}
			}
		}
		level = next
	}
	return fields
}

// describeField returns no name for an embedded struct whose fields stand in its place.
func describeField(field reflect.StructField) (name string, described jsonField) {
	tag := strings.Split(field.Tag.Get("json"), ",")
	isOmitted := slices.Contains(tag[1:], "omitempty") || slices.Contains(tag[1:], "omitzero")
	described = jsonField{goType: field.Type, isOptional: isOmitted || field.Type.Kind() == reflect.Pointer}
	isStruct := withoutPointer(field.Type).Kind() == reflect.Struct
	if field.Anonymous && isStruct && tag[0] == "" {
		described.goType = withoutPointer(field.Type)
		return "", described
	}
	return cmp.Or(tag[0], field.Name), described
}
