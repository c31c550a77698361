// Package health is the list of what is wrong now. Alerts, /readyz, systemd's status, the doctor and the console read it.
// Code decides by a trouble's code, subject, level and arguments; its cause and its sentences are views of those.
//
// To add a trouble, give it a line in codes.go and a text in words/en.json and words/es.json. TestEveryCodeHasBothTexts and
// TestEveryCallFillsItsText hold the three together. The English texts and the causes are released, and keep their words.
//
// The part that finds the trouble returns it from its Problems, and no reader needs a change. The console shows a trouble by
// its own text, unless the console's page/troubles.go names it among those that the pages tell in a shop's words. The error text
// of an operating system or a vendor is an argument, and stays as it is. So does the stored note about a damaged file.
//
// One half of the list is what the process knows, and the second is what stands in the database. Alerts and the console read
// both halves. /readyz reads the first, and adds a check of the file. systemd's status has the faults of the first and the
// targets of the second. The doctor is another process: its summary lists the second half, and its checks of the disk, the
// machine, the sources and the certificate use the same codes. TestTroubleShowsAlikeEverywhere follows one trouble to all five.
package health

import (
	"fmt"
	"strings"

	"comanda/schema/translate"
)

// Level says how grave a trouble is. A graver one is greater.
type Level int

// The levels.
const (
	Notice  Level = iota // shown to those who look; it is neither logged nor alerted
	Warning              // a person should hear of it; orders are taken and carried out
	Fault                // an order sent now would likely not be taken, or not be carried out
	Wedged               // a fault that will not end by itself, and that a restart may mend
)

// Code is a kind of trouble. codes.go lists them.
type Code struct {
	id    string // of its texts
	level Level  // unless the finder knows better
	cause string // with * for the subject; several codes may share one
}

// Problem is one thing that is wrong now. Since /readyz is open to all, it holds nothing of an order and no secret.
type Problem struct {
	Code    Code
	Subject string // the target, source or setting; "" where there is only one of its kind
	Level   Level
	Args    map[string]any // by the names that its texts use
}

// New returns a trouble at its code's level. pairs are the names and values of its arguments. An error, another trouble or
// a List among them is said in the reader's language too.
func New(code Code, subject string, pairs ...any) Problem {
	args := map[string]any{}
	for i := 0; i+1 < len(pairs); i += 2 {
		args[fmt.Sprint(pairs[i])] = pairs[i+1]
	}
	return Problem{Code: code, Subject: subject, Level: code.level, Args: args}
}

// Quote returns a trouble that is known by its English sentence alone, such as one that an older release has stored.
func Quote(level Level, cause, sentence string) Problem {
	t := New(Quoted, cause+": "+sentence, "Said", sentence, "Cause", cause)
	t.Level = level
	return t
}

// Number is an argument of the type int64, or 0 without one.
func (t Problem) Number(name string) int64 {
	n, _ := t.Args[name].(int64)
	return n
}

// Cause is the name under which the log and the alerts follow the trouble from its onset to its end.
func (t Problem) Cause() string {
	if t.Code == Quoted {
		return fmt.Sprint(t.Args["Cause"])
	}
	return strings.Replace(t.Code.cause, "*", t.Subject, 1)
}

// String is the English sentence.
func (t Problem) String() string { return t.In("en") }

// In is the sentence in one of translate.Languages.
func (t Problem) In(lang string) string {
	values := map[string]any{"Subject": t.Subject}
	for name, value := range t.Args {
		values[name] = argumentIn(lang, value)
	}
	text := parsedTexts()[lang][t.Code.id]
	if text == nil {
		return t.Code.id
	}
	return fill(text, values)
}

func argumentIn(lang string, value any) any {
	switch value := value.(type) {
	case error:
		return translate.In(value, lang)
	case interface{ In(lang string) string }:
		return value.In(lang)
	}
	return value
}
