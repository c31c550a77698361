package config

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/settings/tomldoc"
)

// Flag is a setting of the command line that may stand in the file too: refund-url as [refund] url.
type Flag struct {
	Name string // without --
	List bool   // may be given more than once: the file has an array
	File bool   // names a file or a folder
}

// Setting is a flag's value as the file gives it.
type Setting struct {
	Value any // a text, or []any of texts for a list
	Line  int

	OfPreset bool // a flag or a variable may give another value
}

// Text is the value as it would stand on the command line.
func (s Setting) Text() string {
	list, ok := s.Value.([]any)
	if !ok {
		return fmt.Sprint(s.Value)
	}
	var all []string
	for _, one := range list {
		all = append(all, fmt.Sprint(one))
	}
	return strings.Join(all, ",")
}

// settings flattens a key outside of the tables that have a meaning of their own.
func (d *decoder) settings(path, name string, value any, flags []Flag, into map[string]Setting) {
	for _, leaf := range tomldoc.Leaves(value) {
		flag := tomldoc.Name(append([]string{name}, leaf.Keys...)...)
		d.setting(at(path, leaf.Keys...), flag, leaf.Value, flags, into)
	}
}

// setting takes one value that is no table for the flag of a name.
func (d *decoder) setting(path, name string, value any, flags []Flag, into map[string]Setting) {
	line := d.keyLines.line(path)
	i := slices.IndexFunc(flags, func(f Flag) bool { return f.Name == name })
	list, _ := value.([]any)
	switch {
	case i < 0 && len(list) > 0 && reflect.TypeOf(list[0]).Kind() == reflect.Map: // [[sources]]
		d.problems.add(line, "%s", noSuchTable(name, flags))
		return
	case i < 0:
		d.problems.add(line, "%s", noSetting(path, name, flags))
		return
	}
	if before, twice := into[name]; twice && !before.OfPreset {
		d.problems.add(max(line, before.Line), "%s is given in line %d too: leave one of them out", name, min(line, before.Line))
		return
	}
	v, err := d.value(flags[i], value)
	if err != nil {
		d.problems.add(line, "%s %s", name, err)
		return
	}
	into[name] = Setting{Value: v, Line: line}
}

// noSetting suggests a key of the same table, as it would be written there.
func noSetting(path, name string, flags []Flag) string {
	parts := strings.Split(path, "\x00")
	key := parts[len(parts)-1]
	prefix := strings.TrimSuffix(name, key)
	var known []string
	for _, f := range flags {
		if short, ok := strings.CutPrefix(f.Name, prefix); ok {
			known = append(known, short)
		}
	}
	switch {
	case isSecret(key):
		return secretsLiveInFiles(key, known)
	case len(known) == 0:
		return noSuchTable(strings.TrimSuffix(prefix, "-"), flags)
	case prefix == "" && Nearest(key, known) == "":
		return "there is no key " + key + " here: " + whereSettingsAre
	}
	return noSuchKey(key, known)
}

const whereSettingsAre = "`comanda help reference-settings` names the settings, and --refund-url is url in [refund]"

func noSuchTable(table string, flags []Flag) string {
	known := []string{"source", "classify", "effect", defaultsTable, "rule", "offsite"}
	for _, f := range flags {
		name, _, _ := strings.Cut(f.Name, "-")
		known = append(known, name)
	}
	switch like := Nearest(table, known); like {
	case "":
		return "there is no table [" + table + "]: " + whereSettingsAre
	case "source":
		return "there is no table [" + table + "]: did you mean [[source]]?"
	default:
		return "there is no table [" + table + "]: did you mean " + like + "?"
	}
}

// value is a setting as the command line would take it, with paths that count from the file.
func (d *decoder) value(f Flag, value any) (any, error) {
	if list, ok := value.([]any); ok {
		if !f.List {
			return nil, fmt.Errorf("takes one value, not a list")
		}
		all := []any{}
		for _, one := range list {
			v, err := d.value(Flag{Name: f.Name, File: f.File}, one)
			if err != nil {
				return nil, err
			}
			all = append(all, v)
		}
		return all, nil
	}
	var text string
	switch v := value.(type) {
	case string:
		text = v
	case bool:
		text = strconv.FormatBool(v)
	case int64:
		text = strconv.FormatInt(v, 10)
	default:
		return nil, fmt.Errorf("must be a text in quotes, a whole number, true or false")
	}
	if f.File && !(f.Name == "db" && strings.Contains(text, "://")) {
		if err := checkPath(text); err != nil {
			return nil, err
		}
		text = d.path(text)
	}
	if f.List {
		return []any{text}, nil
	}
	return text, nil
}
