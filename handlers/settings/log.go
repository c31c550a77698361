package settings

import (
	"io"
	"log/slog"

	"comanda/handlers/text/terminal"
	"comanda/schema/translate"
)

// LogConfig says how the program logs.
type LogConfig struct {
	Format string // "text" or "json"
	Level  string // "debug", "info", "warn" or "error"
}

type logFlags struct {
	LogFormat string `enum:"text,json" default:"text" placeholder:"FORMAT" help:"How to log: text or json."`
	LogLevel  string `enum:"debug,info,warn,error" default:"info" placeholder:"LEVEL" help:"What to log: debug, info, warn or error."`
}

func (f logFlags) config() LogConfig { return LogConfig{Format: f.LogFormat, Level: f.LogLevel} }

// Logger is a logger that writes to w as the settings say. Neither format lets a character through that breaks a line,
// acts on a terminal, or hides or turns the text beside it.
func (c LogConfig) Logger(w io.Writer) *slog.Logger {
	var level slog.Level
	_ = level.UnmarshalText([]byte(c.Level)) // the command line has checked it
	opt := &slog.HandlerOptions{Level: level}
	if c.Format == "json" {
		return translate.Logger(slog.NewJSONHandler(spelled{w}, opt))
	}
	return translate.Logger(slog.NewTextHandler(w, opt))
}

// spelled is a writer of lines of JSON, see terminal.SpellOut.
type spelled struct{ w io.Writer }

func (s spelled) Write(b []byte) (int, error) {
	if _, err := s.w.Write(terminal.SpellOut(b)); err != nil {
		return 0, err
	}
	return len(b), nil
}
