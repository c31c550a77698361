package cmdline

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"comanda/handlers/settings/config"
	"comanda/schema/translate"
	"comanda/store/db"
)

// Check refuses a misspelt variable, and a setting with two different values.
func (e *Environment) Check(parsed *kong.Context) error {
	return errors.Join(e.misspelt(parsed.Selected()), e.contradiction(parsed))
}

// misspelt is an error if a variable begins like the address of something outside that the command goes to, and is none of
// its settings: with COMANDA_REFUND_ULR refunds would only be simulated, unnoticed.
func (e *Environment) misspelt(command *kong.Node) error {
	known, outside := []string{"COMANDA_REFUND_LIMIT"}, []string(nil) // `targets test` shares a server's environment, and has no limit
	for _, f := range command.Flags {
		known = append(known, f.Envs...)
		for _, variable := range f.Envs {
			if prefix, isAddress := strings.CutSuffix(variable, "URL"); isAddress && prefix != "COMANDA_" { // that of our own server
				outside = append(outside, prefix)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(e.values)) {
		begins := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
		if !slices.Contains(known, name) && slices.ContainsFunc(outside, begins) {
			return fmt.Errorf("%s is no setting: `comanda %s --help-all` names those that there are", name, command.Path())
		}
	}
	return nil
}

// contradiction refuses a setting that is one thing in the file and another by flag or variable: it would be unclear which
// of them is in force.
func (e *Environment) contradiction(parsed *kong.Context) error {
	typed := typedFlags(parsed)
	for _, f := range parsed.Selected().Flags {
		setting, ok := e.setting(f)
		other := e.used[f.Name]
		if typed[f.Name] {
			other = "the command line"
		}
		if !ok || setting.OfPreset || other == e.origin(setting) {
			continue
		}
		same, err := isSame(f, setting)
		if err != nil {
			return fmt.Errorf("%s in %s can't be used: %w", f.Name, e.origin(setting), err)
		}
		if !same {
			return translate.Errorf("%s is one thing by %s and another in %s: leave it out in one of them", f.Name, other, e.origin(setting))
		}
	}
	return nil
}

// isSame compares a flag's value with that of the file, both as they are understood: 2m is 120s.
func isSame(f *kong.Flag, setting config.Setting) (bool, error) {
	inFile := reflect.New(f.Target.Type()).Elem()
	scan := kong.Scan().PushTyped(setting.Value, kong.FlagValueToken)
	if err := f.Mapper.Decode(&kong.DecodeContext{Value: f.Value, Scan: scan}, inFile); err != nil {
		return false, err
	}
	if IsPath(f) && !db.IsURL(inFile.String()) {
		given, err := filepath.Abs(f.Target.String())
		return err == nil && SamePath(given, inFile.String()), nil
	}
	return reflect.DeepEqual(inFile.Interface(), f.Target.Interface()), nil
}
