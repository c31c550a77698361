package queue

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// encode also decodes the value, since its ticket would otherwise fail only after the caller's commit.
func encode[T any](value T) (text json.RawMessage, decoded T, err error) {
	text, err = json.Marshal(&value)
	if err != nil {
		return nil, decoded, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if hasOnlyUnexportedFields(reflect.TypeFor[T]()) && string(text) == "{}" {
		return nil, decoded, fmt.Errorf("%w: %T has no exported field, so nothing of it would be stored", ErrInvalid, value)
	}
	decoded, err = decode[T](text)
	return text, decoded, err
}

func hasOnlyUnexportedFields(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || t.NumField() == 0 {
		return false
	}
	return !slices.ContainsFunc(reflect.VisibleFields(t), reflect.StructField.IsExported)
}

// isEmptyStruct reports whether T is struct{}, which takes any JSON.
func isEmptyStruct[T any]() bool {
	t := reflect.TypeFor[T]()
	return t.Kind() == reflect.Struct && t.NumField() == 0
}

// decode has the rules that the package comment gives under "Payloads".
func decode[T any](text []byte) (T, error) {
	var value, zero T
	if isEmptyStruct[T]() {
		return zero, nil
	}
	if err := unmarshal(text, &value); err != nil {
		return zero, errorOf(ErrInvalid, "the JSON does not decode into %s: %w", reflect.TypeFor[T](), err)
	}
	return value, nil
}

var errUnexpectedNull = errors.New("give it a value, or use a pointer")

// recoverInto is deferred around a user's code. A type's JSON methods also run in the planner, where a panic would hold up every run.
func recoverInto(err *error) {
	cause := recover()
	if cause != nil {
		*err = fmt.Errorf("panic: %v", cause)
	}
}

func unmarshal[T any](text []byte, value *T) (err error) {
	defer recoverInto(&err)
	if err := json.Unmarshal(text, value); err != nil {
		return err
	}
	decoded := reflect.Indirect(reflect.ValueOf(value).Elem())
	isZeroStruct := decoded.Kind() == reflect.Struct && decoded.IsZero()
	if isZeroStruct {
		if err := checkMembers(text, value); err != nil {
			return err
		}
	}
	if !bytes.Contains(text, []byte("null")) {
		return nil
	}
	return checkNulls(text, value)
}

// mayDecode reports whether a task has a use for an object with the members of sample, which are null.
func mayDecode(task Task, sample string) bool {
	err := task.checkPayload(sample)
	return err == nil || errors.Is(err, errUnexpectedNull)
}

// checkMembers refuses an object of which no member is a field of T. It asks the decoder, which knows tags and embedded structs.
func checkMembers[T any](text []byte, value *T) error {
	_, decodesItself := any(new(T)).(json.Unmarshaler)
	var members map[string]json.RawMessage
	_ = json.Unmarshal(text, &members) // anything but an object has no members
	if decodesItself || members == nil {
		return nil
	}
	if len(members) == 0 {
		return checkEmptyObject(value)
	}
	for name := range members {
		probe, _ := json.Marshal(map[string]any{name: nil}) // texts always can be
		strict := json.NewDecoder(bytes.NewReader(probe))
		strict.DisallowUnknownFields()
		if strict.Decode(new(T)) == nil {
			return nil
		}
	}
	return fmt.Errorf("the type has no field for any of the members %.100s", strings.Join(slices.Sorted(maps.Keys(members)), ", "))
}

func checkEmptyObject(decoded any) error {
	again, _ := json.Marshal(decoded) // a type that is made for decoding only is not judged
	if len(again) > len("{}") {
		return errors.New("it is an empty object, and the type has fields that are not omitempty")
	}
	return nil
}

// checkNulls finds a null that has become a zero.
func checkNulls(text []byte, value any) error {
	path, isLost := findChange(text, value, isLostNull)
	if isLost {
		return fmt.Errorf("it has null at %.100s: %w", path, errUnexpectedNull)
	}
	return nil
}

func isLostNull(given, kept any) bool {
	keptMembers, isObject := kept.(map[string]any)
	isEmptyObject := isObject && len(keptMembers) == 0
	return given == nil && kept != nil && !isEmptyObject
}

// findChange encodes a decoded value again, and compares each leaf of the text with what has become of it.
func findChange(text []byte, value any, hasChanged func(given, kept any) bool) (path string, isFound bool) {
	again, err := json.Marshal(value)
	if err != nil { // a type may be made for decoding only
		return "", false
	}
	path, isFound = findLeaf(treeOf(text), treeOf(again), hasChanged)
	return "." + strings.TrimPrefix(path, "."), isFound
}

// treeOf takes valid JSON.
func treeOf(text []byte) (tree any) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&tree)
	return tree
}

func findLeaf(given, kept any, hasChanged func(given, kept any) bool) (path string, isFound bool) {
	switch given := given.(type) {
	case []any:
		keptItems, _ := kept.([]any)
		for i := range min(len(given), len(keptItems)) {
			path, isFound = findLeaf(given[i], keptItems[i], hasChanged)
			if isFound {
				return fmt.Sprintf("[%d]%s", i, path), true
			}
		}
		return "", false
	case map[string]any:
		keptMembers, _ := kept.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(given)) {
			path, isFound = findLeaf(given[name], member(keptMembers, name), hasChanged)
			if isFound {
				return "." + name + path, true
			}
		}
		return "", false
	}
	return "", hasChanged(given, kept)
}

// member matches a name as encoding/json does: exactly, or else in any letter case.
func member[V any](object map[string]V, name string) (none V) {
	value, isExact := object[name]
	if isExact {
		return value
	}
	for other, value := range object {
		if strings.EqualFold(other, name) {
			return value
		}
	}
	return none
}
