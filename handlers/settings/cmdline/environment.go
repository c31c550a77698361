package cmdline

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"github.com/alecthomas/kong"

	"comanda/handlers/settings/config"
	"comanda/handlers/text/textfile"
	"comanda/store/db"
)

// Environment gives flags their values from variables and from the settings file. It remembers where each value came from.
type Environment struct {
	// Set these before parsing.
	Draft   *config.File // its Path and Text take the place of the file on disk; may be nil
	Lenient bool         // serve too takes the valid settings of a faulty file
	// Edit changes the file's settings before a flag gets one of them. It may be nil.
	Edit func(*config.File)

	// Parsing sets these.
	Path     string           // of the file, also if it can't be read; "" without one
	File     *config.File     // nil without one
	Fault    error            // why the file can't be used
	Problems []config.Problem // of a faulty file whose valid settings were taken

	environ  []string
	values   map[string]string
	used     map[string]string // flag name → variable, or the line of the file
	searched bool              // for the file
}

// Variables are the COMANDA_* variables of environ that are not empty.
func Variables(environ []string) map[string]string {
	values := map[string]string{}
	for _, entry := range environ {
		if name, value, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "COMANDA_") && value != "" {
			values[name] = value
		}
	}
	return values
}

// Origins says, for each flag that was given, where: "--batch", "COMANDA_BATCH", or a line of the file.
func (e *Environment) Origins(parsed *kong.Context) map[string]string {
	origins := maps.Clone(e.used)
	for name := range typedFlags(parsed) {
		origins[name] = "--" + name
	}
	return origins
}

func (e *Environment) resolve(_ *kong.Context, _ *kong.Path, flag *kong.Flag) (any, error) {
	for _, name := range flag.Envs {
		if value, ok := e.values[name]; ok {
			e.used[flag.Name] = name
			return value, nil
		}
	}
	if setting, ok := e.setting(flag); ok {
		e.used[flag.Name] = e.origin(setting)
		return setting.Value, nil
	}
	return nil, nil
}

// readFile is called by kong, several times, when the command line was read and other flags have no value yet. A command
// that only reads takes the valid settings of a faulty file.
func (e *Environment) readFile(k *kong.Context) error {
	command := k.Selected()
	if e.searched || command == nil || !takesFile(command) {
		return nil
	}
	e.searched = true
	path, named := e.filePath(k, command)
	if path == "" && e.Draft == nil {
		return nil
	}
	e.Path = path
	file, err := e.load(path, FileSettings(k.Model.Node))
	var problems *config.Problems
	sendsRequests := slices.Contains([]string{"serve", "relay", "targets test", "targets check"}, command.Path())
	if errors.As(err, &problems) && (e.Lenient || !sendsRequests) {
		e.Problems, err = problems.List, nil
	}
	if file != nil {
		file.Getenv = e.getenv
	}
	if file != nil && e.Edit != nil {
		e.Edit(file)
	}
	if file != nil && !named {
		if database, ok := file.Settings["db"]; ok && !db.IsURL(database.Text()) {
			err = errors.Join(err, fmt.Errorf("%s line %d: db can't stand here, since this file was found beside the database: leave it out, or name the file by --config", path, database.Line))
		}
	}
	e.File, e.Fault = file, err
	return err
}

// getenv is os.Getenv for the environment that the parser was given. Of two entries the last counts, as in os/exec.
func (e *Environment) getenv(name string) string {
	for _, entry := range slices.Backward(e.environ) {
		key, value, _ := strings.Cut(entry, "=")
		if key == name || (runtime.GOOS == "windows" && strings.EqualFold(key, name)) {
			return value
		}
	}
	return ""
}

func (e *Environment) load(path string, flags []config.Flag) (*config.File, error) {
	if e.Draft != nil {
		return config.Parse(e.Draft.Path, e.Draft.Text, flags)
	}
	return config.Read(path, flags)
}

// filePath is where the settings are: named, or found beside the database; "" is nowhere.
func (e *Environment) filePath(k *kong.Context, command *kong.Node) (path string, named bool) {
	if path := e.early(k, command, "config"); path != "" {
		return path, true
	}
	path = BesideFile(e.early(k, command, "db"))
	// Explorer hides the added .txt, and a start without these settings would only simulate their effects. Reading says so.
	if runtime.GOOS == "windows" && textfile.HasTxtCopy(path) {
		return path, false
	}
	_, err := os.Stat(path)
	// No file has a name that Windows forbids. The store then says what is wrong with --db.
	const invalidName = syscall.Errno(123) // ERROR_INVALID_NAME
	isForbidden := runtime.GOOS == "windows" && errors.Is(err, invalidName)
	if isForbidden || errors.Is(err, fs.ErrNotExist) {
		return "", false
	}
	return path, false
}

// early is the value of a flag before kong has asked for its twin.
func (e *Environment) early(k *kong.Context, command *kong.Node, name string) string {
	for _, p := range k.Path {
		if p.Flag != nil && p.Flag.Name == name {
			return fmt.Sprint(k.FlagValue(p.Flag))
		}
	}
	return e.values["COMANDA_"+strings.ToUpper(name)]
}

// setting is the file's value for a flag that has an environment variable.
func (e *Environment) setting(f *kong.Flag) (config.Setting, bool) {
	if e.File == nil || Twin(f) == "" {
		return config.Setting{}, false
	}
	s, ok := e.File.Settings[f.Name]
	return s, ok
}

func (e *Environment) origin(s config.Setting) string {
	return fmt.Sprintf("%s line %d", e.File.Path, s.Line)
}
