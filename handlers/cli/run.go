package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"comanda/handlers/config"
	"comanda/handlers/internal/terminal"
	"comanda/store"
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
	k, env, err := parser(grammarFor(args), p.TargetNames, p.Environ)
	if err != nil {
		return p.fail(fmt.Errorf("the command line can't be built: %w", err), env)
	}
	args = asMeant(args, topCommands(k))
	env.args = args
	kctx, err := k.Parse(args)
	switch {
	case errors.Is(err, errHelp):
		return p.finish(p.print([]byte(shortHelp(commandMeant(err, k, args)))), env)
	case errors.Is(err, errHelpAll):
		return p.finish(p.print([]byte(helpFor(commandMeant(err, k, args)))), env)
	case env.fault != nil:
		return p.fail(Usage(env.fault), env)
	case err != nil:
		return p.fail(Usage(misunderstood(err, args, k)), env)
	}
	if err := env.misspelt(kctx.Selected()); err != nil {
		return p.fail(err, env)
	}
	if err := env.contradiction(kctx); err != nil {
		return p.fail(err, env)
	}
	s := &session{ctx: ctx, program: p, args: args, settings: settingsOf(kctx, env), file: env.file}
	if err := kctx.Run(s); err != nil {
		_ = p.print(s.out.Bytes()) // the output up to the failure
		return p.fail(err, env)
	}
	return p.finish(p.print(s.out.Bytes()), env)
}

// session is one run of one command. Its output is printed when the command has ended, except that of a stream.
type session struct {
	ctx      context.Context
	program  Program
	args     []string
	settings []Setting    // of the command
	file     *config.File // comanda.toml, or nil
	out      bytes.Buffer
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

func (p Program) finish(err error, env *environment) int {
	if err != nil {
		return p.fail(err, env)
	}
	return exitFine
}

func (p Program) fail(err error, env *environment) int {
	text := strings.TrimSpace(advice(err))
	if env != nil {
		text = env.blame(env.withoutPasswords(text))
	}
	fmt.Fprintf(p.Stderr, "comanda: %s\n", terminal.Visible(strings.ReplaceAll(text, "\n", "; "), true))
	if isUsage(err) || errors.Is(err, store.ErrRefused) {
		return p.usageCode()
	}
	return exitFailed
}

// usageCode is the exit code for a wrong setting. Go ends with 2 after a panic or a watchdog's signal too, so a service
// manager asks for a code that tells them apart.
func (p Program) usageCode() int {
	if asked, _ := strconv.ParseBool(newEnvironment(p.Environ).values["COMANDA_SYSEXITS"]); asked {
		return exitConfig
	}
	return exitUsage
}

// advice is the error's text with what to do about it, where the error does not say so itself.
func advice(err error) string {
	switch {
	case store.FromServer(err) && !errors.Is(err, store.ErrUnknownOutcome):
	case errors.Is(err, store.ErrBusy):
		return "another process is writing to the file and did not make room: try again in a moment (" + err.Error() + ")"
	case errors.Is(err, store.ErrFull):
		return "the disk is full, nothing was written: free some space and try again (" + err.Error() + ")"
	case store.IsDamage(err):
		return "the file is damaged: " + store.WayOut + " (" + err.Error() + ")"
	case errors.Is(err, store.ErrUnknownOutcome):
		return err.Error() + ": look whether it was written before you try again"
	}
	return err.Error()
}
