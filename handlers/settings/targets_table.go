package settings

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"comanda/handlers/settings/config"
)

// set puts the settings of a table over the flags. An effect has no flags, so it begins with the defaults.
//
// A lone [refund], [inventory] or [release] has nothing to put. Its keys are flags of the command line, and package cmdline
// has weighed them against flags and variables, like every other setting.
func (f *targetFlags) set(table config.Target) error {
	if table.Flags == nil {
		return nil
	}
	if table.Effect {
		if err := f.setDefaults(table.Name); err != nil {
			return err
		}
	}
	for field, value := range reflect.ValueOf(f).Elem().Fields() {
		key := field.Tag.Get("name")
		setting, given := table.Flags[key]
		if !given {
			continue
		}
		if err := readSetting(setting, value.Addr().Interface()); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
		choices := field.Tag.Get("enum")
		if choices != "" && !slices.Contains(strings.Split(choices, ","), setting.Text()) {
			return fmt.Errorf("%s must be one of %s, not %q", key, choices, setting.Text())
		}
	}
	return nil
}

func (f *targetFlags) setDefaults(target string) error {
	for field, value := range reflect.ValueOf(f).Elem().Fields() {
		usual, has := field.Tag.Lookup("default")
		if !has {
			continue
		}
		if err := readSetting(config.Setting{Value: usual}, value.Addr().Interface()); err != nil {
			return err
		}
	}
	f.Accept = usualAccept(target) // its tag only has a placeholder
	return nil
}

// readSetting takes the values that the command line takes, and refuses others in the same words:
// TestTableIsReadAsFlagsAre. into points to a field of targetFlags.
func readSetting(s config.Setting, into any) error {
	text := s.Text()
	switch into := into.(type) {
	case *string:
		*into = text
	case *[]string:
		*into = textsOf(s)
	case *time.Duration:
		d, err := time.ParseDuration(text)
		if err != nil {
			return fmt.Errorf("expected duration but got %q: %v", text, err)
		}
		*into = d
	case **time.Duration:
		*into = new(time.Duration)
		return readSetting(s, *into)
	case *int:
		n, err := strconv.ParseInt(text, 0, strconv.IntSize)
		if err != nil {
			return fmt.Errorf("expected a valid %d bit int but got %q", strconv.IntSize, text)
		}
		*into = int(n)
	case *bool:
		word := strings.ToLower(text)
		on, known := boolWords[word]
		if !known {
			return fmt.Errorf("bool value must be true, 1, yes, false, 0 or no but got %q", word)
		}
		*into = on
	default:
		return fmt.Errorf("a table can't give a %T", into)
	}
	return nil
}

var boolWords = map[string]bool{"true": true, "1": true, "yes": true, "false": false, "0": false, "no": false}

// textsOf lists the items of a list, which may hold commas. A lone text is split at them.
func textsOf(s config.Setting) []string {
	list, isList := s.Value.([]any)
	if !isList {
		return strings.Split(s.Text(), ",")
	}
	texts := make([]string, len(list))
	for i, item := range list {
		texts[i] = fmt.Sprint(item)
	}
	return texts
}
