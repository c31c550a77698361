package translate

import (
	"context"
	"errors"
	"log/slog"
	"strings"
)

// timedOut takes the place of Go's words for a context's timeout, which tell a user nothing.
const timedOut = Phrase("timed out")

// Text is err.Error() with a timeout in plain words. Use it wherever an error that may be a timeout is stored or shown.
func Text(err error) string { return withPlainTimeout(err.Error(), err, "en") }

// withPlainTimeout takes the text of err. It edits that text, because libraries such as net/http copy the words of a timeout
// into errors that don't wrap it.
func withPlainTimeout(text string, err error, lang string) string {
	if !errors.Is(err, context.DeadlineExceeded) {
		return text
	}
	return strings.ReplaceAll(text, context.DeadlineExceeded.Error(), timedOut.In(lang))
}

// Logger returns a logger that passes a timeout among a line's attributes on to handler as its Text.
func Logger(handler slog.Handler) *slog.Logger { return slog.New(plainTimeouts{handler}) }

type plainTimeouts struct{ slog.Handler }

func (h plainTimeouts) Handle(ctx context.Context, r slog.Record) error {
	plain := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	r.Attrs(func(a slog.Attr) bool {
		if a.Value.Kind() == slog.KindAny {
			err, isError := a.Value.Any().(error)
			if isError && errors.Is(err, context.DeadlineExceeded) {
				a = slog.String(a.Key, Text(err))
			}
		}
		plain.AddAttrs(a)
		return true
	})
	return h.Handler.Handle(ctx, plain)
}

func (h plainTimeouts) WithAttrs(attrs []slog.Attr) slog.Handler {
	return plainTimeouts{h.Handler.WithAttrs(attrs)}
}

func (h plainTimeouts) WithGroup(name string) slog.Handler {
	return plainTimeouts{h.Handler.WithGroup(name)}
}
