package config

import (
	"bytes"
	"errors"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
)

// decoder brings tables of one file into structs and notes the values that do not fit.
type decoder struct {
	dir      string // the file's, from which relative paths count
	zone     string // of local time in expressions; "" if the file names none
	keyLines keyLines
	problems *Problems
	named    []string // see File.Named
}

// table brings a table into the struct that into points to, key by key, so that one wrong key hides no other.
func (d *decoder) table(path string, table map[string]any, into any) {
	in := reflect.TypeOf(into).Elem()
	for key, value := range table {
		if wrong := miscased(key, value, in); wrong != nil {
			d.unknown(path, wrong, in)
			continue
		}
		text, err := toml.Marshal(map[string]any{key: value})
		if err == nil {
			err = toml.NewDecoder(bytes.NewReader(text)).DisallowUnknownFields().Decode(into)
		}
		var unknown *toml.StrictMissingError
		switch {
		case errors.As(err, &unknown):
			for i := range unknown.Errors {
				d.unknown(path, unknown.Errors[i].Key(), in)
			}
		case err != nil:
			d.misfit(path, key, err, in)
		}
	}
	d.absolute(path, reflect.ValueOf(into).Elem())
}

// miscased is the path of a key that is right but for its letter case, or nil. The decoder would take it, beside the right
// one too, and which of the two counts would be left to chance.
func miscased(key string, value any, in reflect.Type) toml.Key {
	f, known := fieldOf(in, key)
	if !known {
		if slices.ContainsFunc(keysOf(in), func(other string) bool { return strings.EqualFold(other, key) }) {
			return toml.Key{key}
		}
		return nil
	}
	for in = f.Type; in.Kind() == reflect.Pointer; {
		in = in.Elem()
	}
	table, isTable := value.(map[string]any)
	if !isTable || in.Kind() != reflect.Struct {
		return nil
	}
	for inner, value := range table {
		if wrong := miscased(inner, value, in); wrong != nil {
			return append(toml.Key{key}, wrong...)
		}
	}
	return nil
}

// unknown reports an unknown key, with the nearest known one.
func (d *decoder) unknown(path string, key toml.Key, in reflect.Type) {
	line := d.keyLines.line(at(path, key...))
	for _, part := range key[:len(key)-1] {
		if f, ok := fieldOf(in, part); ok {
			in = f.Type
		}
		for in.Kind() == reflect.Pointer {
			in = in.Elem()
		}
	}
	last := key[len(key)-1]
	var known []string
	if in.Kind() == reflect.Struct {
		known = keysOf(in)
	}
	if isSecret(last) {
		d.problems.add(line, "%s", secretsLiveInFiles(last, known))
		return
	}
	d.problems.add(line, "%s", noSuchKey(last, known))
}

func noSuchKey(key string, known []string) string {
	if like := Nearest(key, known); like != "" {
		return "there is no key " + key + " here: did you mean " + like + "?"
	}
	slices.Sort(known)
	return "there is no key " + key + " here: the keys are " + strings.Join(known, ", ")
}

// secretWords are keys whose values must not stand in the file.
var secretWords = []string{"secret", "token", "password", "client-secret", "client_secret", "api-key", "api_key"}

func isSecret(key string) bool { return slices.Contains(secretWords, strings.ToLower(key)) }

// secretsLiveInFiles names the key for a secret's file. The value itself is never repeated.
func secretsLiveInFiles(key string, known []string) string {
	file := map[string]string{"password": "password-file", "token": "token-file", "client-secret": "client-file", "client_secret": "client-file"}[strings.ToLower(key)]
	for _, other := range []string{"secret-file", "token-file", "password-file", "client-file"} {
		if !slices.Contains(known, file) && slices.Contains(known, other) {
			file = other
		}
	}
	if file == "" {
		file = "secret-file"
	}
	return key + ": secrets live in files: put it into one that only comanda's user may read, and write " + file + " = \"the file's name\""
}

// misfit tells of a value of another kind than its key takes.
func (d *decoder) misfit(path, key string, err error, in reflect.Type) {
	says := strings.TrimPrefix(err.Error(), "toml: ")
	if f, ok := fieldOf(in, key); ok && strings.Contains(says, "cannot ") {
		says = "must be " + kindOf(f.Type)
	}
	d.problems.add(d.keyLines.line(at(path, key)), "%s %s", key, says)
}

func kindOf(t reflect.Type) string {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch {
	case strings.HasSuffix(t.Name(), "Duration"):
		return `a duration in quotes, such as "15m"`
	case t.Kind() == reflect.Bool:
		return "true or false, without quotes"
	case t.Kind() == reflect.String:
		return "a text in quotes"
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.String:
		return `a list of texts, such as ["a", "b"]`
	case t.Kind() == reflect.Map, t.Kind() == reflect.Struct:
		return `a table, such as { name = "value" }`
	case t.Kind() >= reflect.Int && t.Kind() <= reflect.Uint64:
		return "a whole number"
	}
	return "something else"
}

// absolute has the files that a struct names count from the file's folder: their keys end in -file.
func (d *decoder) absolute(table string, s reflect.Value) {
	for i := range s.NumField() {
		name := keyOf(s.Type().Field(i))
		if f := s.Field(i); strings.HasSuffix(name, "-file") && f.Kind() == reflect.String {
			if err := checkPath(f.String()); err != nil {
				d.problems.add(d.keyLines.line(at(table, name)), "%s %s", name, err)
			}
			f.SetString(d.path(f.String()))
		}
	}
}

// path notes a path that the file names, and has it count from the file's folder; "" stays "".
func (d *decoder) path(path string) string {
	if path == "" {
		return ""
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(d.dir, path)
	}
	d.named = append(d.named, path)
	return path
}

func keyOf(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("toml"), ",")
	return name
}

func keysOf(in reflect.Type) (keys []string) {
	for i := range in.NumField() {
		if key := keyOf(in.Field(i)); key != "" && key != "-" {
			keys = append(keys, key)
		}
	}
	return keys
}

func fieldOf(in reflect.Type, key string) (reflect.StructField, bool) {
	for in.Kind() == reflect.Pointer {
		in = in.Elem()
	}
	if in.Kind() != reflect.Struct {
		return reflect.StructField{}, false
	}
	for i := range in.NumField() {
		if keyOf(in.Field(i)) == key {
			return in.Field(i), true
		}
	}
	return reflect.StructField{}, false
}
