package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// screenWidth bounds the lines of the short help.
const screenWidth = 80

// usualFlags are those that --help shows of a command with too many for a screen.
var usualFlags = map[string][]string{
	"serve":        {"db", "app-db", "config", "addr", "admin-password-file", "tls-cert", "tls-key", "backup-dir", "alert-url"},
	"relay":        {"db", "app-db", "config", "alert-url"},
	"targets test": {"db", "config"},
}

// shortHelp is what --help prints.
func shortHelp(n *kong.Node) string {
	var b strings.Builder
	switch {
	case n.Parent == nil:
		writeOverview(&b)
	case n.Leaf():
		writeUsage(&b, n)
	default:
		fmt.Fprintf(&b, "Usage: comanda %s COMMAND [flags]\n\n%s\nCommands:\n", n.Name, wrap(n.Help, "", screenWidth))
		for _, c := range n.Children {
			columns{16, screenWidth}.write(&b, c.Name, firstSentence(c.Help))
		}
		fmt.Fprintf(&b, "\nArguments and flags: comanda %s COMMAND --help\n", n.Name)
	}
	return b.String()
}

func writeOverview(b *strings.Builder) {
	b.WriteString("Usage: comanda [COMMAND] [flags]\n")
	b.WriteString(wrap(aboutComanda(), "", screenWidth))
	b.WriteString(Words{}.Text("usual-commands"))
	b.WriteString("\nAll commands: comanda --help-all\n")
	b.WriteString("A command's flags: comanda COMMAND --help. The manual: comanda help\n")
}

func writeUsage(b *strings.Builder, n *kong.Node) {
	fmt.Fprintf(b, "Usage: comanda %s [flags]\n\n%s", usage(n), wrap(n.Help, "", screenWidth))
	if len(n.Positional) > 0 {
		b.WriteString("\nArguments:\n")
	}
	for _, a := range n.Positional {
		columns{16, screenWidth}.write(b, strings.ToUpper(strings.ReplaceAll(a.Name, "-", "_")), a.Help)
	}
	if len(n.Flags) == 0 {
		return
	}
	usual, some := usualFlags[commandName(n)]
	if !some {
		b.WriteString("\nFlags:\n")
		listFlags(b, n.Flags, func(help string) string { return help })
		return
	}
	flags := slices.DeleteFunc(slices.Clone(n.Flags), func(f *kong.Flag) bool { return !slices.Contains(usual, f.Name) })
	slices.SortFunc(flags, func(a, b *kong.Flag) int { return slices.Index(usual, a.Name) - slices.Index(usual, b.Name) })
	b.WriteString("\nUsual flags:\n")
	listFlags(b, flags, firstSentence)
	fmt.Fprintf(b, "\nAll %d flags, with their variables: comanda %s --help-all\n", len(n.Flags), commandName(n))
}

// listFlags lists flags with their defaults. shorten chooses how much of a description is shown.
func listFlags(b *strings.Builder, flags []*kong.Flag, shorten func(string) string) {
	layout := columns{16, screenWidth}
	for _, f := range flags {
		layout.left = max(layout.left, len(flagName(f))+4)
	}
	for _, f := range flags {
		text := shorten(f.Help)
		if f.Default != "" {
			text += " Default: " + f.Default
		}
		layout.write(b, flagName(f), text)
	}
}

func firstSentence(text string) string {
	if first, _, more := strings.Cut(text, ". "); more {
		return first + "."
	}
	return text
}
