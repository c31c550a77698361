package queue

import (
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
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
	return field.Tag.Get("json") != "-" && (field.IsExported() || field.Anonymous)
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
	hidden := map[string]bool{} // a struct's own field hides that of an embedded one
	var embedded []reflect.Type
	for field := range t.Fields() {
		tag := strings.Split(field.Tag.Get("json"), ",")
		isOptional := field.Type.Kind() == reflect.Pointer || slices.Contains(tag[1:], "omitempty") || slices.Contains(tag[1:], "omitzero")
		isFlattened := field.Anonymous && tag[0] == "" && withoutPointer(field.Type).Kind() == reflect.Struct
		name := cmp.Or(tag[0], field.Name)
		switch {
		case !isInJSON(field), isFlattened && isOptional, !isFlattened && !field.IsExported():
		case isFlattened:
			embedded = append(embedded, field.Type)
		case isOptional:
			hidden[name] = true
		default:
			hidden[name] = true
			required[name] = field.Type
		}
	}
	for _, inner := range embedded {
		for name, fieldType := range requiredOf(inner) {
			if !hidden[name] {
				required[name] = fieldType
			}
		}
	}
	return required
}
