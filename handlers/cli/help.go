package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// Help is the text that `comanda COMMAND --help-all` prints; without a command that of `comanda --help-all`.
func Help(command ...string) (string, error) {
	var g grammar
	k, _, err := parser(&g, documentedTargets, nil)
	if err != nil {
		return "", err
	}
	n := k.Model.Node
	for _, name := range command {
		i := slices.IndexFunc(n.Children, func(c *kong.Node) bool { return c.Name == name })
		if i < 0 {
			return "", fmt.Errorf("there is no command %q", strings.Join(command, " "))
		}
		n = n.Children[i]
	}
	return helpFor(n), nil
}

// Flag is one flag of one command, for tests that check a document against the program.
type Flag struct {
	Command string // "tickets list"
	Name    string // "--limit"
	Twin    string // "COMANDA_LIMIT", or "" if it has none
	Default string // "100", or ""
	Help    string
}

// Flags lists every flag of every command, in the order of the help.
func Flags() ([]Flag, error) {
	var g grammar
	k, _, err := parser(&g, documentedTargets, nil)
	if err != nil {
		return nil, err
	}
	var all []Flag
	for _, leaf := range k.Model.Leaves(true) {
		for _, f := range leaf.Flags {
			all = append(all, Flag{Command: commandName(leaf), Name: "--" + f.Name, Twin: twin(f), Default: f.Default, Help: f.Help})
		}
	}
	return all, nil
}

// Commands lists the names of the commands in the order of the help: "serve", "credit set".
func Commands() ([]string, error) {
	var g grammar
	k, _, err := parser(&g, documentedTargets, nil)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, leaf := range k.Model.Leaves(true) {
		names = append(names, commandName(leaf))
	}
	return names, nil
}

const aboutComanda = `comanda takes a shop's orders by webhook and decides each one. In the same transaction it writes a ticket for each refund or change of stock. A relay then carries each ticket out once, even after a crash or a repeated webhook.`

const aboutEnvironment = `Each flag can be set by the variable that its help names; the flag wins, and an empty variable is none. prove, demo, drill and world read no COMANDA_* variable but COMANDA_LANG. Exit codes: 0 fine, 1 failed, 2 wrong usage or setting (78 with COMANDA_SYSEXITS=1).`

// helpFor is the full help: every command, or every flag with its variable.
func helpFor(n *kong.Node) string {
	var b strings.Builder
	if n.Parent == nil {
		b.WriteString("Usage: comanda [COMMAND] [flags]\n\n" + wrap(aboutComanda, "", helpWidth) + "\nCommands:\n")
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
	if twin := twin(f); twin != "" {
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

func twin(f *kong.Flag) string {
	if len(f.Envs) == 0 || f.Envs[0] == "-" {
		return ""
	}
	return f.Envs[0]
}

const helpWidth = 100

// columns is the layout of a list of names with their descriptions.
type columns struct{ left, width int }

var wide = columns{left: 26, width: helpWidth}

// write adds one entry. A name that is too long for its column has a line of its own.
func (c columns) write(b *strings.Builder, name, description string) {
	indent := strings.Repeat(" ", c.left)
	text := wrap(description, indent, c.width)
	if len(name) > c.left-4 {
		b.WriteString("  " + name + "\n" + text)
		return
	}
	fmt.Fprintf(b, "  %-*s%s", c.left-2, name, strings.TrimPrefix(text, indent))
}

// wrap breaks text into lines of at most width bytes, each with the indent before it.
func wrap(text, indent string, width int) string {
	var b strings.Builder
	line := indent
	for word := range strings.FieldsSeq(text) {
		if line != indent && len(line)+1+len(word) > width {
			b.WriteString(line + "\n")
			line = indent
		}
		if line != indent {
			line += " "
		}
		line += word
	}
	b.WriteString(line + "\n")
	return b.String()
}
