package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"comanda/handlers/settings/cmdline"
)

// aboutComanda is the description in English, on one line.
func aboutComanda() string { return strings.ReplaceAll(Words{}.Text("about"), "\n", " ") }

const aboutEnvironment = `Each flag can be set by the variable that its help names; the flag wins, and an empty variable is none. prove, demo, drill and world read no COMANDA_* variable but COMANDA_LANG. Exit codes: 0 fine, 1 failed, 2 wrong usage or setting (78 with COMANDA_SYSEXITS=1).`

// helpFor is the full help: every command, or every flag with its variable.
func helpFor(n *kong.Node) string {
	var b strings.Builder
	if n.Parent == nil {
		b.WriteString("Usage: comanda [COMMAND] [flags]\n\n" + wrap(aboutComanda(), "", helpWidth) + "\nCommands:\n")
		writeCommands(&b, n)
		b.WriteString("\n" + wrap("`comanda COMMAND --help-all` lists the flags of a command, and `comanda help` lists the pages of the manual.", "", helpWidth) + "\n" + wrap(aboutEnvironment, "", helpWidth))
		return b.String()
	}
	name := commandName(n)
	if !n.Leaf() {
		fmt.Fprintf(&b, "Usage: comanda %s COMMAND [flags]\n\n%s\nCommands:\n", name, wrap(n.Help, "", helpWidth))
		writeCommands(&b, n)
		return b.String()
	}
	fmt.Fprintf(&b, "Usage: comanda %s [flags]\n\n%s", usage(n), wrap(n.Help, "", helpWidth))
	if len(n.Positional) > 0 {
		b.WriteString("\nArguments:\n")
		for _, a := range n.Positional {
			wide.write(&b, strings.ToUpper(a.Name), a.Help)
		}
	}
	b.WriteString("\nFlags:\n")
	writeFlags(&b, n)
	return b.String()
}

func commandName(n *kong.Node) string {
	if n.Parent == nil || n.Parent.Parent == nil {
		return n.Name
	}
	return commandName(n.Parent) + " " + n.Name
}

// usage is a command with its arguments: "credit get CUSTOMER [CURRENCY]".
func usage(n *kong.Node) string {
	text := commandName(n)
	for _, a := range n.Positional {
		arg := strings.ToUpper(strings.ReplaceAll(a.Name, "-", "_"))
		if a.IsSlice() {
			arg += "..."
		}
		if last := lastWords(a); last != nil {
			arg += " " + strings.Join(last, "|")
		}
		if !a.Required {
			arg = "[" + arg + "]"
		}
		text += " " + arg
	}
	return text
}

// lastWords are those of which one ends a list of arguments, or nil.
func lastWords(v *kong.Value) []string {
	if v.Tag == nil || !v.Tag.Has("last") {
		return nil
	}
	return strings.Split(v.Tag.Get("last"), ",")
}

func writeCommands(b *strings.Builder, n *kong.Node) {
	for _, leaf := range n.Leaves(true) {
		wide.write(b, usage(leaf), leaf.Help)
	}
}

// writeFlags lists the flags of a command, first those of no group, then group by group.
func writeFlags(b *strings.Builder, n *kong.Node) {
	groups := []string{""}
	for _, f := range n.Flags {
		if g := groupOf(f); !slices.Contains(groups, g) {
			groups = append(groups, g)
		}
	}
	for _, g := range groups {
		if g != "" {
			b.WriteString("\n" + g + ":\n")
		}
		for _, f := range n.Flags {
			if groupOf(f) == g {
				writeFlag(b, f)
			}
		}
		if g == "" {
			wide.write(b, "-h, --help", "Show the short help.")
			wide.write(b, "--help-all", "Show this help.")
		}
	}
}

func groupOf(f *kong.Flag) string {
	if f.Group == nil {
		return ""
	}
	return f.Group.Title
}

// writeFlag tells of one flag, its variable and its default.
func writeFlag(b *strings.Builder, f *kong.Flag) {
	wide.write(b, flagName(f), f.Help)
	var notes []string
	if twin := cmdline.Twin(f); twin != "" {
		notes = append(notes, twin)
	}
	if f.HasDefault {
		notes = append(notes, "default "+f.Default)
	}
	if len(notes) > 0 {
		wide.write(b, "", strings.Join(notes, "; "))
	}
}

func flagName(f *kong.Flag) string {
	name := "--" + f.Name
	if f.Short != 0 {
		name = "-" + string(f.Short) + ", " + name
	}
	if f.PlaceHolder != "" {
		name += "=" + f.PlaceHolder
	}
	return name
}
