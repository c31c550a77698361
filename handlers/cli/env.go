package cli

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"comanda/handlers/config"

	"github.com/alecthomas/kong"
)

// environment answers the flags' twins and the settings in the file, and remembers which it answered, so that a
// complaint about a value can say where the value came from.
type environment struct {
	args     []string // the command line
	values   map[string]string
	used     map[string]string // flag name → variable, or the line of the file
	file     *config.File      // nil without one
	searched bool              // for the file
	fault    error             // why the file can't be used

	draft *config.File // its Path and Text take the place of the file on disk; may be nil

	lenient  bool // serve too takes the valid settings of a faulty file
	problems []config.Problem
}

func newEnvironment(environ []string) *environment {
	e := &environment{values: map[string]string{}, used: map[string]string{}}
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(name, "COMANDA_") && value != "" {
			e.values[name] = value
		}
	}
	return e
}

func (e *environment) resolve(_ *kong.Context, _ *kong.Path, flag *kong.Flag) (any, error) {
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

// misspelt is an error if a variable begins like the address of something outside that the command goes to, and is none of
// its settings: with COMANDA_REFUND_ULR refunds would only be simulated, unnoticed.
func (e *environment) misspelt(command *kong.Node) error {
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
			return Usage(fmt.Errorf("%s is no setting: `comanda %s --help-all` names those that there are", name, command.Path()))
		}
	}
	return nil
}

// blame adds to a complaint about flags which of their values came from the environment.
func (e *environment) blame(sentence string) string {
	if !strings.HasPrefix(sentence, "--") {
		return sentence
	}
	var from []string
	for word := range strings.FieldsSeq(sentence) {
		flag := strings.TrimRight(word, ":;,")
		name, isFlag := strings.CutPrefix(flag, "--")
		if variable := e.used[name]; isFlag && variable != "" {
			from = append(from, flag+" comes from "+variable)
		}
	}
	if len(from) == 0 {
		return sentence
	}
	return sentence + " (" + strings.Join(slices.Compact(from), ", ") + ")"
}
