package translate

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
)

// errors.es.json has the Spanish of each format of Errorf and of each Phrase, under its English. So the English stays in
// the code, for commands and the log. TestErrorsHaveTheirSpanish holds the two together.
//
//go:embed errors.es.json
var errorsInSpanish []byte

var spanish = sync.OnceValue(func() (all map[string]string) {
	if err := json.Unmarshal(errorsInSpanish, &all); err != nil {
		panic(err) // of the build: the package's tests meet it
	}
	return all
})

// Phrase is a fixed English text, such as one of a preset. Among the arguments of Errorf it is translated too.
type Phrase string

// In returns the phrase in a language, or else in English.
func (p Phrase) In(lang string) string {
	if lang == "es" && spanish()[string(p)] != "" {
		return spanish()[string(p)]
	}
	return string(p)
}

// speaker is an error or an argument that can be said in a language.
type speaker interface{ In(lang string) string }

// Errorf is fmt.Errorf for an error that a shop's owner may meet. It keeps its format and arguments, so that In can say it.
func Errorf(format string, args ...any) error {
	return &sentence{fmt.Errorf(format, args...), Phrase(format), args}
}

type sentence struct {
	error
	format Phrase
	args   []any
}

func (s *sentence) Unwrap() error { return s.error }

func (s *sentence) In(lang string) string {
	args := make([]any, len(s.args))
	for i, arg := range s.args {
		switch args[i] = arg; arg := arg.(type) {
		case error:
			args[i] = errors.New(In(arg, lang))
		case speaker:
			args[i] = arg.In(lang)
		}
	}
	return fmt.Errorf(s.format.In(lang), args...).Error()
}

// In says an error in a language. The parts that have no translation stay English, such as the words of a plain wrapper.
// A timeout is in plain words, as in Text.
func In(err error, lang string) string { return withPlainTimeout(translated(err, lang), err, lang) }

func translated(err error, lang string) string {
	if s, speaks := err.(speaker); speaks {
		return s.In(lang)
	}
	var said strings.Builder
	rest := err.Error()
	for _, inner := range wrapped(err) {
		if before, after, found := strings.Cut(rest, inner.Error()); found {
			said.WriteString(before + In(inner, lang))
			rest = after
		}
	}
	return said.String() + rest
}

// Lines is In, a line for each of several joined errors.
func Lines(err error, lang string) []string { return strings.Split(In(err, lang), "\n") }

func wrapped(err error) []error {
	if several, is := err.(interface{ Unwrap() []error }); is {
		return several.Unwrap()
	} else if inner := errors.Unwrap(err); inner != nil {
		return []error{inner}
	}
	return nil
}

// Split takes joined errors apart, so that each can be said by itself.
func Split(err error) (parts []error) {
	if !strings.Contains(err.Error(), "\n") {
		return []error{err}
	}
	for _, inner := range wrapped(err) {
		parts = append(parts, Split(inner)...)
	}
	if len(parts) > 0 && errors.Join(parts...).Error() == err.Error() {
		return parts
	}
	for line := range strings.Lines(err.Error()) {
		parts = append(parts, errors.New(strings.TrimSpace(line)))
	}
	return parts
}

type languageKey struct{}

// WithLanguage asks for sentences that are no errors, such as the result of a test, in a language.
func WithLanguage(ctx context.Context, lang string) context.Context {
	return context.WithValue(ctx, languageKey{}, lang)
}

// Sprintf is fmt.Sprintf in the language of ctx, or else in English.
func Sprintf(ctx context.Context, format string, args ...any) string {
	lang, _ := ctx.Value(languageKey{}).(string)
	return In(Errorf(format, args...), lang)
}
