package app

import (
	"context"
	"log/slog"
	"net/http"

	"comanda/handlers/ops/recovery"
	"comanda/handlers/ops/settingspage"
	"comanda/handlers/ops/systemd"
	"comanda/handlers/server/endpoint"
	"comanda/handlers/server/httpserver"
	"comanda/handlers/settings"
	"comanda/handlers/settings/cmdline"
	"comanda/handlers/settings/config"
	"comanda/schema/translate"
)

// awaitSettings comes before a command line is run. If that is serve, and its managed settings are damaged, it serves a page
// which says so, until they can be read or ctx ends. It reports whether it did. At a terminal the start's error does better.
func (e Env) awaitSettings(ctx context.Context, args []string) bool {
	isAtTerminal := e.process != nil && e.process.logsShown
	if len(args) == 0 || args[0] != "serve" || isAtTerminal {
		return false
	}
	line := settings.CommandLine{Args: args, Environ: e.commandEnviron(), TargetNames: e.Effects.Targets()}
	path := settingsPath(line)
	if path == "" {
		return false
	}
	damaged := recovery.FindDamagedSettings(path)
	if damaged == nil {
		return false
	}
	log := translate.Logger(dated{slog.NewTextHandler(e.Stderr, nil), e.Now}) // the log's format is among the settings
	page := settingspage.New(damaged, line, log)
	endpoints, err := e.listenAsBefore(damaged, line, httpserver.New(page, log))
	if err != nil {
		log.Error("the settings are damaged, and no page can say so", "file", damaged.File, "error", err)
		return false
	}
	log.Error("the settings are damaged; comanda answers 503 until they are put back on its page, or written again",
		"file", damaged.File, "url", endpoints[0].Base)
	e.service().Tell(systemd.ServiceReady + "\nSTATUS=the settings are damaged")
	defer e.service().KeepFed()()

	serving, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		defer stop()
		page.Watch(serving)
	}()
	if err := endpoint.Serve(serving, endpoints, answerWithin); err != nil {
		log.Error("the page of the damaged settings has failed", "error", err)
	}
	return true
}

// settingsPath is the file that a command line of serve reads, even if that fails. It is "" without one.
func settingsPath(line settings.CommandLine) string {
	var grammar struct {
		Serve struct {
			settings.FileFlags
			settings.ServeFlags
		} `cmd:""`
	}
	grammar.Serve.AddTargets(line.TargetNames)
	parser, env, err := cmdline.New(&grammar, line.Environ)
	if err != nil {
		return ""
	}
	_, _ = parser.Parse(line.Args) // the start reports the error
	return env.Path
}

// listenAsBefore takes the console's address of the last start, unless a flag or a variable gives one. It never falls back
// from TLS to plain HTTP, since the page asks for the recovery key.
func (e Env) listenAsBefore(damaged *recovery.DamagedSettings, line settings.CommandLine, server *http.Server) ([]endpoint.Endpoint, error) {
	line.File = &config.File{Path: damaged.File}
	given, err := line.Given()
	if err != nil {
		return nil, err
	}
	givenOr := func(flag, before string) string {
		if value, isGiven := given.Values[flag].(string); isGiven {
			return value
		}
		return before
	}
	before := damaged.Listener
	speak, err := tlsOf(givenOr("tls-cert", before.TLSCert), givenOr("tls-key", before.TLSKey))
	if err != nil {
		return nil, err
	}
	endpoints, err := endpoint.Listen(e.Listen).Open([]string{givenOr("addr", before.Addr)})
	if err != nil {
		return nil, err
	}
	endpoint.Use(endpoints, []*http.Server{server}, speak)
	return endpoints, nil
}
