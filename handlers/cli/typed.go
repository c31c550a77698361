package cli

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"comanda/handlers/settings/config"
	"comanda/handlers/shop/order"
)

// asMeant puts a command line into the order that the grammar wants: --version is a command here, `help serve` is
// `serve --help`, and the file may be named before the command.
func asMeant(args []string, commands []string) []string {
	if len(args) == 0 {
		return args
	}
	switch args[0] {
	case "--version", "-v":
		return append([]string{"version"}, args[1:]...)
	case "help":
		if len(args) > 1 && slices.Contains(commands, args[1]) && (!isTopic(args[1]) || (len(args) > 2 && !strings.HasPrefix(args[2], "-"))) {
			return append(slices.Clone(args[1:]), "--help")
		}
	}
	file := fileBefore(args)
	if len(args) <= file || file == 0 || !slices.Contains(commands, args[file]) {
		return args
	}
	rest := slices.Clone(args[file:])
	end := slices.Index(rest, "--")
	if end < 0 {
		end = len(rest)
	}
	return slices.Insert(rest, end, args[:file]...)
}

// fileBefore is how many arguments name the file at the beginning: --db FILE or --db=FILE.
func fileBefore(args []string) int {
	switch {
	case args[0] == "--db":
		return 2
	case strings.HasPrefix(args[0], "--db="):
		return 1
	}
	return 0
}

// topCommands are the words that a command line can begin with.
func topCommands(k *kong.Kong) (names []string) {
	for _, n := range k.Model.Children {
		names = append(names, n.Name)
	}
	return names
}

// negative is an amount that the grammar takes for a flag.
var negative = regexp.MustCompile(`^-[0-9.]`)

// misunderstood says what to type instead of a command line that can't be read.
func misunderstood(err error, args []string, k *kong.Kong) error {
	var parse *kong.ParseError
	if !errors.As(err, &parse) {
		return fmt.Errorf("%w; see `comanda --help`", err)
	}
	if i := slices.IndexFunc(args, negative.MatchString); i > 0 && !strings.HasPrefix(args[i-1], "--") {
		if args[0] == "credit" && slices.Contains(args, "set") {
			return negativeLimit(args[i])
		}
		return fmt.Errorf("%s is negative: no amount and no number is less than 0 here", args[i])
	}
	if i := slices.IndexFunc(args, func(a string) bool { return a == "--port" || strings.HasPrefix(a, "--port=") }); i >= 0 {
		port := strings.TrimPrefix(args[i], "--port=")
		if port == "--port" && len(args) > i+1 {
			port = args[i+1]
		}
		return fmt.Errorf("there is no --port: the address stands with it, as in --addr 127.0.0.1:%s", port)
	}
	for _, arg := range args {
		switch {
		case strings.HasPrefix(arg, "—") || strings.HasPrefix(arg, "–"):
			return fmt.Errorf("%q begins with a typographic dash: a flag begins with two plain ones, --", arg)
		case strings.ContainsAny(arg, order.TypographicQuotes):
			return fmt.Errorf("%w; %q has typographic quotes, which the shell takes for text: type plain ones", err, arg)
		}
	}
	if len(args) > 0 && !strings.HasPrefix(args[0], "-") && !slices.Contains(topCommands(k), args[0]) {
		if near := config.Nearest(args[0], topCommands(k)); near != "" {
			return fmt.Errorf("there is no command %q, did you mean %q? See `comanda --help-all`", args[0], near)
		}
		return fmt.Errorf("there is no command %q; see `comanda --help-all`", args[0])
	}
	help := "comanda --help"
	if n := commandMeant(err, k, args); n.Parent != nil {
		help = "comanda " + commandName(n) + " --help"
	}
	if strings.HasSuffix(err.Error(), "?") {
		return fmt.Errorf("%w See `%s`", err, help)
	}
	return fmt.Errorf("%w; see `%s`", err, help)
}

func negativeLimit(amount string) error {
	return fmt.Errorf("a credit limit can't be negative, and %s is: 0 gives no credit", amount)
}

// commandMeant is the command whose help was asked for: the last one named. kong takes serve for
// named where no command is.
func commandMeant(err error, k *kong.Kong, args []string) *kong.Node {
	var parse *kong.ParseError
	if !errors.As(err, &parse) || parse.Context == nil {
		return k.Model.Node
	}
	for _, p := range slices.Backward(parse.Context.Path) {
		if p.Command != nil && slices.Contains(args, p.Command.Name) {
			return p.Command
		}
	}
	return k.Model.Node
}
