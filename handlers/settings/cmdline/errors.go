package cmdline

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Blame adds to a complaint about flags which of their values came from the environment.
func (e *Environment) Blame(sentence string) string {
	if !strings.HasPrefix(sentence, "--") {
		return sentence
	}
	var from []string
	for word := range strings.FieldsSeq(sentence) {
		flag := strings.TrimRight(word, ":;,")
		name, isFlag := strings.CutPrefix(flag, "--")
		if variable := e.used[name]; isFlag && variable != "" {
			from = append(from, flag+" comes from "+variable)
		}
	}
	if len(from) == 0 {
		return sentence
	}
	return sentence + " (" + strings.Join(slices.Compact(from), ", ") + ")"
}

var password = regexp.MustCompile(`(?s)://[^:/]*(:.+@)|(password=[^&\s]+)`)

// WithoutPasswords removes the passwords of the addresses in args and in COMANDA_DB from an error's text. A complaint about a command line
// may quote any part of it.
func (e *Environment) WithoutPasswords(text string, args []string) string {
	for _, given := range append(slices.Clone(args), e.values["COMANDA_DB"]) {
		for _, m := range password.FindAllStringSubmatch(given, -1) {
			secret, shown := m[1], "@"
			if secret == "" {
				secret, shown = m[2], "password=…"
			}
			quoted := strconv.Quote(secret)
			text = strings.NewReplacer(secret, shown, quoted[1:len(quoted)-1], shown).Replace(text)
		}
	}
	return text
}
