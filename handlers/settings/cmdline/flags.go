package cmdline

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"comanda/handlers/settings/config"
	"comanda/store/db"
)

// Twin is the name of a flag's environment variable, or "".
func Twin(f *kong.Flag) string {
	if len(f.Envs) == 0 || f.Envs[0] == "-" {
		return ""
	}
	return f.Envs[0]
}

// IsPath tells the flags whose value is a file or a directory.
func IsPath(f *kong.Flag) bool { return f.PlaceHolder == "FILE" || f.PlaceHolder == "DIR" }

// SamePath compares two absolute paths. On Windows it ignores the letter case and the kind of slash.
func SamePath(a, b string) bool {
	between, err := filepath.Rel(a, b)
	if err != nil {
		return false
	}
	return between == "."
}

// EachNode visits a command and all below it.
func EachNode(n *kong.Node, do func(*kong.Node)) {
	do(n)
	for _, child := range n.Children {
		EachNode(child, do)
	}
}

// typedFlags are the names of the flags that stand on the command line.
func typedFlags(parsed *kong.Context) map[string]bool {
	typed := map[string]bool{}
	for _, p := range parsed.Path {
		if p.Flag != nil && !p.Resolved {
			typed[p.Flag.Name] = true
		}
	}
	return typed
}

// FileSettings are the flags that may stand in comanda.toml: those of serve, without those that are a table there.
func FileSettings(root *kong.Node) (all []config.Flag) {
	for _, command := range root.Children {
		if command.Name != "serve" {
			continue
		}
		for _, f := range command.Flags {
			if !slices.Contains([]string{"help", "config", "source"}, f.Name) && Twin(f) != "" {
				all = append(all, config.Flag{Name: f.Name, List: f.IsSlice(), File: IsPath(f)})
			}
		}
	}
	return all
}

func takesFile(command *kong.Node) bool {
	return slices.ContainsFunc(command.Flags, func(f *kong.Flag) bool { return f.Name == "config" && Twin(f) != "" })
}

// BesideFile is the default path of a database's settings: shop.toml for shop.db, and comanda.toml in the working
// directory for PostgreSQL.
func BesideFile(database string) string {
	if database == "" || db.IsURL(database) {
		database = "comanda.db"
	}
	return strings.TrimSuffix(database, filepath.Ext(database)) + ".toml"
}
