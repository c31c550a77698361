package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"comanda/handlers/settings"
	"comanda/handlers/settings/cmdline"
	"comanda/handlers/settings/config"
	"comanda/store/appdb"
	"comanda/store/db"
	"comanda/store/outbox"
)

// settingsOf lists the flags of the command that was parsed, in the order of its help. Secrets come from files, so
// that a flag holds none but in an address.
func settingsOf(parsed *kong.Context, env *cmdline.Environment) (all []settings.Setting) {
	node := parsed.Selected()
	if node == nil {
		return nil
	}
	origins := env.Origins(parsed)
	for _, f := range node.Flags {
		if f.Name == "help" || f.Hidden {
			continue
		}
		all = append(all, settings.Setting{Name: "--" + f.Name, Value: shownValue(f), Origin: cmp.Or(origins[f.Name], "default")})
	}
	return all
}

func shownValue(f *kong.Flag) string {
	if f.Target.Kind() == reflect.Pointer && f.Target.IsNil() {
		return ""
	}
	if list, ok := f.Target.Interface().([]string); ok {
		shown := slices.Clone(list)
		for i := range shown {
			shown[i] = withoutSecret(f.Name, shown[i])
		}
		return strings.Join(shown, ", ")
	}
	value := fmt.Sprint(f.Target.Interface())
	if s, ok := f.Target.Interface().(fmt.Stringer); ok {
		value = s.String()
	}
	return withoutSecret(f.Name, value)
}

// withoutSecret shortens an address by the parts that may hold a password or a token in it.
func withoutSecret(flag, value string) string {
	if flag == "app-db" && appdb.RefuseURL(value) != nil {
		return "…"
	}
	if db.IsURL(value) {
		return db.Redact(value)
	}
	u, err := url.Parse(value)
	if err != nil || u.Host == "" {
		if strings.HasSuffix(flag, "-url") && value != "" {
			return "…"
		}
		return value
	}
	short := u.Scheme + "://" + u.Host
	short += strings.NewReplacer("%7B", "{", "%7D", "}").Replace(u.EscapedPath()) // placeholders
	effect, _, _ := strings.Cut(flag, "-")
	if effect == "credit" || effect == "classify" || !strings.HasSuffix(flag, "-url") { // an API, as a gateway has one
		effect = outbox.LedgerRefund
	}
	short = outbox.Redact(effect, short, short)
	if u.RawQuery != "" {
		short += "?…"
	}
	return short
}

// asServer reads the settings as a server would, for a command that sends nothing: see settings.CommandLine.ReadOffline.
func (s *session) asServer(f fileFlag) (settings.ServeConfig, *config.File, error) {
	return s.serverLine(f, "").ReadOffline()
}

// serverLine is the command line of a server on the same database. file, if given, wins over --config.
func (s *session) serverLine(f fileFlag, file string) *settings.CommandLine {
	args := []string{"serve", "--db", f.DB}
	if file = cmp.Or(file, f.Config); file != "" {
		args = []string{"serve", "--config", file}
	}
	return s.commandLine(args)
}

func (s *session) commandLine(args []string) *settings.CommandLine {
	return &settings.CommandLine{Args: args, Environ: s.program.Environ, TargetNames: s.program.TargetNames, File: s.file, Try: s.program.Try, TrySource: s.program.TrySource, Again: s.readAgain}
}

// readAgain takes the way of any start, up to the call that would serve.
func (s *session) readAgain(ctx context.Context) (c settings.ServeConfig, err error) {
	var said strings.Builder
	p := s.program
	p.Stdout, p.Stderr = &said, &said
	p.Serve = func(_ context.Context, config settings.ServeConfig) error { c = config; return nil }
	Run(ctx, s.args, p)
	if c.Start == nil {
		return c, errors.New(strings.TrimPrefix(strings.TrimSpace(said.String()), "comanda: "))
	}
	return c, nil
}
