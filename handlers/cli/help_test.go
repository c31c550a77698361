package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/alecthomas/kong"

	"comanda/handlers/settings"
	"comanda/store/lab/testrun"
)

// A server's start reads its own part of the grammar alone: it is the same there.
func TestServeIsTheSameAlone(t *testing.T) {
	for _, args := range [][]string{nil, {"serve"}, {"serve", "doctor"}, {"serve", "--addr", "127.0.0.1:1"}} {
		if _, alone := grammarFor(args).(*serveGrammar); !alone {
			t.Errorf("%q reads the whole grammar", args)
		}
	}
	for _, args := range [][]string{{"relay"}, {"--db", "serve"}, {"--help"}, {"srve"}} {
		if _, whole := grammarFor(args).(*grammar); !whole {
			t.Errorf("%q reads a part of the grammar", args)
		}
	}
	var help []string
	for _, g := range []targetGrammar{&grammar{}, &serveGrammar{}} {
		k, _, err := parser(g, settings.StandardTargets(), nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range k.Model.Children {
			if n.Name == "serve" {
				help = append(help, helpFor(n))
			}
		}
	}
	if len(help) != 2 || help[0] != help[1] || !strings.Contains(help[0], "--require-login") {
		t.Errorf("%q", help)
	}
}

// A command is built without the others, and has the same help and the same refusals as among them.
func TestCommandIsTheSameAlone(t *testing.T) {
	whole, _, err := parser(&grammar{}, settings.StandardTargets(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range whole.Model.Children[1:] { // after serve
		if slices.Contains([]string{"help", "man", "completion"}, n.Name) {
			continue
		}
		alone, _, err := parser(&grammar{}, settings.StandardTargets(), nil, onlyNamed([]string{n.Name})...)
		if err != nil {
			t.Fatal(err)
		}
		if got := topCommands(alone); !slices.Equal(got, []string{"serve", n.Name}) {
			t.Fatalf("%s builds %q", n.Name, got)
		}
		if got, want := helpFor(alone.Model.Children[1]), helpFor(n); got != want {
			t.Errorf("%s alone has the help\n%s\nwant\n%s", n.Name, got, want)
		}
		for _, args := range [][]string{{n.Name, "--dbb"}, {n.Name, "lisst", "doctor", "--no-such-flag"}} {
			_, got := alone.Parse(args)
			_, want := whole.Parse(args)
			if got == nil || want == nil || misunderstood(got, args, alone).Error() != misunderstood(want, args, whole).Error() {
				t.Errorf("%q alone: %v, want %v", args, got, want)
			}
		}
	}
}

// The overview, and the help of the commands with the most flags, fit 24 lines of 80 columns.
func TestHelpFitsAScreen(t *testing.T) {
	testrun.Slow(t, "runs every command")
	b := newBench()
	commands, err := Commands()
	if err != nil {
		t.Fatal(err)
	}
	help := func(command string) string {
		if code := b.run(append(strings.Fields(command), "--help")...); code != 0 || b.asked != nil || !strings.HasPrefix(b.out.String(), "Usage: comanda "+command) {
			t.Errorf("%s --help exits %d: %s%s", command, code, &b.out, &b.err)
		}
		return b.out.String()
	}
	for _, command := range append(commands, "", "order", "credit") {
		text := help(command)
		_, short := usualFlags[command]
		if lines := strings.Count(text, "\n"); (short || command == "") && lines > 24 {
			t.Errorf("%q has %d lines of help:\n%s", command, lines, text)
		}
		for line := range strings.Lines(text) {
			if utf8.RuneCountInString(line) > 80+1 {
				t.Errorf("%q: too wide: %s", command, line)
			}
		}
	}
	for command, names := range usualFlags {
		text := help(command)
		for _, name := range append(names, "help-all") {
			if !strings.Contains(text, " --"+name) {
				t.Errorf("the help of %s lacks --%s", command, name)
			}
		}
	}
}

func TestOverviewsListTheSameCommands(t *testing.T) {
	commands, err := Commands()
	if err != nil {
		t.Fatal(err)
	}
	row := regexp.MustCompile(`(?m)^  (\w+(?: \w+)?)  `)
	var usual []string
	for _, line := range []string{"--help", "help --lang en", "help --lang es"} {
		b := newBench()
		b.run(strings.Fields(line)...)
		beforeManual, _, _ := strings.Cut(b.out.String(), "--help-all")
		var listed []string
		for _, match := range row.FindAllStringSubmatch(beforeManual, -1) {
			listed = append(listed, match[1])
		}
		if usual == nil {
			usual = listed
		}
		hasUnknown := slices.ContainsFunc(listed, func(name string) bool { return !slices.Contains(commands, name) })
		if len(listed) == 0 || hasUnknown || !slices.Equal(listed, usual) {
			t.Errorf("%s lists %q", line, listed)
		}
	}
}

// The overview's summaries stand in the catalogue, for the sake of their translation.
func TestOverviewQuotesEachCommandsHelp(t *testing.T) {
	rows := regexp.MustCompile(`(?m)^  (\w+(?: \w+)?)  +(.+)$`).FindAllStringSubmatch(Words{}.Text("usual-commands"), -1)
	if len(rows) == 0 {
		t.Fatal("the overview has no command")
	}
	b := newBench()
	for _, row := range rows {
		command, summary := row[1], row[2]
		b.run(strings.Fields(command + " --help")...)
		unwrapped := strings.Join(strings.Fields(b.out.String()), " ")
		if !strings.Contains(unwrapped, summary) {
			t.Errorf("%s --help lacks %q", command, summary)
		}
	}
}

// Of any other command --help shows every flag, and --help-all is the text that the documents are checked against.
func TestHelpHidesNoFlag(t *testing.T) {
	testrun.Slow(t, "runs every command")
	b := newBench()
	flags, err := Flags()
	if err != nil {
		t.Fatal(err)
	}
	var command, short string
	for _, f := range flags {
		if f.Command != command {
			command = f.Command
			b.run(append(strings.Fields(command), "--help")...)
			short = b.out.String()
		}
		if usualFlags[command] == nil && !strings.Contains(short, "\n  "+f.Name) {
			t.Errorf("%s --help lacks %s", command, f.Name)
		}
	}
	for _, command := range [][]string{nil, {"serve"}, {"order"}, {"order", "show"}} {
		want, err := helpText(command...)
		if code := b.run(append(command, "--help-all")...); code != 0 || err != nil || b.out.String() != want {
			t.Errorf("%q --help-all exits %d (%v): %s%s", command, code, err, &b.out, &b.err)
		}
	}
}

// helpText is the text that `comanda COMMAND --help-all` prints; without a command that of `comanda --help-all`.
func helpText(command ...string) (string, error) {
	var g grammar
	k, _, err := parser(&g, settings.StandardTargets(), nil)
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
