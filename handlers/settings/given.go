package settings

import (
	"fmt"
	"path/filepath"
	"strings"

	"comanda/handlers/settings/cmdline"
	"comanda/handlers/settings/config"
)

// Given is what a command line says beside its comanda.toml.
type Given struct {
	Values map[string]any // of flags and variables, by the flag's name: a text or a []string, with absolute paths
	Flags  []config.Flag  // those that may stand in the file
	Path   string         // of the file, absolute; it need not exist
}

// Line is the command line that gave the settings, or nil.
func (c ServeConfig) Line() *CommandLine {
	if c.Start == nil {
		return nil
	}
	return c.Start.Line
}

// Given reads the flags and the variables again. The values may hold secrets.
func (l CommandLine) Given() (Given, error) {
	var g serveOnly
	k, env, err := l.parser(&g)
	if err != nil {
		return Given{}, err
	}
	env.Lenient, env.Draft = true, l.File
	parsed, err := k.Parse(l.Args)
	if err != nil {
		return Given{}, err
	}
	given := Given{Values: map[string]any{}, Flags: cmdline.FileSettings(k.Model.Node)}
	origins := env.Origins(parsed)
	for _, f := range parsed.Flags() {
		if origin := origins[f.Name]; cmdline.Twin(f) == "" || f.Name == "config" || (origin != "--"+f.Name && !strings.HasPrefix(origin, "COMANDA_")) {
			continue
		}
		switch list, isList := f.Target.Interface().([]string); {
		case isList:
			given.Values[f.Name] = list
		case cmdline.IsPath(f):
			if given.Values[f.Name], err = Absolute(f.Target.String()); err != nil {
				return given, err
			}
		default:
			given.Values[f.Name] = fmt.Sprint(f.Target.Interface())
		}
	}
	if l.File != nil {
		given.Path = l.File.Path
		return given, nil
	}
	given.Path, err = filepath.Abs(cmdline.BesideFile(g.Serve.DB))
	return given, err
}
