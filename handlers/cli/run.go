package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/alecthomas/kong"

	"comanda/handlers/settings"
	"comanda/handlers/settings/cmdline"
	"comanda/handlers/text/terminal"
	"comanda/schema/translate"
	"comanda/store/db"
)

// Exit codes.
const (
	exitFine   = 0
	exitFailed = 1
	exitUsage  = 2
	exitConfig = 78 // EX_CONFIG of sysexits.h
)

// Run runs the command that args name (without the program's own name) and returns the exit code. Output goes to p's
// streams.
func Run(ctx context.Context, args []string, p Program) int {
	p.Stdout, p.Stderr = terminal.Guard(p.Stdout), terminal.Guard(p.Stderr)
	k, env, err := parser(grammarFor(args), p.TargetNames, p.Environ, onlyNamed(args)...)
	if err != nil {
		return p.fail("the command line can't be built: "+err.Error(), err)
	}
	args = asMeant(args, topCommands(k))
	if err := p.run(ctx, k, env, args); err != nil {
		return p.fail(env.Blame(env.WithoutPasswords(strings.TrimSpace(advice(err)), args)), err)
	}
	return exitFine
}

func (p Program) run(ctx context.Context, k *kong.Kong, env *cmdline.Environment, args []string) error {
	parsed, err := k.Parse(args)
	switch {
	case errors.Is(err, errHelp):
		return p.print([]byte(shortHelp(commandMeant(err, k, args))))
	case errors.Is(err, errHelpAll):
		return p.print([]byte(helpFor(commandMeant(err, k, args))))
	case env.Fault != nil:
		return settings.Usage(withBackupOfSettings(env.Fault, env.Path))
	case err != nil:
		return settings.Usage(misunderstood(err, args, k))
	}
	if err := env.Check(parsed); err != nil {
		return settings.Usage(err)
	}
	s := &session{ctx: ctx, program: p, args: args, settings: settingsOf(parsed, env), file: env.File, fileProblems: env.Problems}
	err = s.withClickedShop(parsed.Run(s))
	return cmp.Or(err, p.print(s.out.Bytes())) // also the output up to a failure
}

func (p Program) print(text []byte) error {
	if len(text) == 0 {
		return nil
	}
	if _, err := p.Stdout.Write(text); err != nil {
		return fmt.Errorf("the answer can't be written: %w", err)
	}
	return nil
}

// fail prints text as one line, and returns the exit code for err.
func (p Program) fail(text string, err error) int {
	fmt.Fprintf(p.Stderr, "comanda: %s\n", terminal.Visible(strings.ReplaceAll(text, "\n", "; "), true))
	if isUsage(err) || errors.Is(err, db.ErrRefused) {
		return p.usageCode()
	}
	return exitFailed
}

// usageCode is the exit code for a wrong setting. Go ends with 2 after a panic or a watchdog's signal too, so a service
// manager asks for a code that tells them apart.
func (p Program) usageCode() int {
	if asked, _ := strconv.ParseBool(cmdline.Variables(p.Environ)["COMANDA_SYSEXITS"]); asked {
		return exitConfig
	}
	return exitUsage
}

// advice is the error's text with what to do about it, where the error does not say so itself.
func advice(err error) string {
	text := translate.Text(err)
	switch {
	case db.FromServer(err) && !errors.Is(err, db.ErrUnknownOutcome):
	case errors.Is(err, db.ErrBusy):
		return "another process is writing to the file and did not make room: try again in a moment (" + text + ")"
	case errors.Is(err, db.ErrFull):
		return "the disk is full, nothing was written: free some space and try again (" + text + ")"
	case db.IsDamage(err):
		// The same advice as WayOut in store/db, which this package can't import.
		return "the file is damaged: stop every comanda on it, then run `comanda repair`, or restore it from a backup, " +
			"as `comanda help file` shows (" + text + ")"
	case errors.Is(err, db.ErrUnknownOutcome):
		return text + ": look whether it was written before you try again"
	}
	return text
}

func isUsage(err error) bool {
	var u *settings.UsageError
	return errors.As(err, &u)
}
