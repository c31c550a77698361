package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"comanda/handlers/config"
	"comanda/store"

	"github.com/alecthomas/kong"
)

// fileSettings are the flags that may stand in comanda.toml: those of serve, without those that are a table there.
func fileSettings(root *kong.Node) (all []config.Flag) {
	for _, command := range root.Children {
		if command.Name != "serve" {
			continue
		}
		for _, f := range command.Flags {
			if !slices.Contains([]string{"help", "config", "source"}, f.Name) && twin(f) != "" {
				all = append(all, config.Flag{Name: f.Name, List: f.IsSlice(), File: isPath(f)})
			}
		}
	}
	return all
}

// readFile is called by kong, several times, when the command line was read and other flags have no value yet. A command
// that only reads takes the valid settings of a faulty file.
func (e *environment) readFile(k *kong.Context) error {
	command := k.Selected()
	if e.searched || command == nil || !takesFile(command) {
		return nil
	}
	e.searched = true
	path, named := e.filePath(k, command)
	if path == "" && e.draft == nil {
		return nil
	}
	file, err := e.load(path, fileSettings(k.Model.Node))
	var problems *config.Problems
	if errors.As(err, &problems) && (e.lenient || command.Name != "serve" && command.Name != "relay" && command.Path() != "targets test") {
		e.problems, err = problems.List, nil
	}
	if file != nil && !named {
		if db, ok := file.Settings["db"]; ok && !store.IsURL(db.Text()) {
			err = errors.Join(err, fmt.Errorf("%s line %d: db can't stand here, since this file was found beside the database: leave it out, or name the file by --config", path, db.Line))
		}
	}
	e.file, e.fault = file, err
	return err
}

func (e *environment) load(path string, flags []config.Flag) (*config.File, error) {
	if e.draft != nil {
		return config.Parse(e.draft.Path, e.draft.Text, flags)
	}
	return config.Read(path, flags)
}

func takesFile(command *kong.Node) bool {
	return slices.ContainsFunc(command.Flags, func(f *kong.Flag) bool { return f.Name == "config" })
}

// filePath is where the settings are: named, or found beside the database; "" is nowhere.
func (e *environment) filePath(k *kong.Context, command *kong.Node) (path string, named bool) {
	if path := e.early(k, command, "config"); path != "" {
		return path, true
	}
	path = besideFile(e.early(k, command, "db"))
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return "", false
	}
	return path, false
}

// besideFile is the default path of a database's settings: shop.toml for shop.db, and comanda.toml in the working
// directory for PostgreSQL.
func besideFile(db string) string {
	if db == "" || store.IsURL(db) {
		db = "comanda.db"
	}
	return strings.TrimSuffix(db, filepath.Ext(db)) + ".toml"
}

// early is the value of a flag before kong has asked for its twin.
func (e *environment) early(k *kong.Context, command *kong.Node, name string) string {
	for _, p := range k.Path {
		if p.Flag != nil && p.Flag.Name == name {
			return fmt.Sprint(k.FlagValue(p.Flag))
		}
	}
	return e.values["COMANDA_"+strings.ToUpper(name)]
}

// setting is the file's value for a flag that has an environment variable.
func (e *environment) setting(f *kong.Flag) (config.Setting, bool) {
	if e.file == nil || twin(f) == "" {
		return config.Setting{}, false
	}
	s, ok := e.file.Settings[f.Name]
	return s, ok
}

func (e *environment) origin(s config.Setting) string {
	return fmt.Sprintf("%s line %d", e.file.Path, s.Line)
}

// contradiction refuses a setting that is one thing in the file and another by flag or variable: it would be unclear which
// of them is in force.
func (e *environment) contradiction(parsed *kong.Context) error {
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
			return Usage(fmt.Errorf("%s in %s can't be used: %w", f.Name, e.origin(setting), err))
		}
		if !same {
			return Usage(fmt.Errorf("%s is one thing by %s and another in %s: leave it out in one of them", f.Name, other, e.origin(setting)))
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
	if isPath(f) && !store.IsURL(inFile.String()) {
		given, err := filepath.Abs(f.Target.String())
		return err == nil && given == inFile.String(), nil
	}
	return reflect.DeepEqual(inFile.Interface(), f.Target.Interface()), nil
}
